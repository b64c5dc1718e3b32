/** # Runs the real action or guards on a candidate, and evaluates an obligation of liveness in Node */
import type { Action } from '../../../protocol/framework/action.ts';
import { choicesOf, guardOf } from '../../../protocol/framework/steps.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import {
  instanceFor,
  isDecodable,
  simplerCandidates,
  stepsOf,
  unlessThrown,
} from '../layered/confirmation.ts';
import type { LivenessCounterexample } from '../layered/outcome.ts';
import type { Instance, LayeredSubject } from '../layered/subject.ts';
import { type Binding, isEnabled, type Transition } from './obligation.ts';
import {
  type Call,
  conditionsOf,
  type LivenessCandidate,
  type Suspect,
  worldOf,
} from './smallCase.ts';

type Input = Pick<Transition, 'host' | 'now' | 'packet'>;

const holds = ([condition, ...args]: Call<unknown>): boolean => condition(...args) === true;

function whyDisabled(action: Action<unknown, unknown>, input: Input): string {
  const violations = Array.from(choicesOf(action, input.host, input), (choice) =>
    guardOf(action, input.host, input, choice),
  );
  const [first] = violations;
  return first && violations.every(Boolean) ? first.failed : 'it has a choice that fits';
}

/** Implements `Transition.mayTake` with the real guards. `disabled` collects the false clause of each. */
function guardsOf({ protocol }: Instance, input: Input) {
  const disabled: Record<string, string> = {};
  const mayTake: Transition['mayTake'] = (names, fits) => {
    const actions = protocol.actions.filter(
      ({ name, takes }) =>
        (takes === 'packet') === (input.packet !== undefined) && (names?.includes(name) ?? true),
    );
    if (actions.some((action) => isEnabled(action, input, fits))) return true;
    for (const action of actions) disabled[action.name] = whyDisabled(action, input);
    return false;
  };
  return { mayTake, disabled };
}

const NO_STEP = { choice: undefined, step: undefined };

/** Returns `undefined` unless all premises are true and the goal is false. */
function confirm(
  subject: LayeredSubject,
  { obligation, action = '', failed }: Suspect,
  candidate: LivenessCandidate,
): LivenessCounterexample | undefined {
  const { live, values, state, restartSettings, ...shown } = candidate;
  const { hosts, host: me, packet, now } = candidate;
  if (!isDecodable(subject, packet)) return undefined;
  const instance = instanceFor(subject, action, candidate);
  const host = { ...instance.protocol.init(me), ...state };
  const history = { ...Object(instance.initialHistory()), ...candidate.history };
  const world = worldOf(hosts, live, history.setting, subject.idealize);
  const constantsOf = (binding: Binding) => binding(world, values);
  const input = { me, host, history, now, packet };
  const steps = action ? stepsOf(subject, instance, action, host, candidate) : [NO_STEP];
  for (const { choice, step } of steps) {
    const own = step && { action, before: host, packet, step };
    const next = own && subject.proof.record(history, own);
    const after = { me, host: step?.state ?? host, history: next ?? history };
    const { mayTake, disabled } = guardsOf(instance, input);
    const transition: Transition = { ...input, mayTake, own, choice, after };
    const small = { ...input, transition, after, next, constantsOf };
    const { premises, ofSent, goal } = conditionsOf<unknown>(subject.proof, obligation, small);
    const isFromHost = packet !== undefined && hosts.includes(packet.src);
    if (!premises.every(holds) || (isFromHost && !ofSent.every(holds)) || holds(goal)) continue;
    const named = Object.entries(constantsOf(obligation.goal.binding));
    const changed = Object.keys(candidate.history).map((name) => [name, after.history[name]]);
    return {
      verdict: 'counterexample',
      ...shown,
      ...failed,
      ...(action === RESTART && { restartSettings }),
      live: hosts.filter(world.isLive),
      constants: Object.fromEntries(named.filter(([name]) => !(name in world))),
      disabled,
      before: host,
      choice,
      after: step?.state,
      sends: step?.sends ?? [],
      nextHistory: Object.fromEntries(changed),
    };
  }
  return undefined;
}

/** Confirms a candidate, and removes all from it that the violation does not need. */
export function confirmAndShrink(
  subject: LayeredSubject,
  suspect: Suspect,
  candidate: LivenessCandidate,
): LivenessCounterexample | undefined {
  const tryToConfirm = (each: LivenessCandidate) =>
    unlessThrown(() => confirm(subject, suspect, each));
  const confirmed = tryToConfirm(candidate);
  if (confirmed === undefined) return undefined;
  const { live, values, ...changeable } = candidate;
  for (const [index, value] of values.entries()) {
    const next = { ...candidate, values: values.with(index, 0) };
    if (typeof value === 'number' && value !== 0 && tryToConfirm(next))
      return confirmAndShrink(subject, suspect, next);
  }
  for (const simpler of simplerCandidates(subject, suspect.failed.part, changeable)) {
    const next = { ...simpler, live, values };
    if (tryToConfirm(next)) return confirmAndShrink(subject, suspect, next);
  }
  return confirmed;
}
