/**
 * # The search for a counterexample to an obligation of liveness
 *
 * As for safety, the solver finds a candidate among a few hosts with small collections, and Node must confirm it.
 */
import type { CandidateSearch } from '../layered/candidates.ts';
import { holdsFor, isTrue } from '../layered/checks.ts';
import { searchSmallSystems } from '../layered/counterexample.ts';
import { withConstantsOf } from '../layered/hostSettings.ts';
import type { LayeredCounterexample } from '../layered/outcome.ts';
import { occurs } from '../layered/smallModels.ts';
import type { LayeredSubject } from '../layered/subject.ts';
import type { Solver } from '../smt/solver.ts';
import { and, type Bool, cached, implies, not, subtract } from '../smt/terms.ts';
import { execute, inProof } from '../symbolic/context.ts';
import { interpret } from '../symbolic/heap.ts';
import { getProperty } from '../symbolic/members.ts';
import { fresh } from '../symbolic/unknowns.ts';
import { FunctionValue, NO_VALUE, RecordValue, tuple, type Value } from '../symbolic/values.ts';
import { confirmAndShrink } from './confirmation.ts';
import { anyOfSort } from './formulas.ts';
import type { Binding } from './obligation.ts';
import {
  type Call,
  conditionsOf,
  type LivenessCandidate,
  type Suspect,
  worldOf,
} from './smallCase.ts';
import { mayTakeSome } from './transitions.ts';

type Start = ReturnType<CandidateSearch['anyStart']>;

/** A step (`own`) with the host's `state` and the history (`next`) after it, or only a reading of the clock. */
interface Continuation {
  readonly isPossible: Bool;
  readonly now: Value;
  readonly choice?: Value;
  readonly own?: Value;
  readonly state: Value;
  readonly next?: Value;
}

function* continuationsOf(
  { subject, protocol, me }: CandidateSearch,
  { action: name }: Suspect,
  { before, h, packet }: Start,
): Generator<Continuation> {
  if (name === undefined) yield { isPossible: true, now: fresh('now', 'number'), state: before };
  for (const action of protocol.actions.filter((each) => each.name === name)) {
    const effects: Pick<Continuation, 'own' | 'state' | 'next'>[] = [];
    const retuned = withConstantsOf(protocol.initAfter(action, me), before);
    const { result, failures } = protocol.take(action, retuned, packet, (step) => {
      if (step === NO_VALUE) return;
      const own = new RecordValue({ action: name, before, packet, step });
      const next = interpret(subject.proof.record, h, own);
      effects.push({ own, next, state: getProperty(step, 'state') });
    });
    const fails = occurs(failures, ['throws', 'unsupported', 'excluded']);
    const isPossible = and(result.isEnabled, not(fails));
    for (const effect of effects) yield { ...result, ...effect, isPossible };
  }
}

const holds = (call: Call<Value>): Bool => holdsFor(...call);

function isFalse(call: Call<Value>): Bool {
  const { result, failures } = execute(() => isTrue(...call));
  return and(not(result), ...failures.map(({ condition }) => not(condition)));
}

/** The formula that the transition is possible, all premises are true, and the goal is false. */
function violationOf(
  { subject, protocol, me }: CandidateSearch,
  { obligation }: Suspect,
  start: Start,
  { isPossible, now, choice, own, state, next }: Continuation,
  constantsOf: (binding: Binding) => Value,
): Bool {
  const { before: host, h: history, packet, isFromHost } = start;
  const input = new RecordValue({ me, host, history, now, packet });
  const mayTake = new FunctionValue((names, fits) => mayTakeSome(protocol, input, names, fits));
  const after = new RecordValue({ me, host: state, history: next ?? history });
  const transition = new RecordValue({ ...input.fields, mayTake, own, choice, after });
  const small = { transition, me, host, history, packet, after, next, constantsOf };
  const { premises, ofSent, goal } = conditionsOf<Value>(subject.proof, obligation, small);
  return and(
    start.isWellFormed,
    isPossible,
    ...premises.map(holds),
    packet === undefined || implies(isFromHost, and(...ofSent.map(holds))),
    obligation.range !== 'every sent packet' || isFromHost,
    isFalse(goal),
  );
}

/** A number may be negative, but the unknowns of a small model are natural. So it is the difference of two. */
const anyConstant = ({ name, sort }: Suspect['constants'][number], maxLength: number): Value =>
  sort === 'number'
    ? subtract(fresh(name, sort), fresh(name, sort))
    : anyOfSort(name, sort, maxLength);

async function* candidatesOf(search: CandidateSearch, suspect: Suspect) {
  const { hosts, protocol, me } = search;
  const { range } = suspect.obligation;
  const start = search.anyStart(
    range === 'the initial state' ? { ...suspect, state: new Map(), history: new Map() } : suspect,
    range === 'every sent packet' ? fresh('dst', 'string') : me,
  );
  const live = tuple(...hosts.map(() => fresh('isLive', 'boolean')));
  const values = tuple(...suspect.constants.map((each) => anyConstant(each, hosts.length)));
  const resultOf = (compute: object, ...args: readonly unknown[]): Value =>
    execute(() => inProof(() => interpret(compute, ...args))).result;
  const { setting } = protocol.initialHistory.fields;
  const world = resultOf(worldOf, hosts, live, setting, search.subject.idealize);
  const constants = new Map<Binding, Value>();
  const constantsOf = (binding: Binding): Value =>
    cached(constants, binding, () => resultOf(binding, world, values));
  for (const continuation of continuationsOf(search, suspect, start)) {
    const { now, choice } = continuation;
    yield* search.solutionsOf<LivenessCandidate>(
      suspect.failed.part,
      violationOf(search, suspect, start, continuation, constantsOf),
      { ...start.values, now, choice, live, values },
    );
  }
}

export const findLivenessCounterexample = (
  subject: LayeredSubject,
  suspect: Suspect,
  solver: Solver,
  effort: number,
): Promise<LayeredCounterexample | undefined> =>
  searchSmallSystems(subject, solver, effort, async (search) => {
    for await (const candidate of candidatesOf(search, suspect)) {
      const confirmed = confirmAndShrink(subject, suspect, candidate);
      if (confirmed) return confirmed;
    }
    return undefined;
  });
