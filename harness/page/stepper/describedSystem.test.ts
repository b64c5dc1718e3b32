import { expect, test } from 'vitest';
import chain from '../../examples/chain.ts';
import lease from '../../examples/lease.ts';
import raft from '../../examples/raft.ts';
import { DescribedModel } from '../../explorer/described/describedModel.ts';
import { explore } from '../../explorer/engine/breadthFirst.ts';
import { DescribedProtocol } from '../../models/compile/describedProtocol.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import { smallSystemOf } from '../../models/explore/smallSystem.ts';
import { Demonstrator } from '../demonstrator.ts';
import { describedSystem } from './describedSystem.ts';
import { Stepper } from './stepper.ts';

const stepperOf = ({ compiled }, rule?: string, settings = {}) =>
  new Stepper(describedSystem(compiled, []), rule, settings);

/** Returns the stepper at the end of the rule's demonstration. */
function demonstrated(system, rule: string): Stepper {
  const { script } = new Demonstrator(system.compiled, []).demonstrate(rule, () => {});
  const stepper = stepperOf(system, rule, script.settings);
  for (const step of stepper.replay(script)) step();
  return stepper;
}

function take(stepper: Stepper, who: string, label: string): void {
  const choice = stepper
    .choices()
    .find((each) => each.who === who && stepper.instance.formatAction(each) === label);
  expect(choice, `${who} ${label}`).toBeDefined();
  stepper.take(choice);
}

/** The receiver must get 1 before 2, and must not get 2 alone. */
const sequence = (network: 'in order' | 'reliable') =>
  defineSystem({
    name: 'sequence',
    hosts: 2,
    network,
    settings: { wrong: [false, true] },
    messages: { item: { n: 'number' } },
    initial: () => ({ sent: 0, got: 0 }),
    actions: {
      next({ me, state: { sent }, send, update }) {
        if (me !== 'a' || sent === 2) return;
        update({ sent: sent + 1 });
        send('b', { type: 'item', n: sent + 1 });
      },
    },
    on: { item: ({ message, state, update }) => update({ got: state.got * 10 + message.n }) },
    invariants: { 'no item is skipped': ({ hosts }) => hosts[1].state.got !== 2 },
  });

test.each([raft, lease, chain])("the stepper of $name reaches the explorer's states", (system) => {
  const { model } = stepperOf(system).instance;
  const { hosts } = model.hosts.protocol;
  const small = smallSystemOf(new DescribedProtocol(system.compiled, hosts, { wrong: 'none' }));
  const explored = new DescribedModel(small.refinement, { ...small, keepsOrder: true });
  const count = (each) => explore(each, { maxDepth: 4 }).distinctStates;
  expect(count({ ...model, isSame: () => true })).toBe(count(explored));
});

test('an ordered network delivers only the oldest packet, may lose it, and never duplicates', () => {
  const stepper = stepperOf(sequence('in order'));
  take(stepper, 'a', 'next');
  take(stepper, 'a', 'next');
  const [first, second] = stepper.inFlight.keys();
  const deliverable = () => stepper.choices().map(({ packet }) => packet);
  expect([deliverable(), stepper.mayDuplicate(first)]).toEqual([[first], false]);
  stepper.lose(first);
  expect(deliverable()).toEqual([second]);
  take(stepper, 'b', 'item');
  expect(stepper.violation).toBeDefined();
});

test('a demonstration loses the packets that its counterexample loses', () => {
  const stepper = demonstrated(sequence('in order'), 'true');
  const { violation, packets } = stepper.behaviour();
  expect([violation.clauses.at(-1), packets[0].fate]).toEqual(['no item is skipped', 'lost']);
});

test('a reliable network loses nothing', () => {
  const stepper = stepperOf(sequence('reliable'));
  take(stepper, 'a', 'next');
  const [packet] = stepper.inFlight.keys();
  expect([stepper.mayLose(packet), stepper.mayDuplicate(packet)]).toEqual([false, false]);
});

test('a demonstration selects the initial state that its counterexample needs', () => {
  const stepper = demonstrated(chain, 'no-resend');
  expect(stepper.instance.initialNames[stepper.initialIndex]).toContain('server2: fails');
  expect(stepper.behaviour().violation.clauses.at(-1)).toMatch(/^each server has a prefix/);
});

test('once their rates are chosen, time passes for all clocks in one step', () => {
  const stepper = stepperOf(lease, undefined, { 'number of hosts': '2' });
  const clocks = () =>
    stepper.hosts.map(([, host]) => stepper.instance.formatHost(host).at(-1).value);
  take(stepper, 'a', 'let time pass, at clock rate 0.98');
  take(stepper, 'b', 'let time pass, at clock rate 1.02');
  take(stepper, 'a', 'let time pass, at clock rate 0.98');
  expect(clocks()).toEqual(['392 ms', '408 ms']);
  stepper.undo();
  expect(clocks()).toEqual(['196 ms', '204 ms']);
});

test('a client may send a lost request again', () => {
  const stepper = stepperOf(raft);
  take(stepper, 'client1', 'send command(id 1) to A');
  for (const packet of stepper.inFlight.keys()) stepper.lose(packet);
  take(stepper, 'client1', 'send command(id 1) to A');
  take(stepper, 'a', 'command');
  expect(stepper.behaviour().steps.at(-1)).toMatchObject({ action: 'ignores command' });
});
