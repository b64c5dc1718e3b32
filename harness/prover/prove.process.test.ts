import { expect, test } from 'vitest';
import { OTHERS_ARE_UP, rebooting } from '../dev/testing/checkers/rebooting.ts';
import { defineSystem } from '../models/defineSystem.ts';
import { prove } from './prove.ts';
import { claimOf } from './verdict/claim.ts';

const counter = (parts: object = {}) =>
  defineSystem({
    name: 'counter',
    hosts: 1,
    messages: {},
    initial: () => ({ count: 0 }),
    actions: { add: ({ state, update }) => update({ count: state.count + 2 }) },
    invariants: { even: ({ hosts }) => hosts.every(({ state }) => state.count % 2 === 0) },
    ...parts,
  });

const never = (count: number) => ({
  invariants: { avoided: ({ hosts }) => hosts.every(({ state }) => state.count !== count) },
});

const Z3 = { solver: 'z3', infer: false };

test('a system that is defined in a test is proved with the package', async () => {
  const system = counter({ eventually: { impossible: () => false } });
  await expect(prove(system, Z3)).rejects.toThrow('NOT GREEN: `eventually` was not proved');
  const verdict = await prove(system, { property: 'safety' });
  expect(verdict).toMatch(/hold in every behaviour.*even.*counters.*2\^48.*z3-solver 5/s);
  expect(verdict).toMatch(
    /Not proved: `eventually`, other numbers of hosts.\n\nPROVED: counter, 1 host.$/,
  );
});

test('a proof falls back to the listed numbers of hosts, unless any number is required', async () => {
  const add = ({ state, hosts, update }) =>
    update({ count: state.count + (hosts.length < 14 ? 2 : 1) });
  const system = counter({ hosts: 2, actions: { add } });
  expect(await prove(system, Z3)).toMatch(
    /no proof for any number of hosts:\n.*"even" for `add`.*other numbers of hosts.\n\nPROVED: counter, 2 hosts.$/s,
  );
  await expect(prove(system, { ...Z3, hosts: 'any' })).rejects.toThrow(
    /^UNDECIDED: counter, any number of hosts/,
  );
});

const tickets = (parts: object = {}) =>
  counter({
    messages: { take: { id: 'number' }, ticket: { id: 'number' } },
    actions: {},
    on: {
      take({ state, message: { id }, from, send, update }) {
        update({ count: state.count + 2 });
        send(from, { type: 'ticket', id });
      },
    },
    clients: {
      sends: ['take'],
      request: ({ id }) => ({ type: 'take', id }),
      answers: (message, { id }) => message.id === id,
      machine: {
        initial: 0,
        handle: (state, { id }) => ({ state, reply: { type: 'ticket', id } }),
      },
    },
    ...parts,
  });

test('the linearizability of clients is a gap, unless only the invariants are requested', async () => {
  await expect(prove(tickets(), { ...Z3, property: 'safety' })).rejects.toThrow(
    /PROVED.*NOT GREEN: the linearizability.*ironfleet campaign.*--property invariants/s,
  );
  expect(await prove(tickets(), { ...Z3, property: 'invariants' })).toMatch(
    /any `take` at any time.*safe integers.*Not proved: linearizability.*`ironfleet campaign` checks/s,
  );
});

test('a view must stay the same if it is computed again', async () => {
  const spec = { view: (_, steps = 0) => steps + 1, next: {} };
  await expect(prove(counter({ spec }), Z3)).rejects.toThrow(/UNDECIDED.*computed again/s);
});

test('the searches check `spec.invariants`', async () => {
  const spec = {
    view: ({ hosts }, before = 0) => Math.max(before, hosts[0].state.count),
    next: {},
    invariants: { low: (highest, { hosts }) => highest + hosts[0].state.count < 8 },
  };
  await expect(prove(counter({ spec }), Z3)).rejects.toThrow(/low.*this violation is reachable/s);
});

test('an initial state is reachable', async () => {
  await expect(prove(counter(never(0)), Z3)).rejects.toThrow(
    /COUNTEREXAMPLE: .*The system is wrong/s,
  );
});

test('a campaign finds the violation with a number of hosts that the explorer rejects', async () => {
  await expect(prove(counter(never(4)), { ...Z3, hosts: 2 })).rejects.toThrow(
    '2 hosts: this violation is reachable',
  );
});

test('a liveness violation does not make a state reachable, and a timer is pointed out', async () => {
  const add = ({ state, update }) => update({ count: (state.count + 2) % 6 });
  const system = counter({
    ...never(3),
    actions: { add: { after: 100, do: add } },
    eventually: { impossible: () => false },
  });
  await expect(prove(system, Z3)).rejects.toThrow(
    /complete search of 3 states.*an invariant is missing.*timers fire at any time/s,
  );
});

test('a violation that a search reaches is the answer, even outside the subset', async () => {
  const add = ({ state, update }) => update({ count: Math.round(state.count + 1.5) });
  await expect(prove(counter({ ...never(4), actions: { add } }), Z3)).rejects.toThrow(
    'this violation is reachable',
  );
});

test('a search is complete although a Set is filled in different orders', async () => {
  const system = counter({
    ...never(3),
    initial: () => ({ count: 0, seen: new Set() }),
    actions: {
      add: ({ state, choose, update }) =>
        update({ count: (state.count + 2) % 6, seen: new Set(state.seen).add(choose([1, 2])) }),
    },
  });
  await expect(prove(system, Z3)).rejects.toThrow(/A complete search.*an invariant is missing/s);
});

test('an incomplete search leaves open whether a state is reachable', async () => {
  await expect(prove(counter(never(3)), Z3)).rejects.toThrow('may be unreachable');
});

test('a change of captured data by code that the prover cannot read is noticed', async () => {
  const steps = [2, 4];
  const system = counter({
    actions: { add: ({ state, update }) => update({ count: state.count + steps[0] }) },
    sometimes: { any: () => steps.copyWithin(0, 1).length > 0 },
  });
  await expect(prove(system, Z3)).rejects.toThrow('changing the captured value `steps`');
});

test("a stranger's packet is shown as its own step", async () => {
  const system = counter({
    strangers: true,
    messages: { ping: { n: 'number' } },
    actions: {},
    on: { ping() {} },
    packetInvariants: { rare: ({ msg }) => msg.n !== 123_457 },
  });
  await expect(prove(system, Z3)).rejects.toThrow(/0 +external#\d* +sends ping\(n 123457\) to A/);
});

test('a claim has every size and every combination, beyond those that the explorer takes', async () => {
  const values = Array.from({ length: 11 }, (_, index) => index);
  const system = counter({
    hosts: [3, 2],
    settings: { x: values, y: values, z: values },
    onlyIfAsked: ['z'],
  });
  const { configurations, notProved } = claimOf(system, {});
  expect(new Set(configurations.map(({ name }) => name)).size).toBe(2 * 11 * 11);
  expect(notProved).toEqual(['other numbers of hosts', 'other values of z']);
  const fixed = claimOf(system, { hosts: 4, settings: { x: 1, y: 2, z: 3 } });
  expect(fixed.configurations.map(({ name }) => name)).toEqual(['4 hosts, x 1, y 2, z 3']);
  await expect(prove(counter({ settings: system.description.settings }))).rejects.toThrow(
    '1,331 configurations',
  );
});

test.each([
  [{ hosts: [] }, 'at least one number'],
  [{ hosts: 0 }, 'hosts'],
  [{ host: 5 }, 'no option host'],
  [{ settings: { sise: 1 } }, 'no setting sise; it has size'],
  [{ settings: { size: 3 } }, 'size must be one of 1, 2'],
  [{ jobs: 0 }, 'jobs must be'],
  [{ effort: Number.NaN }, 'effort must be'],
  [{ seed: -1 }, 'seed must be'],
  [{ seed: 2 ** 32 }, 'seed must be'],
])('the options %j are rejected', async (options, message) => {
  await expect(prove(counter({ settings: { size: [1, 2] } }), options as never)).rejects.toThrow(
    message,
  );
});

test('a proof assumes the failure model, which must allow a crash', async () => {
  const options = { ...Z3, property: 'safety' } as const;
  const proveWith = (faults?: object) => prove(rebooting(faults && { faults }), options);
  await expect(proveWith()).rejects.toThrow('this violation is reachable');
  expect(await proveWith({ mayCrash: OTHERS_ARE_UP, restarts: 2 })).toMatch(
    /Failure model: a host crashes only if all others are up.*PROVED/s,
  );
  await expect(proveWith({ mayCrash: () => false })).rejects.toThrow('let no host crash');
  // No search reaches this crash, so only the formulas can find it.
  const isLate = (host, snapshot) =>
    host.state.boots > 1e6 || OTHERS_ARE_UP['all others are up'](host, snapshot);
  await expect(proveWith({ mayCrash: isLate })).rejects.toThrow(
    /A restart.*COUNTEREXAMPLE to induction/s,
  );
});
