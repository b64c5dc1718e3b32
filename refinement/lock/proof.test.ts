import { expect, test } from 'vitest';
import { Random } from '../../harness/simulator/random.ts';
import { stepsOf } from '../../protocol/framework/steps.ts';
import type { Host, Message } from '../../protocol/lock/host.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { falseGoal } from '../framework/proof/conditions.ts';
import type { HostStep } from '../framework/proof/layeredProof.ts';
import { ProofMonitor } from '../framework/proof/monitor.ts';
import { observedFrom, stated } from '../framework/proof/statement.ts';
import { RESTART } from '../framework/systemRefinement.ts';
import { initialHistory, lockProof } from './proof.ts';
import { lockSystem } from './service.ts';
import { lockStatement } from './statement.ts';

const RING = ['a', 'b', 'c'];
const system = lockSystem(RING, { maxEpoch: 99, retryPeriod: 0, compatible: false, durable: true });
const { actions, init, restart } = system.protocol;
const FORGED: Packet<Message> = { src: 'mallory', dst: 'b', msg: { type: 'transfer', epoch: 50 } };

function stepsFrom(before: Host, packets: readonly Packet<Message>[]): HostStep<Host, Message>[] {
  const received = packets.filter(({ dst }) => dst === before.constants.me).slice(-2);
  const steps = actions.flatMap((action) =>
    (action.takes === 'packet' ? received : [undefined]).flatMap((packet) =>
      Array.from(stepsOf(action, before, { packet, now: 1 }), (step) => ({
        action: action.name,
        before,
        packet,
        step,
      })),
    ),
  );
  const restarted = { state: restart(before), sends: [] };
  return [...steps, { action: RESTART, before, packet: undefined, step: restarted }];
}

test('the conditions of the proof hold in a behaviour that takes every action', () => {
  const random = new Random(1);
  const hosts = RING.map(init);
  const sent: Packet<Message>[] = [];
  const taken = new Set<string>();
  const first = observedFrom(initialHistory(system), { ring: RING });
  const monitor = new ProofMonitor(stated(lockStatement, lockProof), first);
  for (let count = 0; count < 500; count++) {
    const index = count % RING.length;
    const step = random.pick(stepsFrom(hosts[index], [FORGED, ...sent]));
    expect(monitor.checkStep(RING[index], step, step.step.sends)).toBeUndefined();
    hosts[index] = step.step.state;
    sent.push(...step.step.sends);
    taken.add(step.action);
    expect(monitor.checkState(hosts)).toBeUndefined();
  }
  expect(taken).toEqual(new Set([RESTART, ...actions.map(({ name }) => name)]));
});

test('the proof has every invariant that campaigns check', () => {
  const { packetInvariants, hostInvariants, systemInvariants, stepInvariants } = system;
  const ofStates = Object.keys({ ...packetInvariants, ...hostInvariants, ...systemInvariants });
  expect(Object.keys(lockProof.theorems)).toEqual(expect.arrayContaining(ofStates));
  expect(Object.keys(lockProof.steps)).toEqual(expect.arrayContaining(Object.keys(stepInvariants)));
});

const [a, b] = RING.map(init);
const transfer = (src: string, dst: string, epoch: number): Packet<Message> => ({
  src,
  dst,
  msg: { type: 'transfer', epoch },
});

test.each([
  ['only the last holder changes the history', 'grant', b, b, [transfer('b', 'c', 2)]],
  ['B3 (protocol refines specification)', 'grant', a, a, [transfer('a', 'mallory', 2)]],
  ['L6', 'ignore', a, { ...a, epoch: 0 }, []],
  ['L3', 'ignore', b, { ...b, held: true }, []],
  ['L1', 'offer', a, a, [transfer('a', 'b', 2)]],
])('✗ %s', (name, action, before, state, sends) => {
  const h = initialHistory(system);
  const step = { action, before, packet: undefined, step: { state, sends } };
  const next = lockProof.record(h, step);
  expect(falseGoal(lockProof, h, next, before.constants.me, step)?.name).toBe(name);
});
