import { describe, expect, test } from 'vitest';
import type { Action, Step } from '../../protocol/framework/action.ts';
import { stepsOf } from '../../protocol/framework/steps.ts';
import { type Host, lock, type Message, successor } from '../../protocol/lock/host.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { Log } from '../../spec/framework/log.ts';
import { clause, forAll, type Verdict } from '../../spec/framework/verdict.ts';
import { next, type State } from '../../spec/lock/service.ts';
import { findViolation, invariantCheck } from '../framework/invariantCheck.ts';
import { RESTART } from '../framework/systemRefinement.ts';
import { invariants } from './invariants.ts';
import { advanceService, corresponds } from './service.ts';

const { packetInvariants, hostInvariants, stepInvariants, systemInvariants } = invariants;

/** The invariant checks. A test may replace some of them. */
const CHECKS = {
  packet: invariantCheck({
    ...packetInvariants,
    B4: (packet: Packet<Message>, { ghost }: { readonly ghost: State }) =>
      corresponds(packet, ghost),
  }),
  host: invariantCheck(hostInvariants),
  system: invariantCheck(systemInvariants),
  step: invariantCheck(stepInvariants),
};
type Checks = typeof CHECKS;

/** A step from a state that the invariants allow to one that they do not. */
interface Counterexample {
  readonly history: string;
  readonly hosts: readonly Host[];
  readonly action: string;
  readonly because: Verdict;
}

interface InductionResult {
  states: number;
  steps: number;
  readonly counterexamples: Counterexample[];
}

/** A finite instance of the protocol, covering every history of up to `maxEpoch` holders. */
interface Instance {
  readonly ring: readonly EndPoint[];
  readonly maxEpoch: number;
  readonly compatible: boolean;
}

const NOW = 100;

/**
 * Takes every step from every state that satisfies the invariants, reachable or not, and checks that the next state
 * satisfies them too. The network contains every packet that they allow: they constrain each packet separately, so
 * anything that can happen with fewer packets can happen with all of them.
 */
function checkInduction(instance: Instance, checks: Checks = CHECKS): InductionResult {
  const { ring, maxEpoch, compatible } = instance;
  const result: InductionResult = { states: 0, steps: 0, counterexamples: [] };
  const durable = !compatible;
  const { actions, restart } = lock(ring, {
    maxEpoch,
    retryPeriod: NOW,
    compatible,
    durable,
  });
  for (const history of historiesOf(ring, maxEpoch)) {
    const s: State = { hosts: new Set(ring), history: Log.of(...history) };
    const packets = packetsOf(ring, maxEpoch).filter(
      (packet) => !findViolation(checks.packet, packet, { ghost: s }),
    );
    const candidates = ring.map((me) =>
      statesOf(me, instance).filter((h) => !findViolation(checks.host, h, { ghost: s })),
    );
    for (const hosts of product(candidates)) {
      if (findViolation(checks.system, { states: hosts, ghost: s })) continue;
      result.states++;
      hosts.forEach((h, index) => {
        const steps = [...everyStepOf(h, actions, packets)];
        if (restart) steps.push([RESTART, { state: restart(h), sends: [] }]);
        for (const [action, step] of steps) {
          result.steps++;
          const because = checkStep(checks, s, hosts, index, action, step);
          if (because === undefined) continue;
          result.counterexamples.push({ history: history.join(''), hosts, action, because });
        }
      });
    }
  }
  return result;
}

function* everyStepOf(
  h: Host,
  actions: readonly Action<Host, Message>[],
  packets: readonly Packet<Message>[],
): Iterable<readonly [action: string, step: Step<Host, Message>]> {
  for (const action of actions) {
    for (const packet of action.takes === 'nothing' ? [undefined] : packets) {
      if (packet !== undefined && packet.dst !== h.constants.me) continue;
      for (const step of stepsOf(action, h, { packet, now: NOW })) yield [action.name, step];
    }
  }
}

/** Checks that a host's step refines the specification and preserves all invariants. */
function checkStep(
  checks: Checks,
  s: State,
  hosts: readonly Host[],
  index: number,
  action: string,
  step: Step<Host, Message>,
): Verdict {
  const t = advanceService(s, action, step);
  const states = hosts.with(index, step.state);
  const globalState = { states, ghost: t };
  return (
    (t === s ? undefined : next(s, t))
    ?? findViolation(checks.step, hosts[index] as Host, step.state)
    ?? forAll(states, (h) => findViolation(checks.host, h, globalState))
    ?? findViolation(checks.system, globalState)
    ?? forAll(step.sends, (packet) => findViolation(checks.packet, packet, globalState))
  );
}

const range = (from: number, to: number): readonly number[] =>
  Array.from({ length: to - from + 1 }, (_, index) => from + index);

const product = <T>(choices: readonly (readonly T[])[]): readonly (readonly T[])[] =>
  choices.reduce<readonly (readonly T[])[]>(
    (tuples, each) => tuples.flatMap((tuple) => each.map((choice) => [...tuple, choice])),
    [[]],
  );

const historiesOf = (ring: readonly EndPoint[], maxEpoch: number) =>
  range(1, maxEpoch).flatMap((length) => product(range(1, length).map(() => ring)));

const statesOf = (me: EndPoint, instance: Instance): readonly Host[] =>
  range(0, instance.maxEpoch + 1).flatMap((epoch) =>
    [false, true].flatMap((held) =>
      (instance.compatible ? [undefined] : [undefined, 0]).map((offeredAt) =>
        hostAt(me, instance, { held, epoch, offeredAt }),
      ),
    ),
  );

const packetsOf = (ring: readonly EndPoint[], maxEpoch: number): readonly Packet<Message>[] => {
  const messages = range(0, maxEpoch + 2).flatMap((epoch): Message[] => [
    { type: 'transfer', epoch },
    { type: 'locked', epoch },
  ]);
  return [...ring, 'mallory'].flatMap((src) =>
    ring.flatMap((dst) => messages.map((msg) => ({ src, dst, msg }))),
  );
};

const hostAt = (
  me: EndPoint,
  { ring, maxEpoch, compatible }: Instance,
  overrides: Partial<Host>,
) => ({
  constants: { me, ring, parameters: { maxEpoch, retryPeriod: NOW, compatible } },
  held: false,
  epoch: 0,
  offeredAt: undefined,
  ...overrides,
});

const INSTANCES: readonly (Instance & { readonly minStates: number })[] = [
  { ring: ['a'], maxEpoch: 12, compatible: false, minStates: 30 },
  { ring: ['a', 'b'], maxEpoch: 7, compatible: false, minStates: 500 },
  { ring: ['a', 'b', 'c'], maxEpoch: 6, compatible: false, minStates: 5_000 },
  { ring: ['a', 'b', 'c'], maxEpoch: 4, compatible: true, minStates: 100 },
];

describe('the invariants of the lock are inductive', () => {
  test.each(INSTANCES)(
    'in at least $minStates states of $ring, with $maxEpoch epochs',
    (instance) => {
      const { states, steps, counterexamples } = checkInduction(instance);
      expect(counterexamples.slice(0, 1)).toEqual([]);
      expect(states).toBeGreaterThan(instance.minStates);
      expect(steps).toBeGreaterThan(states);
    },
  );

  // Otherwise b, which has never held the lock, could offer the first epoch to its successor, the initial holder.
  test('but not without the clause of L7 that an offering host has held the lock', () => {
    const weaker: (typeof hostInvariants)['L7'] = (h, { ghost: s }) =>
      h.offeredAt === undefined
        ? undefined
        : (clause('it does not hold', !h.held)
          ?? clause('it has granted', s.history.at(h.epoch) === successor(h.constants)));
    const instance: Instance = { ring: ['a', 'b'], maxEpoch: 2, compatible: false };
    const { counterexamples } = checkInduction(instance, {
      ...CHECKS,
      host: invariantCheck({ ...hostInvariants, L7: weaker }),
    });
    expect(new Set(counterexamples.map(({ action }) => action))).toEqual(new Set(['offer']));
    expect(counterexamples).toContainEqual({
      history: 'a',
      hosts: [hostAt('a', instance, {}), hostAt('b', instance, { offeredAt: 0 })],
      action: 'offer',
      because: { failed: 'L1', because: [{ failed: 'no transfer names the first epoch' }] },
    });
  });
});
