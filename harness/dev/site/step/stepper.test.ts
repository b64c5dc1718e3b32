import { describe, expect, test } from 'vitest';
import type { Host } from '../../../../protocol/lock/host.ts';
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import { scriptOf, shortestPath } from '../../../page/scripts.ts';
import type { Demonstration } from '../../../page/stepper/demonstration.ts';
import { NO_MUTATION, type SteppedSystem } from '../../../page/stepper/steppedSystem.ts';
import { Stepper } from '../../../page/stepper/stepper.ts';
import { lock } from './lock.ts';
import { paxos } from './paxos.ts';

const newStepper = (system: SteppedSystem, rule?: string) => new Stepper(system, rule);

/** Takes the only step of a host with this action. */
function take(stepper: ReturnType<typeof newStepper>, who: string, action: string) {
  const matches = stepper
    .choices()
    .filter((choice) => choice.who === who && choice.action === action);
  expect(matches).toHaveLength(1);
  for (const choice of matches) stepper.take(choice);
}

const GOALS = {
  lock: ['the lock has gone round', (host: Host) => host.held && host.epoch > 3],
  paxos: [
    "a leader has proposed another leader's value, which was chosen",
    ({ state: { leads, wants, votes } }) =>
      votes.length > 1 && votes.some(({ ballot, value }) => ballot === leads && value !== wants),
  ],
} as const;

/** The correct protocol reaches its goal, and a mutant a violation or a state in which all hosts wait for packets. */
function demonstrate(system: SteppedSystem, rule: string): Demonstration {
  const {
    instance: { model },
    breaksLiveness,
  } = new Stepper(system, rule);
  const [goal, isGoal] = GOALS[system.name];
  const needsPackets = (state: unknown): boolean => {
    const steps = [];
    model.successors(state, (label) => steps.push(model.hosts.stepOf(label)));
    return steps.every(({ packet, action }) => packet !== undefined || action === RESTART);
  };
  const isEnd = (state: unknown) =>
    rule === NO_MUTATION
      ? model.hosts.statesOf(state).some(isGoal)
      : breaksLiveness && needsPackets(state);
  const script = scriptOf(model, shortestPath(model, isEnd, { maxStates: 300_000 }).path);
  if (rule === NO_MUTATION) return { outcome: 'goal', verdict: `✓ Reached: ${goal}.`, script };
  const verdict = breaksLiveness ? 'No host can make progress.' : `✗ Violated: ${script.violates}.`;
  return { outcome: 'violation', verdict, script: { ...script, losesRest: breaksLiveness } };
}

const demonstrations = Object.fromEntries(
  [lock, paxos].map((system) => {
    const rules = [NO_MUTATION, ...system.mutations.map(([name]) => name)];
    return [
      system.name,
      Object.fromEntries(rules.map((rule) => [rule, demonstrate(system, rule)])),
    ];
  }),
);

const stepsOf = (stepper: Stepper, { name }: SteppedSystem, rule = NO_MUTATION) =>
  stepper.replay(demonstrations[name][rule].script);

test('the site has the shortest demonstrations', () =>
  expect(
    `${JSON.stringify(demonstrations).replaceAll('{"step"', '\n{"step"')}\n`,
  ).toMatchFileSnapshot('__snapshots__/demonstrations.snap'));

describe.each([lock, paxos])('$name, stepped by hand', (system) => {
  test('each mutant reaches a violation or a dead end, at the last step only', () => {
    expect(system.mutations.length).toBeGreaterThan(0);
    for (const [name, , breaksLiveness = false] of system.mutations) {
      const stepper = newStepper(system, name);
      const steps = stepsOf(stepper, system, name);
      expect([name, steps.length > 1]).toEqual([name, true]);
      for (const step of steps) {
        expect([stepper.violation, stepper.isDeadEnd]).toEqual([undefined, false]);
        step();
      }
      expect([name, stepper.violation !== undefined, stepper.isDeadEnd]).toEqual([
        ...[name, !breaksLiveness, breaksLiveness],
      ]);
      const { steps: shown, violation, notes } = stepper.behaviour();
      const mutatedStep = shown.find(({ note }) => note === 'against the rule');
      const [rule] = notes.actions[mutatedStep?.action ?? ''] ?? [];
      expect([name, rule?.text !== undefined]).toEqual([name, !breaksLiveness]);
      if (breaksLiveness) continue;
      expect(stepper.choices()).toEqual([]);
      expect(violation?.step).toBe(shown.length - 1);
      expect(violation?.note).toBeDefined();
    }
  });

  test('the correct protocol reaches its goal', () => {
    const stepper = newStepper(system);
    for (const step of stepsOf(stepper, system)) step();
    const lines = stepper.hosts.flatMap(([, state]) => stepper.instance.formatHost(state));
    expect(lines.map(({ text }) => text).join()).toMatch(
      /holds the lock in epoch 4|voted \w+ in ballot [23]/,
    );
    expect(stepper.violation).toBeUndefined();
    expect(stepper.behaviour().steps.flatMap(({ note }) => note ?? [])).toEqual([]);
  });
});

test('each unsafe mutant of the lock lets two hosts hold it', () => {
  for (const [name, , breaksLiveness = false] of lock.mutations) {
    const stepper = newStepper(lock, name);
    for (const step of stepsOf(stepper, lock, name)) step();
    const holders = stepper.hosts.filter(([, state]) => (state as Host).held);
    expect([name, holders.length]).toEqual([name, breaksLiveness ? 0 : 2]);
  }
});

test('an ignored message is annotated with the reason', () => {
  const stepper = newStepper(paxos);
  take(stepper, 'A', 'propose');
  take(stepper, 'B', 'lead');
  take(stepper, 'B', 'accept');
  const { steps, notes } = stepper.behaviour();
  expect(steps.at(-1)).toMatchObject({
    action: 'ignores accept',
    note: 'it has promised ballot 2',
  });
  expect(notes.actions['ignores accept']).toHaveLength(1);
});

test('losing all messages is a dead end', () => {
  const stepper = newStepper(paxos);
  take(stepper, 'A', 'propose');
  take(stepper, 'B', 'lead');
  take(stepper, 'C', 'lead');
  expect(stepper.isDeadEnd).toBe(false);
  for (const [packet] of stepper.inFlight) stepper.lose(packet);
  expect(stepper.isDeadEnd).toBe(true);
});

test('only durable hosts can crash', () => {
  const canCrash = (rule?: string) =>
    newStepper(lock, rule)
      .choices()
      .some(({ action }) => action === 'restart');
  expect(canCrash()).toBe(true);
  expect(canCrash('takes the lock back when its offer is accepted')).toBe(false);
});

test('a packet is in flight until it is delivered or lost, and the network may duplicate it', () => {
  const stepper = newStepper(lock);
  const fates = () => stepper.behaviour().packets.map(({ fate }) => fate);
  take(stepper, 'A', 'grant');
  take(stepper, 'A', 'offer');
  const [[packet, count] = []] = stepper.inFlight;
  expect([packet?.dst, count]).toEqual(['B', 2]);
  expect(fates()).toEqual(['in flight', 'in flight']);
  if (packet !== undefined) stepper.lose(packet);
  expect(fates()).toEqual(['lost', 'in flight']);
  if (packet !== undefined) stepper.duplicate(packet);
  take(stepper, 'B', 'accept');
  take(stepper, 'B', 'answer');
  expect(stepper.behaviour().packets[1]?.receivedBy).toEqual([2, 3]);
  expect([...stepper.inFlight].map(([{ dst }, times]) => [dst, times])).toEqual([['A', 2]]);
  for (let times = 0; times < 4; times++) stepper.undo();
  expect(fates()).toEqual(['in flight', 'in flight']);
});
