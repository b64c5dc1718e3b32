import { describe, expect, test, vi } from 'vitest';
import { behavioursOf } from '../../campaign/behaviour/behaviour.ts';
import { shrink } from '../../campaign/counterexamples/shrink.ts';
import { decode, defineMessages, defineSystem, encode } from '../../index.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { namesOf } from '../../simulator/names.ts';
import { compile } from '../compile/compile.ts';
import { SystemInstance } from './instance.ts';

const messages = defineMessages({ item: { n: 'number' }, ask: {} });
const ITEM = { type: 'item', n: 0 };

const behavioursFor = ({ description }) =>
  behavioursOf(new SystemInstance(compile(description), namesOf(2), {}).hosts());

function run(system, faults = {}, seed = 1) {
  const plan = { seed, steps: 300, faults: { ...NO_FAULTS, latency: 5, ...faults } };
  return behavioursFor(system).run(plan, { schedule: true });
}

describe('a guess is revised', () => {
  /** The second host asks every 90 ms. The first queues that, and has the timer `late`. */
  const relay = ({ initial, ask, late, handle, fire, start = () => {} }) =>
    defineSystem({
      name: 'relay',
      hosts: 2,
      clocks: { drift: 0.01 },
      network: 'in order',
      messages,
      initial({ me, hosts, set }) {
        if (me === hosts[0]) initial(set);
        else set('poll', 90);
        return { n: 0 };
      },
      timers: {
        late,
        poll({ next, set, send }) {
          set('poll', 90);
          send(next, { type: 'ask' });
        },
      },
      on: { ask, item() {} },
      invariants: { 'counts are natural': ({ hosts }) => hosts[0].state.n >= 0 },
      implementation: {
        create: ({ me, hosts, next }) => ({
          n: 0,
          queued: 0,
          start: (world) => (me === hosts[0] ? start(world) : world.set('poll', 90)),
          receive() {
            if (me === hosts[0]) this.queued++;
          },
          act(world) {
            if (this.queued === 0) return undefined;
            for (; this.queued > 0; this.queued--) handle(this, world, next);
            return 'batch';
          },
          timer(name, world) {
            if (name === 'late') return fire(this, world, next);
            world.set('poll', 90);
            world.send(next, encode(messages, { type: 'ask' }));
          },
        }),
        state: ({ n }) => ({ n }),
      },
    });

  const resending = (periodMs) =>
    relay({
      initial: (set) => set('late', 250),
      ask({ state, from, send, update }) {
        send(from, { type: 'item', n: state.n + 1 });
        update({ n: state.n + 1 });
      },
      late({ state, next, set, send, update }) {
        set('late', 250);
        send(next, { type: 'item', n: state.n + 1 });
        update({ n: state.n + 1 });
      },
      start: (world) => world.set('late', periodMs),
      handle: (host, world, to) => world.send(to, encode(messages, { ...ITEM, n: ++host.n })),
      fire(host, world, to) {
        world.set('late', periodMs);
        world.send(to, encode(messages, { ...ITEM, n: ++host.n }));
      },
    });

  test.each([250, 600])('if a batch does what a timer of %d ms does', (periodMs) => {
    const { violation, undecidedAction } = run(resending(periodMs));
    expect(violation ?? undecidedAction).toBeUndefined();
  });

  test('but excuses no early timer', () => {
    expect(run(resending(50)).violation?.boundary).toBe('B1');
  });
});

describe('a batch in an order that the state does not show', () => {
  const mixed = (hash, n) => (hash * 31 + n) % 1_000_003;
  const folding = (size, { names = false, error = 0, rightBatches = 0 } = {}) =>
    defineSystem({
      name: 'fold',
      hosts: 2,
      messages,
      initial({ me, hosts, set }) {
        if (me === hosts[1]) set('make', 10);
        return { hash: 0 };
      },
      timers: {
        make({ state: { hash }, next, set, send, update }) {
          set('make', 10);
          send(next, { type: 'item', n: hash + 1 });
          update({ hash: hash + 1 });
        },
      },
      on: { item: ({ state, message, update }) => update({ hash: mixed(state.hash, message.n) }) },
      invariants: { 'hashes are natural': ({ hosts }) => hosts[0].state.hash >= 0 },
      exploreWhile: ({ hosts }) => hosts[1].state.hash < 2,
      implementation: {
        create: ({ me, hosts, next }) => ({
          hash: 0,
          queue: [],
          batches: 0,
          start: (world) => me === hosts[1] && world.set('make', 10),
          timer(_, world) {
            world.set('make', 10);
            world.send(next, encode(messages, { type: 'item', n: ++this.hash }));
          },
          receive(_from, bytes, _world, id) {
            this.queue.push({ id, n: decode(messages, bytes).n });
          },
          act(world) {
            if (this.queue.length < size) return undefined;
            const batch = this.queue.splice(0).sort((a, b) => ((b.n * 7) % 11) - ((a.n * 7) % 11));
            const isWrong = ++this.batches > rightBatches;
            for (const { id, n } of batch) {
              this.hash = mixed(this.hash, n) + (isWrong ? error : 0);
              if (names) world.took(id);
            }
            return 'batch';
          },
        }),
        state: ({ hash }) => ({ hash }),
      },
    });

  test.each([
    ['is explained if it is small', 6, {}, undefined],
    ['is refused if it is small and wrong', 4, { error: 0.5 }, 'B1'],
    ['is undecided if it is large', 14, {}, 'batch'],
    ['is explained if the host names its steps', 14, { names: true }, undefined],
    ['is refused if the named steps are wrong', 14, { names: true, error: 0.5 }, 'B1'],
  ])('%s', (_, size, options, result) => {
    const { violation, undecidedAction } = run(folding(size, options));
    expect(violation?.boundary ?? undecidedAction).toBe(result);
  });

  test('is not shrunk to a legal batch that a short search cannot explain', () => {
    const system = folding(5, { error: 0.5, rightBatches: 1 });
    const behaviours = behavioursFor(system);
    const { schedule, violation } = run(system);
    const sizes = [];
    const shrunk = shrink(behaviours, schedule, violation, undefined, (size) => sizes.push(size));
    // The first result was such a batch, so shrinking began again.
    expect(sizes.filter((size) => size === schedule.events.length)).toHaveLength(2);
    expect(behaviours.replay(shrunk.schedule).violation?.clause).toBe(violation.clause);
    expect(shrunk.outcome.actions.filter((action) => action === 'batch')).toHaveLength(2);
  });

  test('is shrunk as far with previews, which spare most checked replays', () => {
    const system = folding(3, { error: 0.5 });
    const { schedule, violation } = run(system, { duplication: 0.3 });
    const shrinkIn = (behaviours) => {
      const replay = vi.fn(behaviours.replay);
      const { events } = shrink({ ...behaviours, replay }, schedule, violation).schedule;
      return { size: events.length, replays: replay.mock.calls.length };
    };
    const previewed = shrinkIn(behavioursFor(system));
    const checked = shrinkIn({ ...behavioursFor(system), unchecked: undefined });
    expect(previewed.size).toBe(checked.size);
    expect(previewed.replays).toBeLessThan(checked.replays / 2);
  });

  test('is NOT GREEN if it is undecided, with the remedy', () => {
    expect(() => folding(14).check({ seed: 1, runs: 3 })).toThrow(/gave up.*world\.took\(id\)/s);
  });
});

test.each([
  ['a pause', { restart: 0.1, pause: 0.3 }],
  ['a jump', { restart: 0.1, jump: 0.3 }],
])('%s makes no clock negative', (_, faults) => {
  const readings = [];
  const system = defineSystem({
    name: 'clock',
    hosts: 2,
    messages,
    initial: () => ({ n: 0 }),
    durable: ['n'],
    on: { ask() {} },
    invariants: { 'nothing is counted': ({ hosts }) => hosts[0].state.n === 0 },
    implementation: {
      create: () => ({
        start: (world) => world.set('tick', 20),
        timer: (_name, world) => world.set('tick', 20),
        act: (world) => void readings.push(world.now()),
        receive() {},
      }),
      state: () => ({ n: 0 }),
    },
  });
  for (const seed of [1, 2, 3]) expect(run(system, faults, seed).violation).toBeUndefined();
  expect(Math.min(...readings)).toBe(0);
});
