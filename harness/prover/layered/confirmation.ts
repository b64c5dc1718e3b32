/** # Confirms and shrinks a candidate from the solver: runs the real action, and evaluates the conditions in Node */

import { choicesOf, guardOf, stepOf } from '../../../protocol/framework/steps.ts';
import {
  type FalseCondition,
  falseGoal,
  falsePremise,
  firstFalse,
} from '../../../refinement/framework/proof/conditions.ts';
import type { HostStep } from '../../../refinement/framework/proof/layeredProof.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import {
  RERUN_STEP_TIMEOUT_MS,
  withinProcessorTime,
} from '../../simulator/supervision/stepTimeout.ts';
import { INITIAL_STATE } from '../systems/subject.ts';
import { OWN_NAME } from './obligations.ts';
import type { StepCounterexample } from './outcome.ts';
import { DECLARES_PERSISTS, declaresPersists } from './persistence.ts';
import type { Instance, LayeredSubject } from './subject.ts';

type Fields = Readonly<Record<string, unknown>>;

export interface Candidate {
  readonly hosts: readonly string[];
  /** The settings of the history and the statement, those of `host`, and those that it has after a restart. */
  readonly settings: unknown;
  readonly hostSettings: unknown;
  readonly restartSettings: unknown;
  readonly host: string;
  /** The fields that steps change. */
  readonly state: Fields;
  readonly history: Fields;
  readonly packet: Packet<unknown> | undefined;
  readonly now: number;
  /** Used only for an action in `inferredChoices`. Otherwise all listed choices are tried. */
  readonly choice: unknown;
}

/** `check` is the function of the false condition, if it is one of the proof. */
export type Confirmed = Omit<StepCounterexample, 'partLocation' | 'conditionLocation'> & {
  readonly check?: object | undefined;
};

type Effect = Pick<Confirmed, 'condition' | 'check' | 'choice' | 'after' | 'sends' | 'nextHistory'>;

const violationOf = ({ proof }: LayeredSubject, { table, name }: FalseCondition) => ({
  condition: name,
  check: proof[table]?.[name],
});

const thrown = (error: unknown): Effect => ({ condition: `no exception, but ${error}`, sends: [] });

function confirmInitial(
  subject: LayeredSubject,
  { protocol, initialHistory }: Instance,
  host: string,
): Effect | undefined {
  let after: unknown;
  try {
    after = protocol.init(host);
  } catch (error) {
    return thrown(error);
  }
  const history = initialHistory();
  const failed =
    falsePremise(subject.proof, history, after, undefined)
    ?? firstFalse('invariants', subject.proof.invariants, history);
  return failed && { ...violationOf(subject, failed), after, sends: [] };
}

/** The system as the candidate's host runs it. A restart changes to the candidate's next settings. */
export function instanceFor(subject: LayeredSubject, part: string, candidate: Candidate): Instance {
  const build = (settings: unknown) => subject.build(candidate.hosts, settings as never);
  const { protocol } = build(candidate.hostSettings);
  const instance = { ...build(candidate.settings), protocol };
  if (part !== RESTART) return instance;
  const { init, restart } = build(candidate.restartSettings).protocol;
  const { constants } = init(candidate.host);
  if (restart === undefined || !subject.hostSettings?.tunable.length) return instance;
  const restartWithNewSettings = (state: Fields): unknown => restart({ ...state, constants });
  return { ...instance, protocol: { ...protocol, restart: restartWithNewSettings } };
}

export const isDecodable = ({ wire }: LayeredSubject, packet: Candidate['packet']): boolean =>
  packet === undefined || wire.some(({ guarantees }) => guarantees?.(packet.msg as never) ?? true);

/** The steps of the action, with their choices. */
export function stepsOf(
  { inferredChoices }: LayeredSubject,
  { protocol }: Instance,
  name: string,
  before: unknown,
  input: Pick<Candidate, 'packet' | 'now' | 'choice'>,
) {
  if (name === RESTART) {
    const step = protocol.restart && { state: protocol.restart(before), sends: [] };
    return step ? [{ definition: { persists: true }, choice: undefined, step }] : [];
  }
  return protocol.actions
    .filter((action) => action.name === name)
    .flatMap((action) =>
      (inferredChoices?.[name] ? [input.choice] : [...choicesOf(action, before, input)])
        .filter((choice) => guardOf(action, before, input, choice) === undefined)
        .map((choice) => ({
          definition: action,
          choice,
          step: stepOf(action, before, input, choice),
        })),
    );
}

function confirmStep(
  subject: LayeredSubject,
  instance: Instance,
  action: string,
  candidate: Candidate,
  before: unknown,
): Effect | undefined {
  const { proof } = subject;
  const { hosts, host, packet } = candidate;
  const h = { ...(instance.initialHistory() as Fields), ...candidate.history };
  if (!isDecodable(subject, packet)) return undefined;
  if (falsePremise(proof, h, before, packet && hosts.includes(packet.src) ? packet : undefined))
    return undefined;
  let steps: ReturnType<typeof stepsOf>;
  try {
    steps = stepsOf(subject, instance, action, before, candidate);
  } catch (error) {
    return thrown(error);
  }
  for (const { definition, choice, step } of steps) {
    const hostStep: HostStep<unknown, unknown> = { action, before, packet, step };
    const next = proof.record(h, hostStep);
    const nextHistory = Object.fromEntries(
      Object.keys(candidate.history).map((name) => [name, next[name]]),
    );
    const effect = { choice, after: step.state, sends: step.sends, nextHistory };
    if (step.sends.some(({ src }) => src !== host)) return { ...effect, condition: OWN_NAME };
    const failed = falseGoal(proof, h, next, host, hostStep);
    if (failed) return { ...effect, ...violationOf(subject, failed) };
    if (!declaresPersists(instance.protocol, definition, before, step.state))
      return { ...effect, condition: DECLARES_PERSISTS };
  }
  return undefined;
}

/** Returns `undefined` unless all premises are true and a goal is false. */
function confirm(
  subject: LayeredSubject,
  part: string,
  candidate: Candidate,
): Confirmed | undefined {
  const { hosts, settings, hostSettings, restartSettings, host, history, packet, now } = candidate;
  const shown = {
    verdict: 'counterexample',
    part,
    hosts,
    settings,
    hostSettings,
    ...(part === RESTART && { restartSettings }),
    host,
    history,
  } as const;
  return unlessThrown(() => {
    const instance = instanceFor(subject, part, candidate);
    if (part === INITIAL_STATE) {
      const effect = confirmInitial(subject, instance, host);
      return effect && { ...shown, ...effect };
    }
    const before = { ...instance.protocol.init(host), ...candidate.state };
    const effect = confirmStep(subject, instance, part, candidate, before);
    return effect && { ...shown, before, packet, now, ...effect };
  });
}

export function unlessThrown<Result>(run: () => Result): Result | undefined {
  try {
    return withinProcessorTime(RERUN_STEP_TIMEOUT_MS, run);
  } catch {
    // The protocol rejects the settings, a condition is not defined for the candidate, or a loop does not end.
    return undefined;
  }
}

/** Yields each value that is one step simpler: an element removed, a number set to 0, or an optional field cleared. */
function* simplifications(value: unknown, initial?: unknown): Generator<unknown> {
  if (typeof value === 'number' && value !== 0) yield 0;
  if (typeof value !== 'object' || value === null) return;
  if (Array.isArray(value)) {
    for (const index of value.keys()) yield value.toSpliced(index, 1);
    for (const [index, element] of value.entries())
      for (const simpler of simplifications(element)) yield value.with(index, simpler);
  } else if (value instanceof Set) {
    for (const element of value) yield new Set([...value].filter((each) => each !== element));
  } else if (value instanceof Map) {
    for (const key of value.keys()) yield new Map([...value].filter(([each]) => each !== key));
    for (const [key, element] of value)
      for (const simpler of simplifications(element)) yield new Map(value).set(key, simpler);
  } else if (Object.getPrototypeOf(value) === Object.prototype) {
    const defaults: Fields = Object(initial);
    for (const [name, field] of Object.entries(value)) {
      if (name in defaults && defaults[name] === undefined && field !== undefined)
        yield { ...value, [name]: undefined };
      for (const simpler of simplifications(field, defaults[name]))
        yield { ...value, [name]: simpler };
    }
  }
}

/** Yields each variant of the settings that takes one more value from `target`. */
function* alignments(settings: unknown, target: unknown): Generator<unknown> {
  if (equal(settings, target)) return;
  yield target;
  if (kindOf(settings) !== 'record' || kindOf(target) !== 'record') return;
  for (const [name, field] of Object.entries(settings as Fields))
    for (const aligned of alignments(field, (target as Fields)[name]))
      yield { ...(settings as Fields), [name]: aligned };
}

/** Candidates with less data, or with fewer differences between their settings. */
export function* simplerCandidates(
  subject: LayeredSubject,
  part: string,
  candidate: Candidate,
): Generator<Candidate> {
  const { settings, hostSettings, restartSettings, hosts, ...changeable } = candidate;
  for (const aligned of alignments(settings, hostSettings))
    yield { ...candidate, settings: aligned };
  for (const aligned of alignments(restartSettings, hostSettings))
    yield { ...candidate, restartSettings: aligned };
  if (part === INITIAL_STATE) return;
  const state = subject.build(hosts, hostSettings as never).protocol.init(candidate.host);
  for (const simpler of simplifications(changeable, { state }))
    yield { ...candidate, ...(simpler as typeof changeable) };
}

/** Confirms a candidate, and removes all from it that the violation does not need. */
export function confirmAndShrink(
  subject: LayeredSubject,
  part: string,
  candidate: Candidate,
): Confirmed | undefined {
  const confirmed = confirm(subject, part, candidate);
  if (confirmed === undefined) return undefined;
  for (const next of simplerCandidates(subject, part, candidate)) {
    if (confirm(subject, part, next)?.condition === confirmed.condition)
      return confirmAndShrink(subject, part, next);
  }
  return confirmed;
}
