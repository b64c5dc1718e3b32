/** # What is checked of the steps of programs */
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { type Call, History } from '../../refinement/framework/linearizability.ts';
import {
  type BoundaryRefusal,
  betweenAt,
  LivenessRefusal,
  RuntimeRefusal,
  SystemRefusal,
} from '../../refinement/framework/refusal.ts';
import { checkOne } from '../../refinement/framework/viewRefinement.ts';
import { show } from '../../spec/framework/difference.ts';
import type { AnyMessage } from '../../spec/framework/messages.ts';
import { allowing } from '../search/campaign/sourcePlace.ts';
import type { Testimony } from '../simulation/historyRecorder.ts';
import { telling } from '../system/checkedFunctions.ts';
import { Goals } from '../system/goals.ts';
import { machineCalls } from '../system/machineCalls.ts';
import type { Deployment } from './deployment.ts';
import { type Moment, otherThan } from './description.ts';
import { OBSERVER } from './observe.ts';
import type { Scenario } from './scenario.ts';
import type { Output, Step } from './world/messages.ts';

export interface Observation extends Moment {
  readonly step: number;
  readonly name: string;
  readonly value: unknown;
}

/** A call of a client, by the steps in which it began and ended. */
interface Made {
  readonly client: string;
  readonly request: unknown;
  readonly began: number;
  ended?: number;
  reply?: unknown;
}

/** Of this many observations before a refused one it is found out whether they matter. */
const LOOKED_BACK = 200;
/** How many of its last lines a refusal shows of a program that has ended. */
const LAST_LINES = 5;

export class Judge {
  readonly steps: Step[] = [];
  /** Those that were allowed, and the state of the specification before the first and after each. */
  readonly observations: Observation[] = [];
  readonly states: unknown[];
  /** The observation that was refused. */
  refused: Observation | undefined;
  readonly sometimes: Goals<[unknown]>;
  /** What is awaited, from the end of the faults on. */
  awaited: Goals<[unknown, unknown]> | undefined;
  /** The earlier steps that a refusal is about. */
  causes: readonly number[] = [];
  readonly #deployment: Deployment;
  readonly #copies: ReturnType<Deployment['copies']>;
  readonly #calls = new Map<string, Made>();
  #then: unknown;

  constructor(deployment: Deployment, { counts }: Scenario) {
    const { spec, sometimes = {} } = deployment.description;
    this.#deployment = deployment;
    this.#copies = deployment.copies(counts);
    this.states = [frozen(spec?.initial)];
    this.sometimes = new Goals(sometimes);
    this.sometimes.look(spec?.initial);
  }

  /** Throws a BoundaryRefusal. */
  take(step: Step): void {
    this.steps.push(step);
    for (const output of step.output) this.#take(step, output);
  }

  #take({ program: name, time, action }: Step, output: Output): void {
    const step = this.steps.length - 1;
    const copy = this.#copies.find((each) => each.name === name);
    const observe = (observed: string, value: unknown): void =>
      this.#observe({ step, program: name, time, name: observed, value: frozen(value) });
    if (output.type === 'observed') observe(output.name, output.value);
    if (copy && output.type === 'line')
      listen(`\`onLine\` of ${copy.group}`, observe, () =>
        copy.program.onLine?.(output.text, copy),
      );
    if (copy && output.type === 'request')
      listen(`\`onRequest\` of ${copy.group}`, observe, () =>
        copy.program.onRequest?.(output.request, copy),
      );
    if (output.type === 'call')
      this.#calls.set(`${name} ${output.call}`, {
        client: name,
        request: output.value,
        began: step,
      });
    if (output.type === 'reply')
      Object.assign(this.#calls.get(`${name} ${output.call}`) ?? {}, {
        ended: step,
        reply: output.value,
      });
    if (output.type !== 'refused') return;
    const refusal = new RuntimeRefusal({ host: name, step, action }, { failed: output.clause });
    const lines = this.steps
      .flatMap((each) => (each.program === name ? each.output : []))
      .flatMap((each) => (each.type === 'line' ? [`  ${each.text}`] : []));
    refusal.story = [
      ...output.detail,
      ...(lines.length > 0 ? ['It printed last:'] : []),
      ...lines.slice(-LAST_LINES),
    ].map((line) => `    ${line}`);
    throw refusal;
  }

  #observe(observation: Observation): void {
    const { spec } = this.#deployment.description;
    const { step, program, name, value } = observation;
    if (spec === undefined) return;
    if (!Object.hasOwn(spec.next, name)) {
      throw new UsageError(
        `${program} observes "${name}", which \`spec.next\` does not have${otherThan(String(name), Object.keys(spec.next))}`,
      );
    }
    const before = this.states.at(-1);
    const { state, wrong } = this.#after(before, observation);
    if (wrong !== undefined) {
      [this.refused, this.causes] = [observation, this.#neededFor(observation)];
      const refusal = new SystemRefusal(
        { host: program, step, action: this.steps[step]?.action ?? '' },
        wrong,
      );
      refusal.between = betweenAt('B3', 'program');
      refusal.story = [
        `    observed  ${name} ${show(value, 300)}`,
        `    state     ${this.tellState(before)}`,
      ];
      throw refusal;
    }
    this.observations.push(observation);
    this.states.push(state);
    this.sometimes.look(state);
    this.awaited?.look(state, this.#then);
  }

  #after(before: unknown, { name, value, program, time }: Observation) {
    const { spec, invariants = {} } = this.#deployment.description;
    const state = telling(`\`spec.next.${name}\``, () =>
      spec?.next[name]?.(before, value, { program, time }),
    );
    if (state === false)
      return {
        wrong: { failed: allowing(name) },
      };
    if (
      state === undefined
      || state instanceof Promise
      || (state === true && typeof before !== 'boolean')
    ) {
      throw new UsageError(
        `\`spec.next.${name}\` gives ${show(state)}, and must give the next state or false`,
      );
    }
    const wrong = Object.entries(invariants)
      .map(([sentence, holds]) => checkOne(sentence, holds, state))
      .find(Boolean);
    return { state: frozen(state), wrong };
  }

  /** The steps with observations without which this one would be allowed; if there is none, the latest. */
  #neededFor(last: Observation): readonly number[] {
    const { observations, states } = this;
    const isNeeded = (left: number): boolean => {
      const rest = observations
        .slice(left + 1)
        .reduce((state, each) => this.#after(state, each).state ?? state, states[left]);
      return this.#after(rest, last).wrong === undefined;
    };
    const needed = [...observations.keys()].slice(-LOOKED_BACK).filter((left) => {
      try {
        return isNeeded(left);
      } catch {
        // A specification need not be ready for observations that no behaviour has.
        return false;
      }
    });
    return (needed.length > 0 ? needed.slice(-2) : [observations.length - 1]).flatMap(
      (at) => observations[at]?.step ?? [],
    );
  }

  tellState(state: unknown): string {
    const { spec } = this.#deployment.description;
    return spec === undefined
      ? ''
      : telling('`spec.show`', () => String(spec.show?.(state) ?? show(state)));
  }

  /** The last fault is over. */
  heal(): void {
    this.#then = this.states.at(-1);
    this.awaited = new Goals(this.#deployment.description.eventually ?? {});
    this.awaited.look(this.#then, this.#then);
  }

  /** The refusal of what is still awaited. */
  overdue(): BoundaryRefusal {
    const [sentence = ''] = this.awaited?.open ?? [];
    const because = [{ failed: `not within ${this.#deployment.within} ms after the last fault` }];
    const refusal = new LivenessRefusal(
      { host: sentence, step: this.steps.length, action: 'wait' },
      { failed: sentence, because },
    );
    refusal.story = [`    state     ${this.tellState(this.states.at(-1))}`];
    const lasts = this.#copies.map(({ name }) =>
      this.steps.findLastIndex(({ program }) => program === name),
    );
    this.causes = [...lasts, this.observations.at(-1)?.step ?? -1];
    return refusal;
  }

  /** Checks what clients saw. Throws a BoundaryRefusal. */
  checkHistory(): Testimony | undefined {
    const { clients, name } = this.#deployment.description;
    if (clients === undefined) return undefined;
    // The checker takes bytes, and messages that are never undefined. Here bytes are places in a list of values.
    const values: unknown[] = [];
    const bytesOf = (value: unknown): Call['request'] =>
      Buffer.from(String(values.push(value ?? null) - 1)) as never;
    const handle = (state: unknown, request: unknown) => {
      const next = clients.machine.handle(state, request);
      if (!('state' in Object(next)))
        throw new Error('`clients.machine.handle` must give { state, reply }');
      return { state: next.state, reply: (next.reply ?? null) as AnyMessage };
    };
    const conversation = {
      machine: { initial: clients.machine.initial, handle },
      answers: () => true,
    };
    const history = new History(
      machineCalls(name, conversation, (bytes) => values[Number(String(bytes))] as AnyMessage),
    );
    const calls = [...this.#calls.values()];
    const timeOf = (step: number): number => this.steps[step]?.time ?? 0;
    for (const { client, request, began, ended, reply } of calls) {
      const end =
        ended === undefined
          ? { completed: undefined, reply: undefined }
          : { completed: timeOf(ended), reply: bytesOf(reply) };
      history.add({ client, invoked: timeOf(began), request: bytesOf(request), ...end });
    }
    const outcome = history.check({ showTime: (time) => `${time.toFixed(1)} ms` });
    if (outcome.verdict !== 'refused')
      return {
        calls: history.calls - history.unanswered,
        undecided: +(outcome.verdict === 'undecided'),
      };
    const { refused = -1, unexplained = [], writers = [] } = outcome.refusal.calls ?? {};
    const { client = '', ended = this.steps.length - 1 } = calls[refused] ?? {};
    this.causes = [...unexplained, ...writers].flatMap((row) => [
      calls[row]?.began ?? -1,
      calls[row]?.ended ?? -1,
    ]);
    throw Object.assign(outcome.refusal, {
      place: { host: client, step: ended, action: this.steps[ended]?.action ?? '' },
    });
  }
}

/** Calls a function of the description that may call `observe`. */
function listen(
  what: string,
  observe: (name: string, value: unknown) => void,
  call: () => void,
): void {
  const observed: [string, unknown][] = [];
  Reflect.set(globalThis, OBSERVER, (name: string, value: unknown) =>
    observed.push([name, structuredClone(value)]),
  );
  try {
    telling(what, call);
  } finally {
    Reflect.deleteProperty(globalThis, OBSERVER);
  }
  for (const [name, value] of observed) observe(name, value);
}

/** A state that is changed in place would reach earlier steps and later behaviours. */
function frozen(value: unknown): unknown {
  if (
    typeof value !== 'object'
    || value === null
    || Object.isFrozen(value)
    || ArrayBuffer.isView(value)
  )
    return value;
  if (value instanceof Set || value instanceof Map) {
    for (const name of ['add', 'set', 'delete', 'clear'])
      Object.defineProperty(value, name, { value: unchangeable });
  }
  for (const part of Object.values(Object.freeze(value))) frozen(part);
  return value;
}

function unchangeable(): never {
  throw new TypeError('a state cannot be changed; give a new one');
}
