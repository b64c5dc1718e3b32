import { describe, expect, test } from 'vitest';
import { defineSystem } from '../defineSystem.ts';

const SHORT = { seed: 1, runs: 60, steps: 60 };

const clientsOf = (request: string, reply: string) => ({
  sends: [request],
  request: ({ id }) => ({ type: request, id }),
  answers: (message, { id }) => message.type === reply && message.id === id,
  machine: { initial: 0, handle: (state, { id }) => ({ state, reply: { type: reply, id } }) },
});

/** Any host answers a write once `needed` hosts, which `counts`, have acknowledged it. */
const writes = (needed: number, counts = (_name: string) => true) => ({
  name: 'writes',
  messages: {
    write: { id: 'number' },
    written: { id: 'number' },
    store: { client: 'string', id: 'number' },
    stored: { client: 'string', id: 'number' },
  },
  initial: () => ({ acks: {} }),
  on: {
    write: ({ message: { id }, from, hosts, send }) =>
      send(hosts, { type: 'store', client: from, id }),
    store: ({ message, from, send }) => send(from, { ...message, type: 'stored' }),
    stored({ state, message: { client, id }, from, send, update }) {
      const known = state.acks[client] ?? { id, hosts: [] };
      if (id < known.id || !counts(from)) return;
      const hosts = [...new Set([...(id === known.id ? known.hosts : []), from])].sort();
      update({ acks: { ...state.acks, [client]: { id, hosts } } });
      if (hosts.length >= needed) send(client, { type: 'written', id });
    },
  },
  clients: clientsOf('write', 'written'),
  within: 3000,
});

const check =
  (description, options = {}) =>
  () =>
    defineSystem(description).check({ ...SHORT, ...options });

describe('hosts that stay down', () => {
  test.for([
    [2, 'minority', true],
    [3, 'minority', false],
    [3, 0, true],
    [2, 2, false],
  ])(
    'a write that needs %i of three hosts, with staysDown %s, is answered: %s',
    ([needed, staysDown, isAnswered]) => {
      const run = check({ ...writes(needed), faults: { staysDown } });
      if (isAnswered) run();
      else expect(run).toThrow(/clients get answers[\s\S]*stays down/);
    },
  );

  test('are those that a condition allows', () => {
    const needsA = writes(1, (name) => name === 'a');
    const without = (name) => ({ staysDown: (down) => down.every((host) => host.name !== name) });
    check({ ...needsA, faults: without('a') })();
    expect(check({ ...needsA, faults: without('b') })).toThrow(/a +stays down/);
  });

  test('are those of the named roles', () => {
    const { initial, on, ...shared } = writes(1, (name) => name === 'leader');
    const roles = (role) => ({ leader: role({ initial, on }), follower: role({ initial, on }) });
    const system = { ...shared, hosts: { leader: 1, follower: 2 }, roles };
    check({ ...system, faults: { staysDown: { follower: 2 } } })();
    expect(check({ ...system, faults: { staysDown: { leader: 1 } } })).toThrow(
      /leader +stays down/,
    );
  });

  test('must occur, so that a condition that never holds is NOT GREEN', () => {
    expect(check({ ...writes(2), faults: { staysDown: () => false } })).toThrow(
      /NOT GREEN.*a host stays down/s,
    );
  });

  test('are a minority by default, whose stall is NOT GREEN and names its acceptance', () => {
    const long = { runs: 300, steps: 100 };
    check(writes(2), long)();
    expect(check(writes(3), long)).toThrow(
      /^NOT GREEN.*read `live`.*`faults: { staysDown: 0 }`.*stays down/s,
    );
    check(writes(3), { ...long, strict: false })();
  });

  test('may die after the network has healed', () => {
    // A host that has heard from all others for a second never suspects one again.
    const system = {
      name: 'trust',
      messages: { beat: {} },
      initial({ set }) {
        set('tick', 200);
        return { heard: [], calmTicks: 0, trusted: [] };
      },
      timers: {
        tick({ state: { heard, calmTicks, trusted }, others, set, send, update }) {
          set('tick', 200);
          send(others, { type: 'beat' });
          if (calmTicks >= 5) return;
          update({
            heard: [],
            trusted: heard,
            calmTicks: trusted.length === others.length ? calmTicks + 1 : 0,
          });
        },
      },
      on: {
        beat: ({ state, from, update }) =>
          update({ heard: [...new Set([...state.heard, from])].sort() }),
      },
      faults: { staysDown: 1 },
      eventually: {
        'only live hosts are trusted': ({ live }) =>
          live.every(({ state }) => state.trusted.length === live.length - 1),
      },
    };
    expect(check(system, { steps: 1, runs: 200 })).toThrow('only live hosts are trusted');
  });

  test('are named in a scenario, as far as the description allows', () => {
    const system = (staysDown) => defineSystem({ ...writes(3), faults: { staysDown } });
    system(1).replay('heal\n');
    expect(() => system(1).replay('heal without b\n')).toThrow(/b +stays down/);
    expect(() => system(0).replay('heal without b\n')).toThrow('does not let b stay down');
  });

  test.for([
    [{ staysDown: -1 }, 'must be a number of hosts'],
    [{ staysDown: 'majority' }, 'must be a number of hosts'],
    [{ staysDown: { server: 1 } }, 'which is no role'],
  ])('%j is rejected', ([faults, message]) => {
    expect(() => defineSystem({ ...writes(2), faults })).toThrow(message);
  });
});

/** The first host counts writes, and sends the count to the second: with each write, and if `repeats` also later. */
const copying = (repeats: boolean) => ({
  name: 'copying',
  hosts: 2,
  messages: { write: { id: 'number' }, written: { id: 'number' }, copy: { count: 'number' } },
  initial: () => ({ count: 0 }),
  actions:
    (repeats && {
      repeat: {
        after: 300,
        do: ({ state, others, send }) => send(others, { type: 'copy', ...state }),
      },
    })
    || {},
  on: {
    write({ state, me, message: { id }, from, send, update }) {
      if (me !== 'a') return;
      update({ count: state.count + 1 });
      send(from, { type: 'written', id });
      if (!repeats) send('b', { type: 'copy', count: state.count + 1 });
    },
    copy: ({ state, message, update }) => update({ count: Math.max(state.count, message.count) }),
  },
  clients: clientsOf('write', 'written'),
  within: 3000,
});

describe('clients', () => {
  const catchesUp = {
    'b catches up': (now, then) => now.hosts[1].state.count >= then.hosts[0].state.count,
  };

  test('do not hide a follower that waits for the next write', () => {
    check({ ...copying(true), eventually: catchesUp })();
    expect(check({ ...copying(false), eventually: catchesUp })).toThrow(
      /b catches up[\s\S]*clients +were idle/,
    );
  });

  test.for([
    ['replicas converge', ({ hosts: [a, b] }) => a.state.count === b.state.count],
    ['more is written', (now, then) => now.hosts[0].state.count > then.hosts[0].state.count + 5],
    [
      'replicas converge after a write',
      ({ hosts: [a, b] }) => a.state.count === b.state.count && a.state.count > 0,
    ],
  ])('let this come true: %s', ([name, goal]) => {
    check({ ...copying(true), eventually: { [name]: goal } })();
  });
});

/** A token goes round. With `stopsAt`, that host keeps it. With `skips`, that host never gets it. */
const ring = ({ stopsAt = '', skips = '' }) => ({
  name: 'ring',
  network: 'reliable',
  messages: { token: {} },
  initial: ({ me }) => ({ holds: me === 'a' }),
  actions: {
    pass: {
      after: 200,
      do({ state, me, next, send, update }) {
        if (!state.holds || me === stopsAt) return;
        update({ holds: false });
        send(next === skips ? 'a' : next, { type: 'token' });
      },
    },
  },
  on: { token: ({ update }) => update({ holds: true }) },
  faults: { staysDown: 0 },
  within: 3000,
});

describe('temporal properties', () => {
  const holds =
    (name) =>
    ({ hosts }) =>
      hosts.some((host) => host.name === name && host.state.holds);

  test('`eventuallyAlways` refuses what `eventually` accepts, if it keeps changing', () => {
    check({ ...ring({}), eventually: { 'c holds': holds('c') } })();
    expect(check({ ...ring({}), eventuallyAlways: { 'c holds': holds('c') } })).toThrow(
      'c holds, and stays so',
    );
    check({ ...ring({ stopsAt: 'c' }), eventuallyAlways: { 'c holds': holds('c') } })();
  });

  const leadsTo = {
    'a host gets the token': {
      when: ({ live }) => live.filter(({ state }) => !state.holds).map(({ name }) => name),
      later: (now, name) => holds(name)(now),
    },
  };

  test('`leadsTo` names the host that starves', () => {
    check({ ...ring({}), leadsTo })();
    expect(check({ ...ring({ skips: 'c' }), leadsTo })).toThrow('a host gets the token, for c');
  });

  test('`leadsTo` remembers a condition that held only before the network healed', () => {
    const once = { 'a gets it back': { when: holds('b'), later: holds('a') } };
    expect(check({ ...ring({ stopsAt: 'c' }), leadsTo: once })).toThrow('a gets it back');
  });

  test.for([
    [() => false, /NOT GREEN.*never had to wait/s],
    [() => 'a', '`when` returned "a"'],
  ])('`leadsTo` with a `when` of %s does not pass', ([when, message]) => {
    expect(check({ ...ring({}), leadsTo: { idle: { when, later: () => false } } })).toThrow(
      message,
    );
  });
});
