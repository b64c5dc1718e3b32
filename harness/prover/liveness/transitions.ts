/** # The symbolic states and steps of an arbitrary host, for each `Range` of `obligation.ts` */
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { assumptionsOf, premiseOf } from '../layered/checks.ts';
import type { AnyProof } from '../layered/subject.ts';
import type { MessageType, Situation, SymbolicSystem } from '../layered/symbolicSystem.ts';
import { and, type Bool, eq, not, or, type Term } from '../smt/terms.ts';
import { execute, type Locate, outsideProof, unchecked } from '../symbolic/context.ts';
import { asBool, iterate, under } from '../symbolic/control.ts';
import { interpret } from '../symbolic/heap.ts';
import { getProperty } from '../symbolic/members.ts';
import { isTruthy } from '../symbolic/operators.ts';
import { fresh } from '../symbolic/unknowns.ts';
import { FunctionValue, merge, NO_VALUE, RecordValue, type Value } from '../symbolic/values.ts';
import { isEnabled, type Range } from './obligation.ts';

export interface SymbolicTransition {
  /** The name of an action, or a phrase. */
  readonly name: string;
  readonly message?: MessageType | undefined;
  readonly locate?: Locate;
  readonly occurs: Bool;
  readonly before: RecordValue;
  readonly after: RecordValue;
  readonly packet?: RecordValue | undefined;
  /** The host's own step. Absent if another host steps, or none. */
  readonly own?: Value;
  /** The `Transition` that conditions get as their argument. */
  readonly value: RecordValue;
}

type Details = Partial<Omit<SymbolicTransition, 'name' | 'value'>> & {
  readonly now?: Term;
  readonly choice?: Value;
};

/** For an action that does not read the clock, `now` may be any number. */
function inputOf(action: Value, { fields }: RecordValue): RecordValue {
  const readsClock = isTruthy(getProperty(action, 'readsClock'));
  return new RecordValue({
    ...fields,
    now: merge(readsClock, fields['now'], fresh('now', 'number')),
  });
}

/** The formula of `Transition.mayTake`. It ignores exceptions of guards, which the safety proof rules out. */
export function mayTakeSome(
  protocol: SymbolicSystem['protocol'],
  input: RecordValue,
  names: Value,
  fits: Value,
): Bool {
  const actions = protocol.actions.filter(
    ({ name, takesPacket }) =>
      name !== RESTART
      && takesPacket === (input.fields['packet'] !== undefined)
      && (names === undefined || iterate(names).some(({ value }) => value === name)),
  );
  const mayTake = (definition: Value): Value =>
    outsideProof(() =>
      unchecked(() => interpret(isEnabled, definition, inputOf(definition, input), fits)),
    );
  return or(
    ...actions.map(({ exists, definition }) =>
      and(exists, asBool(under(exists, () => mayTake(definition)))),
    ),
  );
}

export class Transitions {
  readonly ranges: Readonly<Record<Range, readonly SymbolicTransition[]>>;
  /** Nothing changes. */
  readonly stuttering: SymbolicTransition;
  readonly #system: SymbolicSystem;
  readonly #me: Term;
  readonly #before: RecordValue;

  constructor(proof: AnyProof, system: SymbolicSystem, situation: Situation) {
    const { history, me } = situation;
    this.#system = system;
    this.#me = me.name;
    this.#before = this.#position(me.state, history);
    this.stuttering = this.#transition('a state', {});
    const init = system.init(me.name);
    const isInitial = and(...assumptionsOf(init).map(({ condition }) => not(condition)));
    const first = this.#position(init.result, system.protocol.initialHistory);
    const own = situation.steps.flatMap((step) => this.#ownStep(step));
    this.ranges = {
      'the initial state': [
        this.#transition('the initial state', { before: first, occurs: isInitial }),
      ],
      'every state': [this.stuttering],
      'every packet': system.receivable.map((message) =>
        this.#transition('a packet', { message, packet: system.anyPacket(message, me.name) }),
      ),
      'every sent packet': system.messages.map((message) => {
        const packet = system.anyPacket(message);
        const occurs = system.hosts.has(packet.fields['src'] as Term);
        return this.#transition('a packet', { message, packet, occurs });
      }),
      'its own steps': own,
      'all steps': [this.stuttering, ...own, this.#stepOfAnother(proof, situation)],
    };
  }

  #position(host: Value, history: Value): RecordValue {
    return new RecordValue({ me: this.#me, host, history });
  }

  #transition(name: string, details: Details): SymbolicTransition {
    const { before = this.#before, after = before, occurs = true } = details;
    const { packet, own, choice, now = fresh('now', 'number') } = details;
    const input = new RecordValue({ ...before.fields, now, packet });
    const mayTake = new FunctionValue((names, fits) =>
      mayTakeSome(this.#system.protocol, input, names, fits),
    );
    const value = new RecordValue({ ...input.fields, mayTake, own, choice, after });
    return { ...details, name, occurs, before, after, value };
  }

  /** The safety proof shows that a step has a result, and that one with too long a message changes nothing. */
  #ownStep(execution: Situation['steps'][number]): readonly SymbolicTransition[] {
    const { action, message, packet, now, choice, locate, step, next, ...taken } = execution.result;
    if (step === NO_VALUE) return [];
    const { host: before, history } = this.#before.fields;
    const assumed = assumptionsOf(execution).map(({ condition }) => not(condition));
    const { result: state } = execute(() => getProperty(step, 'state'));
    return [
      this.#transition(action.name, {
        message,
        packet,
        now,
        choice,
        locate,
        occurs: and(taken.isEnabled, ...assumed),
        own: new RecordValue({ action: action.name, before, packet, step }),
        after: this.#position(state, next === NO_VALUE ? history : next),
      }),
    ];
  }

  #stepOfAnother({ rules }: AnyProof, { history, me }: Situation): SymbolicTransition {
    const next = this.#system.anyHistory('next.');
    const other = fresh('other', 'string');
    const isOther = and(this.#system.hosts.has(other), not(eq(other, me.name)));
    return this.#transition('a step of another host', {
      occurs: and(isOther, premiseOf(rules, history, next, other)),
      after: this.#position(me.state, next),
    });
  }
}
