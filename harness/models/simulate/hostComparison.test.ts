import { describe, expect, test } from 'vitest';
import { behavioursOf } from '../../campaign/behaviour/behaviour.ts';
import { decode, defineMessages, defineSystem, encode } from '../../index.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { namesOf } from '../../simulator/names.ts';
import { compile } from '../compile/compile.ts';
import { SystemInstance } from './instance.ts';

const messages = defineMessages({ item: { n: 'number' }, ack: { n: 'number' } });
const LAST = 6;

/** Every host sends numbers to the others, which list and acknowledge them. */
const model = {
  name: 'items',
  messages,
  initial({ set }) {
    set('tick', 150);
    return { next: 1, seen: [] };
  },
  timers: {
    tick({ state: { next }, others, set, send, update }) {
      set('tick', 150);
      send(others, { type: 'item', n: next });
      update({ next: (next % LAST) + 1 });
    },
  },
  on: {
    item({ state: { seen }, message: { n }, from, send, update }) {
      if (!seen.includes(from + n)) update({ seen: [...seen, from + n] });
      send(from, { type: 'ack', n });
    },
  },
  invariants: { 'lists are short': ({ hosts }) => hosts.every((h) => h.state.seen.length < 99) },
  eventually: {
    'all have all': ({ hosts }) => hosts.every(({ state }) => state.seen.length === 2 * LAST),
  },
};

class Host {
  next = 1;
  seen = [];
  count = 0;
  held = [];
  period = 150;
  constructor({ others }) {
    this.others = others;
  }
  start(world) {
    world.set('tick', this.period);
  }
  timer(_, world) {
    world.set('tick', this.period);
    for (const host of this.others) this.send(world, host, { type: 'item', n: this.next });
    this.next = (this.next % LAST) + 1;
  }
  receive(from, bytes, world) {
    const message = this.decode(bytes);
    if (message?.type === 'item') this.item(from, message.n, world);
  }
  item(from, n, world) {
    if (!this.seen.includes(from + n)) this.seen.push(from + n);
    this.send(world, from, { type: 'ack', n });
  }
  decode(bytes) {
    return decode(messages, bytes);
  }
  send(world, to, message) {
    world.send(to, encode(messages, message));
  }
}

const systemOf = (Class, { implementation, ...parts } = {}) =>
  defineSystem({
    ...model,
    ...parts,
    implementation: {
      create: (context) => new Class(context),
      state: ({ next, seen }) => ({ next, seen }),
      ...implementation,
    },
  });

const FAULTS = { ...NO_FAULTS, loss: 0.1, duplication: 0.1, latency: 50 };

function run(Class, parts) {
  const service = new SystemInstance(systemOf(Class, parts).compiled, namesOf(3), {}).hosts();
  const outcomes = [1, 2].map((seed) =>
    behavioursOf(service).run({ seed, steps: 150, faults: FAULTS }),
  );
  return outcomes.find(({ violation }) => violation) ?? outcomes[0];
}

class Reversed extends Host {
  constructor({ others }) {
    super({ others: others.toReversed() });
  }
}
class OmitsAcks extends Host {
  send(world, to, message) {
    if (message.type !== 'ack' || this.count++ % 2 === 0) super.send(world, to, message);
  }
}
class Sheds extends Host {
  item(...args) {
    if (++this.count % 5 > 0 || this.count > 20) super.item(...args);
  }
}
class DelaysAcks extends Host {
  send(world, to, message) {
    this.held.push([to, message]);
    if (message.type === 'ack') return;
    for (const each of this.release()) super.send(world, ...each);
  }
  release() {
    return this.held.splice(0);
  }
}
class Overtakes extends DelaysAcks {
  release() {
    return super.release().reverse();
  }
}
class Repeats extends Host {
  send(...args) {
    super.send(...args);
    super.send(...args);
  }
}
class Batches extends Host {
  start(world) {
    super.start(world);
    world.set('flush', 400);
  }
  item(from, n) {
    this.held.push([from, n]);
  }
  timer(name, world) {
    if (name === 'tick') return super.timer(name, world);
    world.set('flush', 400);
    for (const [from, n] of this.batch()) super.item(from, n, world);
  }
  batch() {
    return this.held.splice(0);
  }
}
class SortsBatches extends Batches {
  batch() {
    return super.batch().reverse();
  }
}
class ThinsBatches extends Batches {
  batch() {
    return super.batch().filter(() => ++this.count % 3 > 0 || this.count > 20);
  }
}
class Early extends Host {
  period = 100;
}
class TicksOnItems extends Host {
  item(from, n, world) {
    super.item(from, n, world);
    if (this.count++ < 3) this.timer('tick', world);
  }
}

describe('a host may do what its network may do', () => {
  const NETWORKS = ['lossy', 'in order', 'reliable', ['reliable', 'in order']];
  // Whether it passes on each of these networks.
  test.each([
    [Host, [true, true, true, true]],
    [Reversed, [true, true, true, true]],
    [Early, [true, true, true, true]],
    [TicksOnItems, [true, true, true, true]],
    [OmitsAcks, [true, true, false, false]],
    [Sheds, [true, true, false, false]],
    [DelaysAcks, [true, true, false, false]],
    [Batches, [true, true, false, false]],
    [ThinsBatches, [true, true, false, false]],
    [Overtakes, [true, false, false, false]],
    [SortsBatches, [true, false, false, false]],
    [Repeats, [true, false, false, false]],
  ])('%o', (Class, passes) => {
    const boundaries = NETWORKS.map((network) => run(Class, { network }).violation?.boundary);
    expect(boundaries).toEqual(passes.map((isPassed) => (isPassed ? undefined : 'B1')));
  });

  test('and its own timer counts as the action that it stands for', () => {
    class Renames extends Host {
      start(world) {
        world.set('beat', 150);
      }
      timer(name, world) {
        super.timer(name, { ...world, set: () => world.set('beat', 150) });
      }
    }
    expect(run(Renames).seen.actions.tick).toBe(run(Host).seen.actions.tick);
  });

  test('and the differences are counted', () => {
    expect(run(Reversed).seen.differences).toBeUndefined();
    expect(Object.keys(run(OmitsAcks).seen.differences)).toEqual(['sends delayed or omitted: ack']);
    expect(run(Batches).seen.differences['batches of steps']).toBeGreaterThan(0);
  });

  test.each([
    [OmitsAcks, 'ack'],
    [DelaysAcks, 'ack'],
    [Repeats, 'ack'],
    [Sheds, 'item'],
    [Batches, 'item'],
    [Early, 'tick'],
  ])('unless `exact` forbids it: %o', (Class, name) => {
    const parts = { implementation: { exact: [name] } };
    expect(run(Class, parts).violation?.boundary).toBe('B1');
    expect(run(Reversed, parts).violation).toBeUndefined();
  });

  test('but with `clocks` no timer fires early', () => {
    const parts = { clocks: { drift: 0.01 } };
    expect(run(Early, parts).violation?.clause).toMatch(/the timer has run for as long/);
    expect(run(TicksOnItems, parts).violation?.boundary).toBe('B1');
    expect(run(Batches, parts).violation).toBeUndefined();
  });
});

describe('a packet that changes no state on arrival', () => {
  test('may be dropped with `clocks`, although it would restart a timer', () => {
    const item = ({ message: { n }, from, set, send }) => {
      set('tick', 150);
      send(from, { type: 'ack', n });
    };
    const parts = { clocks: { drift: 0.01 }, on: { item }, eventually: undefined };
    const restarting = (replies) =>
      class extends Host {
        item(from, n, world) {
          const isHandled = ++this.count % 2 === 0;
          if (isHandled) world.set('tick', 150);
          if (isHandled || replies) this.send(world, from, { type: 'ack', n });
        }
      };
    expect(run(restarting(false), parts).violation).toBeUndefined();
    expect(run(restarting(true), parts).violation?.clause).toMatch(/the timer has run/);
  });

  test.each(['lossy', 'in order'])('may be handled in a later state: %s', (network) => {
    const item = (turn) => {
      if (turn.state.next % 2 === 0) model.on.item(turn);
    };
    class Picky extends Batches {
      batch() {
        return super.batch().filter(() => this.next % 2 === 0);
      }
    }
    expect(run(Picky, { network, on: { item }, eventually: undefined }).violation).toBeUndefined();
  });

  test('must not overtake a deferred one on an ordered channel', () => {
    const parts = {
      network: 'in order',
      eventually: undefined,
      on: {
        item({ state: { seen }, message: { n }, from, send, update }) {
          if (n % 2 === 1) update({ seen: [...seen, from + n] });
          else send(from, { type: 'ack', n: seen.filter((each) => each[0] === from).length });
        },
      },
    };
    const reading = (isStale) =>
      class extends Batches {
        timer(name, world) {
          if (name === 'tick') return super.timer(name, world);
          world.set('flush', 400);
          const before = [...this.seen];
          for (const [from, n] of this.batch()) {
            const own = (isStale ? before : this.seen).filter((each) => each[0] === from);
            if (n % 2 === 1) this.seen.push(from + n);
            else this.send(world, from, { type: 'ack', n: own.length });
          }
        }
      };
    expect(run(reading(false), parts).violation).toBeUndefined();
    expect(run(reading(true), parts).violation?.boundary).toBe('B1');
  });
});

describe('a violation is reported for', () => {
  test('a host that is always busy', () => {
    class Spins extends Host {
      act = () => 'work';
    }
    expect(run(Spins).violation?.clause).toContain('always has something to do');
  });

  test.each([Host, DelaysAcks, Batches])('a packet that the model never sent: %o', (Class) => {
    class Invents extends Class {
      send(world, to, { type, n }) {
        super.send(world, to, { type, n: type === 'ack' && n === 3 ? 30 : n });
      }
    }
    expect(run(Invents).violation).toMatchObject({
      clause: 'the host sends the packets that the protocol sends',
      difference: { path: expect.stringMatching(/^packets\[\d+]\.msg\.n$/), actual: 30 },
    });
  });

  test('a packet that is sent before the step that it confirms', () => {
    class Hasty extends Batches {
      item(from, n, world) {
        super.item(from, n);
        this.send(world, from, { type: 'ack', n });
      }
    }
    expect(run(Hasty).violation).toMatchObject({ boundary: 'B1', place: { action: 'item' } });
  });

  test('an earlier reply to a packet that the host has not handled', () => {
    class Stale extends Host {
      item(from, n, world) {
        if (n === 2 && this.seen.includes(`${from}1`))
          this.send(world, from, { type: 'ack', n: 1 });
        else super.item(from, n, world);
      }
    }
    expect(run(Stale).violation?.boundary).toBe('B1');
  });

  test('a wrong step in a batch', () => {
    class Forgets extends Batches {
      timer(name, world) {
        const { length } = this.seen;
        super.timer(name, world);
        if (this.seen.length > length + 1) this.seen.pop();
      }
    }
    const { message } = run(Forgets).violation;
    expect(message).toMatch(/reaches the state.*closest +the protocol takes item, item/s);
  });

  test('a request that is answered only with the help of another', () => {
    // The first host appends a request, and answers it once a copy is acknowledged. It never retransmits.
    const system = defineSystem({
      name: 'stuck',
      hosts: 2,
      messages: { add: { id: 'number' }, done: { id: 'number' }, copy: { n: 'number' } },
      initial: () => ({ log: [], commit: 0 }),
      on: {
        add({ state: { log, commit }, message: { id }, from, me, hosts, next, send, update }) {
          const index = log.indexOf(from + id);
          if (me !== hosts[0] || index >= commit) return;
          if (index >= 0) return send(from, { type: 'done', id });
          update({ log: [...log, from + id] });
          send(next, { type: 'copy', n: log.length + 1 });
        },
        copy({ state, message, from, me, hosts, send, update }) {
          if (me === hosts[0]) update({ commit: Math.max(state.commit, message.n) });
          else send(from, message);
        },
      },
      clients: {
        sends: ['add'],
        request: ({ id }) => ({ type: 'add', id }),
        answers: (message, { id }) => message.type === 'done' && message.id === id,
        machine: { initial: 0, handle: (n, { id }) => ({ state: n, reply: { type: 'done', id } }) },
      },
    });
    expect(() => system.check({ seed: 1, runs: 30 })).toThrow(/client[12] gets an answer/);
  });

  test('an omission that matters, which the report names', () => {
    class Omits extends Host {
      send(world, to, message) {
        if (message.n !== 4) super.send(world, to, message);
      }
    }
    class Ignores extends Host {
      item(from, n, world) {
        if (n !== 4) super.item(from, n, world);
      }
    }
    expect(run(Omits).violation.message).toMatch(/^liveness.*omitted the send of item\(n 4\) to/s);
    expect(run(Ignores).violation.message).toMatch(/^liveness.*ignored item\(n 4\) from/s);
  });

  test('an omission that only ghost state shows', () => {
    const parts = {
      ghost: { initial: () => 0, sent: (count, { msg }) => count + Number(msg.type === 'ack') },
      eventually: { 'something is acknowledged': ({ ghost }) => ghost > 0 },
    };
    class Silent extends Host {
      send(world, to, message) {
        if (message.type !== 'ack') super.send(world, to, message);
      }
    }
    expect(run(Silent, parts).violation?.boundary).toBe('liveness');
    expect(run(OmitsAcks, parts).violation).toBeUndefined();
  });
});

test('without a liveness property, a type of message must not always be dropped', () => {
  const parts = { eventually: undefined };
  class Deaf extends Host {
    item() {}
  }
  class Mute extends Host {
    send(world, to, message) {
      if (message.type !== 'ack') super.send(world, to, message);
    }
  }
  expect(run(Deaf, parts).sometimes['the implementation handles item']).toBe(false);
  expect(run(Batches, parts).sometimes['the implementation handles item']).toBe(true);
  expect(run(OmitsAcks, parts).sometimes['the implementation sends ack']).toBe(true);
  const exploreWhile = ({ hosts }) => hosts.every(({ state }) => state.next < 2);
  expect(() => systemOf(Mute, { ...parts, exploreWhile }).check({ seed: 1, runs: 2 })).toThrow(
    'the implementation sends ack',
  );
});

test('nor if liveness holds without that type', () => {
  const eventually = { 'a host counts': ({ hosts }) => hosts[0].state.next > 1 };
  class Deaf extends Host {
    item() {}
  }
  expect(run(Deaf, { eventually }).sometimes['the implementation handles item']).toBe(false);
});

test('a message that only restarts a timer is not dropped by waiting behind others', () => {
  const parts = {
    network: 'in order',
    eventually: undefined,
    on: { item: model.on.item, ack: ({ set }) => set('tick', 150) },
  };
  class Staggered extends Batches {
    start(world) {
      super.start(world);
      world.set('flush', this.others.includes(namesOf(3)[0]) ? 400 : 200);
    }
  }
  const { violation, sometimes } = run(Staggered, parts);
  expect(violation).toBeUndefined();
  expect(sometimes['the implementation handles ack']).not.toBe(false);
});

describe('a client must get its answer from a host', () => {
  /** The description answers every copy of a request. */
  const server = (replies) =>
    defineSystem({
      name: 'server',
      hosts: 1,
      messages,
      initial: () => ({}),
      on: { item: ({ message: { n }, from, send }) => send(from, { type: 'ack', n }) },
      clients: {
        sends: ['item'],
        request: ({ id }) => ({ type: 'item', n: id }),
        answers: (message, { n }) => message.n === n,
        machine: { initial: 0, handle: (state, { n }) => ({ state, reply: { type: 'ack', n } }) },
      },
      implementation: {
        create: () => ({
          copies: new Map(),
          receive(from, bytes, world) {
            const { n } = decode(messages, bytes);
            const copy = (this.copies.get(from + n) ?? 0) + 1;
            this.copies.set(from + n, copy);
            if (replies(n, copy)) world.send(from, encode(messages, { type: 'ack', n }));
          },
        }),
        state: () => ({}),
      },
    });
  const check = (replies) => server(replies).check({ seed: 1, runs: 20, strict: false });

  test.each([
    ['that does not repeat a reply', (_, copy) => copy === 1],
    ['that omits the reply to some requests', (n) => n !== 2],
  ])('%s', (_, replies) => {
    expect(() => check(replies)).toThrow(/client[12] gets an answer.*omitted the send of ack/s);
  });

  test('that may omit some copies', () => {
    expect(() => check((_, copy) => copy % 2 === 1)).not.toThrow();
  });
});

describe('`toModel`', () => {
  const compacting = (keptOf) => ({
    durable: ['seen'],
    implementation: {
      toModel: ({ next, count, last }, before) => ({
        next,
        seen: [...before.seen.slice(0, count - last.length), ...last],
      }),
      create: (context, { known = new Set(), last = [] } = {}) =>
        new (class extends Host {
          known = known;
          last = keptOf(last);
          item(from, n, world) {
            if (!known.has(from + n)) this.last = [from + n];
            known.add(from + n);
            this.send(world, from, { type: 'ack', n });
          }
        })(context),
      state: ({ next, known, last }) => ({ next, known, count: known.size, last }),
      durable: ['known', 'last'],
    },
  });
  const violationOf = (parts) => {
    const { description } = systemOf(Host, parts);
    const behaviours = behavioursOf(
      new SystemInstance(compile(description), namesOf(3), {}).hosts(),
    );
    const outcome = behaviours.run({ seed: 1, steps: 200, faults: { ...FAULTS, restart: 0.3 } });
    expect(outcome.violation ?? outcome.checked.B5).toBeTruthy();
    return outcome.violation;
  };

  test('remembers what a host has discarded, also across a crash', () => {
    expect(violationOf(compacting((last) => last))).toBeUndefined();
    expect(violationOf(compacting((last) => last.map(() => 'x')))?.boundary).toBe('B5');
  });

  test('is blamed if it throws', () => {
    const toModel = ({ missing }) => missing.field;
    const { violation } = run(Host, { implementation: { toModel } });
    expect(violation.message).toContain('`toModel`: it throws TypeError');
  });
});

describe('an own wire format', () => {
  const json = {
    encode: (message) => Buffer.from(JSON.stringify(message)),
    decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()),
  };
  const speaking = (change) =>
    class extends Host {
      decode = json.decode;
      send(world, to, message) {
        world.send(to, json.encode(change(message)));
      }
    };
  const Json = speaking((message) => message);

  test('is used by hosts, clients and strangers', () => {
    const clients = {
      request: ({ id }) => ({ type: 'item', n: id }),
      answers: (message, { n }) => message.type === 'ack' && message.n === n,
      machine: { initial: 0, handle: (state, { n }) => ({ state, reply: { type: 'ack', n } }) },
    };
    const parts = { implementation: json, clients, eventually: undefined, strangers: true };
    const { description } = systemOf(Json, { ...parts, invariants: undefined });
    const behaviours = behavioursOf(
      new SystemInstance(compile(description), namesOf(3), {}).hosts(),
    );
    const outcome = behaviours.run({ seed: 1, steps: 300, faults: { ...FAULTS, stranger: 0.2 } });
    expect(outcome).toMatchObject({ violation: undefined, liveness: 'kept' });
    expect(outcome.faults['a stranger sent malformed bytes']).toBeGreaterThan(0);
    const lossy = { ...json, encode: (message) => json.encode({ ...message, n: message.n % 2 }) };
    expect(() => run(Json, { ...parts, implementation: lossy })).toThrow(
      /cannot carry \{type: "item", n: 2}: it decodes to \{type: "item", n: 0}/,
    );
  });

  test('must carry messages of the table', () => {
    const Text = speaking((message) => ({ ...message, n: `${message.n}` }));
    expect(run(Text, { implementation: json }).violation.message).toMatch(
      /^B0.*`decode` returns `item` whose `n` is "1" and not a number/s,
    );
  });

  test('must not look like a frame of the transport', () => {
    class Greets extends Json {
      send(world, to) {
        world.send(to, Buffer.from('Greetings'));
      }
    }
    const implementation = { ...json, decode: () => ({ type: 'ack', n: 1 }) };
    expect(run(Greets, { implementation }).violation.message).toContain('begins with "Greeting"');
  });

  test.each([
    [{ decode: json.decode }, 'add `implementation.encode`'],
    [{ encode: json.encode }, 'needs `decode`'],
    [{ exact: ['akc'] }, 'no message type, timer or action; there are item, ack, tick'],
    [{ exact: { ack: 'never' } }, 'or have true or false under each name'],
    [{ durable: ['seen'] }, 'needs `durable` in the description'],
  ])('is validated, like the other options: %o', (implementation, message) => {
    expect(() => systemOf(Host, { implementation })).toThrow(message);
  });
});
