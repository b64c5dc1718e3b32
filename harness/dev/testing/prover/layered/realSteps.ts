/** # Real steps of each action, from random behaviours */
import type { Protocol, Step } from '../../../../../protocol/framework/action.ts';
import { choicesOf, guardOf, stepOf } from '../../../../../protocol/framework/steps.ts';
import { RESTART } from '../../../../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../../../../spec/framework/environment.ts';
import type { LayeredSubject } from '../../../../prover/layered/subject.ts';
import { Random } from '../../../../simulator/random.ts';

export interface Message {
  readonly type: string;
}

/** What a behaviour needs besides the protocol. */
export interface Workload {
  /** Each behaviour takes the next one. */
  readonly settings: readonly unknown[];
  /** The probability that a client sends a packet at a time. */
  readonly load: number;
  request(host: never, now: number, random: Random): Omit<Packet<Message>, 'dst'>;
}

export interface RealStep {
  readonly action: string;
  readonly settings: unknown;
  readonly me: EndPoint;
  readonly before: unknown;
  readonly packet: Packet<Message> | undefined;
  readonly now: number;
  readonly choice: unknown;
  readonly step: Step<unknown, Message>;
}

export const HOSTS: readonly EndPoint[] = ['a', 'b', 'c'];

/** The rarest action, `fillGap`, is enabled in about one of 300 behaviours. */
const MAX_BEHAVIOURS = 1_000;
const LENGTH = 1_500;
const PHASE_LENGTH = 150;

type Input = Omit<RealStep, 'action' | 'choice' | 'step'>;

/** The enabled steps, and whether each is one that a behaviour takes only rarely. */
function enabledSteps({ actions, restart }: Protocol<unknown, Message>, input: Input) {
  const { before, packet } = input;
  const steps = actions.flatMap((action) =>
    [...choicesOf(action, before, input)]
      .filter((choice) => guardOf(action, before, input, choice) === undefined)
      .map((choice) => ({
        ...input,
        action: action.name,
        choice,
        step: stepOf(action, before, input, choice),
        isRare: action.takes === 'nothing' && action.optional === true,
      })),
  );
  if (restart === undefined || packet !== undefined) return steps;
  const step = { state: restart(before), sends: [] };
  return [...steps, { ...input, action: RESTART, choice: undefined, step, isRare: true }];
}

/** Clients may pause, and one host may be cut off from the others. */
const randomPhase = ({ load }: Workload, random: Random) => ({
  load: random.pick([0, load, 2 * load]),
  loss: random.pick([0, 0.05, 0.3, 0.6]),
  // Optional actions and restarts would prevent progress if they were taken whenever they are enabled.
  rarely: random.pick([0.002, 0.002, 0.05]),
  isolated: random.happens(0.5) ? random.pick(HOSTS) : '',
});

/** Yields all steps that are enabled along a behaviour, in which packets are lost, reordered and duplicated. */
function* behaviour(subject: LayeredSubject, workload: Workload, seed: number): Iterable<RealStep> {
  const random = new Random(seed);
  const settings = workload.settings[seed % workload.settings.length];
  const { protocol } = subject.build(HOSTS, settings as never);
  const states = new Map(HOSTS.map((me) => [me, protocol.init(me)]));
  const inFlight: Packet<Message>[] = [];
  let phase = randomPhase(workload, random);
  for (let now = 0; now < LENGTH; now++) {
    if (random.happens(1 / PHASE_LENGTH)) phase = randomPhase(workload, random);
    const { load, loss, rarely, isolated } = phase;
    const dst = random.pick(HOSTS);
    if (random.happens(load))
      inFlight.push({ ...workload.request(states.get(dst) as never, now, random), dst });
    const index = random.below(3);
    const packet = random.happens(0.5) ? inFlight[index] : undefined;
    if (packet && random.happens(0.95)) inFlight.splice(index, 1);
    const me = packet?.dst ?? dst;
    const enabled = enabledSteps(protocol, { settings, me, before: states.get(me), packet, now });
    yield* enabled;
    const candidates = enabled.filter(({ isRare }) => !isRare || random.happens(rarely));
    if (candidates.length === 0) continue;
    const { state, sends } = random.pick(candidates).step;
    states.set(me, state);
    const arrives = ({ src, dst: to }: Packet<Message>): boolean =>
      states.has(to) && (src === to || ![src, to].includes(isolated)) && !random.happens(loss);
    inFlight.push(...sends.filter(arrives));
    // A host that is cut off falls behind, which enables the steps by which it catches up.
    for (const lost of sends.filter((sent) => sent.dst === isolated)) {
      const before = states.get(isolated);
      yield* enabledSteps(protocol, { settings, me: isolated, before, packet: lost, now });
    }
  }
}

export const isStutter = ({ before, step }: RealStep): boolean =>
  step.state === before && step.sends.length === 0;

export interface Sampling {
  readonly seed: number;
  /** More follow while an action has no step. */
  readonly behaviours: number;
  /** The actions that the settings of the subject disable. */
  readonly disabled?: readonly string[];
  /** The number of steps of each action. */
  readonly count: number;
}

/** Random steps of each action that was ever enabled. Steps that change something are preferred. */
export function sampleSteps(
  subject: LayeredSubject,
  workload: Workload,
  { seed, behaviours, count, disabled = [] }: Sampling,
): readonly RealStep[] {
  const random = new Random(seed);
  const samples = new Map<string, { readonly rank: number; readonly step: RealStep }[]>();
  const { actions } = subject.build(HOSTS, workload.settings[0] as never).protocol;
  const isComplete = (): boolean =>
    actions.every(({ name }) => samples.has(name) || disabled.includes(name));
  for (let index = 0; index < (isComplete() ? behaviours : MAX_BEHAVIOURS); index++) {
    for (const step of behaviour(subject, workload, seed * MAX_BEHAVIOURS + index)) {
      const rank = random.fraction() + Number(isStutter(step));
      const ranked = [...(samples.get(step.action) ?? []), { rank, step }];
      samples.set(step.action, ranked.sort((a, b) => a.rank - b.rank).slice(0, count));
    }
  }
  return [...samples.values()].flat().map(({ step }) => step);
}
