import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../../impl/framework/messageBytes.ts';
import { showCount } from '../../../impl/support/counts.ts';
import type { MessageOf } from '../../../spec/framework/support/messages.ts';
import { runBatch } from '../../campaign/batch.ts';
import { parseFailure } from '../../campaign/behaviour/failure.ts';
import { explainFailure } from '../../campaign/counterexamples/explainFailure.ts';
import { notesIn } from '../../campaign/coverage/gaps.ts';
import { formatLargest } from '../../campaign/largeNumbers.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import { defineMessages, defineSystem } from '../defineSystem.ts';
import { campaignAt, type System } from '../system.ts';

const messages = defineMessages({ term: { term: 'number' } });

interface Variant {
  /** The term that follows, in the description and the implementation. */
  next?(term: number): number;
  /** What the implementation keeps of a new term. */
  store?(term: number, before: number): number;
  /** An invariant. */
  readonly max?: number;
  /** Whether hosts keep a character for each term. */
  readonly hasHistory?: boolean;
  /** Whether only the first host counts. */
  readonly hasOwner?: boolean;
}

/** Hosts increment a term, and adopt larger ones. */
function terms({
  next = (term) => term + 1,
  store = (term) => term,
  max = Number.POSITIVE_INFINITY,
  hasHistory = false,
  hasOwner = false,
}: Variant) {
  const stateIn = (term: number) => ({ term, history: hasHistory ? '.'.repeat(term) : '' });
  return defineSystem({
    name: 'terms',
    hosts: 2,
    messages,
    initial: ({ me, hosts, set }) => {
      if (!hasOwner || me === hosts[0]) set('timeout', 50);
      return stateIn(0);
    },
    timers: {
      timeout({ state, others, set, send, update }) {
        set('timeout', 50);
        update(stateIn(next(state.term)));
        send(others, { type: 'term', term: next(state.term) });
      },
    },
    on: {
      term: ({ state, message, update }) => update(stateIn(Math.max(state.term, message.term))),
    },
    invariants: {
      'terms are bounded': ({ hosts }) => hosts.every(({ state }) => state.term <= max),
    },
    implementation: {
      create: ({ me, hosts, next: peer }) => ({
        term: 0,
        start(world) {
          if (!hasOwner || me === hosts[0]) world.set('timeout', 50);
        },
        timer(_, world) {
          world.set('timeout', 50);
          this.term = store(next(this.term), this.term);
          world.send(peer, encode(messages, { type: 'term', term: this.term }));
        },
        receive(_, bytes) {
          const term = decode(messages, bytes)?.term ?? 0;
          if (term > this.term) this.term = store(term, this.term);
        },
      }),
      state: ({ term }) => stateIn(term),
    },
  });
}

const calls = defineMessages({ call: { id: 'number' }, done: { id: 'number' } });

type Call = MessageOf<typeof calls>;

/** A server that answers requests. With `isStrict`, it relies on ids that count from 1. */
const server = (store: (id: number) => number, isStrict = false, wire = {}) =>
  defineSystem({
    name: 'server',
    hosts: 1,
    messages: calls,
    initial: () => ({ largest: 0, count: 0 }),
    on: {
      call({ state, message: { id }, from, send, update }) {
        if (id > state.largest) update({ largest: id, count: state.count + 1 });
        send(from, { type: 'done', id });
      },
    },
    invariants: {
      'no id is skipped': ({ hosts: [{ state }] }) => !isStrict || state.count === state.largest,
    },
    clients: {
      request: ({ id }) => ({ type: 'call', id }),
      answers: (message, { id }) => message.id === id,
      machine: { initial: 0, handle: (state, { id }) => ({ state, reply: { type: 'done', id } }) },
    },
    implementation: {
      create: () => ({
        largest: 0,
        count: 0,
        receive(from, bytes, world) {
          const id = decode(calls, bytes)?.id ?? 0;
          if (id > this.largest) Object.assign(this, { largest: store(id), count: this.count + 1 });
          world.send(from, encode(calls, { type: 'done', id }));
        },
      }),
      state: ({ largest, count }) => ({ largest, count }),
      ...wire,
    },
  });

const writes = defineMessages({ append: { index: 'number' }, ack: { index: 'number' } });

interface Replication {
  /** What the backup's acknowledgement carries, and what it stores as its index. */
  send?(index: number): number;
  store?(index: number): number;
  /** The description stops here. */
  readonly max?: number;
}

/** The backup accepts only the next index, so no leap can raise it. */
function replication({
  send = (index) => index,
  store = (index) => index,
  max = 1e9,
}: Replication) {
  const append = (index: number) => ({ type: 'append', index }) as const;
  return defineSystem({
    name: 'replication',
    hosts: 2,
    messages: writes,
    initial: ({ me, hosts, set }) => {
      if (me === hosts[0]) set('resend', 500);
      return { length: 0, latest: 0 };
    },
    timers: {
      resend({ state, next, set, send }) {
        set('resend', 500);
        send(next, append(state.length + 1));
      },
    },
    on: {
      append({ state, message: { index }, from, send, update }) {
        if (index > state.length + 1 || index > max) return;
        if (index > state.length) update({ length: index, latest: index });
        send(from, { type: 'ack', index });
      },
      ack({ state, message: { index }, from, send, update }) {
        if (index !== state.length + 1) return;
        update({ length: index });
        send(from, append(index + 1));
      },
    },
    invariants: {
      'no length is negative': ({ hosts }) => hosts.every(({ state }) => state.length >= 0),
    },
    implementation: {
      create: ({ me, hosts, next }) => ({
        length: 0,
        latest: 0,
        start(world) {
          if (me === hosts[0]) world.set('resend', 500);
        },
        timer(_, world) {
          world.set('resend', 500);
          world.send(next, encode(writes, append(this.length + 1)));
        },
        receive(from, bytes, world) {
          const { type, index = 0 } = decode(writes, bytes) ?? {};
          if (type === 'ack') {
            if (index === this.length + 1)
              world.send(from, encode(writes, append(++this.length + 1)));
          } else if (index <= Math.min(this.length + 1, max)) {
            if (index > this.length) Object.assign(this, { length: index, latest: store(index) });
            world.send(from, encode(writes, { type: 'ack', index: send(index) }));
          }
        },
      }),
      state: ({ length, latest }) => ({ length, latest }),
    },
  });
}

/** Runs only the long behaviours and leaps of a campaign's first batch. */
function runLong(system: System, shrinks = true) {
  const { searchDeep: _, ...service } = campaignAt(system, 'impl');
  const request = { options: {}, seed: 1, runs: 0, deepSearch: 0 };
  const { tally, failure } = runBatch(service, { ...request, shrinkSignal: { aborted: !shrinks } });
  const saved = failure && parseFailure('file', JSON.parse(JSON.stringify(failure)));
  return { tally, failure, text: saved && explainFailure(service, saved).text };
}

describe('an implementation that overflows', () => {
  it('is refused at 2^8 without a leap', { tags: ['deep'] }, () => {
    const { text } = runLong(terms({ store: (term) => term & 0xff }));
    expect(text).toMatch(/expected {2}25[56]\n {4}actual {4}0/);
    expect(text).not.toContain('raised');
  });

  it.each([
    ['65,536', (term: number) => term & 0xffff],
    ['32,768', (term: number) => Buffer.alloc(2).writeInt16BE(term) && term],
    ['2,147,483,648', (term: number) => term | 0],
    ['4,294,967,296', (term: number) => term >>> 0],
  ])('is refused at %s, in a few events', (limit, store) => {
    const { failure, text } = runLong(terms({ store }));
    expect(text).toContain('`term.term` raised to');
    expect(text).toContain(`The description allows ${limit}`);
    expect(failure?.length).toBeLessThan(10);
  });

  const guard = (term: number): number => {
    if (term > 0xffff) throw new RangeError('term too large');
    return term;
  };

  it.each<[string, Variant]>([
    ['throws its own error', { store: guard }],
    ['throws for a counter that it copies', { store: guard, hasOwner: true }],
    ['saturates', { store: (term) => Math.min(term, 0xffff) }],
  ])('is refused if it %s', { tags: ['deep'] }, (_, variant) => {
    expect(runLong(terms(variant)).text).toContain('The description allows 65,536');
  });

  it('is refused if a host only copies the counter', () => {
    const { failure, text } = runLong(terms({ store: (term) => term & 0xffff, hasOwner: true }));
    expect(text).toContain('The description allows 65,536');
    expect(failure?.length).toBeLessThan(4);
  });

  it("is refused for a client's id in 16 bits", () => {
    expect(runLong(server((id) => id & 0xffff)).text).toContain('`call.id` raised to 65,53');
  });

  it('is refused if its wire format has no room for an id', () => {
    const wire = {
      encode: (message: Call) => encode(calls, { ...message, id: message.id & 0xffff }),
      decode: (bytes: Uint8Array) => decode(calls, bytes),
    };
    const { failure, text } = runLong(server((id) => id, false, wire));
    expect(failure?.refusal.boundary).toBe('B0');
    expect(text).toContain('cannot carry {type: "call", id: 65536}');
  });

  it('is refused by check()', { tags: ['deep'] }, () => {
    const system = terms({ store: (term) => term & 0xffff });
    expect(() => system.check({ seed: 1 })).toThrow(/the implementation overflows.*runs: 300/s);
  });
});

describe('a counter that advances only with real work', () => {
  it.each<[string, Replication, RegExp]>([
    ['sent in 12 bits', { send: (index) => index & 0xfff }, /4096/],
    ['stored modulo 10,000', { store: (index) => index % 10_000 }, /expected {2}(?:9999|10000)/],
  ])('is refused if it is %s', { tags: ['deep'] }, (_, variant, expected) => {
    expect(runLong(replication(variant), false).text).toMatch(expected);
  });

  it('passes 10,000', () => {
    const { tally, text } = runLong(replication({}));
    expect(text).toBeUndefined();
    expect(tally.largest?.['index']).toBeGreaterThan(10_000);
  });

  it('may stop where its description does', () => {
    const { tally, text } = runLong(replication({ max: 3_000, send: (index) => index & 0xfff }));
    expect(text).toBeUndefined();
    expect(tally.largest?.['index']).toBe(3_001);
  });
});

describe('a primary that keeps entries until both backups have them', () => {
  const keeping = (maxKept: number, staysDown: object | number) => {
    const append = (index: number) => ({ type: 'append', index }) as const;
    return defineSystem({
      name: 'keeping',
      hosts: 3,
      messages: writes,
      faults: { staysDown },
      initial: ({ me, set }) => {
        if (me === 'a') set('resend', 100);
        return { length: 0 };
      },
      timers: {
        resend({ state, others, set, send }) {
          set('resend', 100);
          send(others, append(state.length + 1));
        },
      },
      on: {
        append: ({ message: { index }, from, send }) => send(from, { type: 'ack', index }),
        ack({ state, message: { index }, others, send, update }) {
          if (index !== state.length + 1) return;
          update({ length: index });
          send(others, append(index + 1));
        },
      },
      invariants: {
        'no length is negative': ({ hosts }) => hosts.every(({ state }) => state.length >= 0),
      },
      eventually: {
        'the log grows': (now, then) => now.hosts[0].state.length > then.hosts[0].state.length,
      },
      implementation: {
        create: ({ me, others }) => ({
          length: 0,
          acknowledged: { b: 0, c: 0 },
          start(world) {
            if (me === 'a') world.set('resend', 100);
          },
          timer(_, world) {
            world.set('resend', 100);
            for (const to of others) world.send(to, encode(writes, append(this.length + 1)));
          },
          receive(from, bytes, world) {
            const { type, index = 0 } = decode(writes, bytes) ?? {};
            if (type === 'append') world.send(from, encode(writes, { type: 'ack', index }));
            if (type !== 'ack') return;
            this.acknowledged[from] = Math.max(this.acknowledged[from], index);
            const kept = this.length - Math.min(...Object.values(this.acknowledged));
            if (index !== this.length + 1 || kept >= maxKept) return;
            this.length = index;
            for (const to of others) world.send(to, encode(writes, append(index + 1)));
          },
        }),
        state: ({ length }) => ({ length }),
      },
    });
  };
  const oneBackup = (down) => down.length === 1 && down[0].name !== 'a';

  it('is refused if it stalls at 1,024 of them while one is dead', () => {
    const { failure, text } = runLong(keeping(1_024, oneBackup), false);
    expect(failure?.plan.counting).toMatchObject({ hasDeaths: true });
    expect(text).toMatch(/the log grows.*length: 1024.*stays down/s);
  });

  it('passes if it needs all hosts', () => {
    expect(runLong(keeping(1_024, 0), false).text).toBeUndefined();
  });

  it('passes without a limit', () => {
    expect(runLong(keeping(Number.POSITIVE_INFINITY, oneBackup), false).text).toBeUndefined();
  });
});

describe('a mismatch after a leap', () => {
  const moduli = byTier({ gate: [4_096, 10_000], deep: [5_000, 300_000, 2 ** 20] });

  it.each(moduli)('is a violation modulo %i', { tags: ['scaled'] }, (modulus) => {
    for (const hasOwner of [false, true]) {
      const { text } = runLong(terms({ store: (term) => term % modulus, hasOwner }), false);
      expect(text).toContain(`The description allows ${showCount(modulus)}`);
    }
  });

  it('is no violation if an invariant states the modulus as a bound', { tags: ['deep'] }, () => {
    const variant = { store: (term: number) => term % 100_000, max: 99_999 };
    expect(runLong(terms(variant)).text).toBeUndefined();
  });

  it('is otherwise noted in the verdict', { tags: ['deep'] }, () => {
    const { tally, text } = runLong(terms({ store: (term) => Math.min(term, 123_456) }));
    expect(text).toBeUndefined();
    expect(notesIn(tally.exercised)[0]).toMatch(/^with `term.term` raised to 999,99\d, the impl/);
  });
});

describe('a correct implementation', () => {
  it('is brought beyond 2^32, and the verdict says so', () => {
    const { tally, text } = runLong(terms({}));
    expect(text).toBeUndefined();
    expect(formatLargest(tally)).toEqual([
      "The implementation's largest counters: `term` 4,294,967,297.",
    ]);
  });

  const requireGap = (max: number) => (term: number, before: number) => {
    if (term > before + max) throw new RangeError(`${term} is out of range`);
    return term;
  };
  const requireGapIn16Bits = (term: number, before: number): number =>
    Buffer.alloc(2).writeUInt16BE(term - before) && term;
  const in16Bits = (term: number): number => term & 0xffff;

  it.each<[string, Variant]>([
    [
      'wraps as its description does',
      { next: (n) => (n === 77 ? 0 : n + 1), store: (n) => n & 0xff },
    ],
    ['stops at a round number', { next: (n) => (n === 10_000 ? n : n + 1), store: in16Bits }],
    ['has an invariant', { next: (n) => (n === 7_777 ? n : n + 1), store: in16Bits, max: 7_777 }],
    ['relies on small gaps', { store: requireGap(5_000) }],
    ['relies on gaps that only the leap to 2^15 exceeds', { store: requireGap(20_000) }],
    ['grows with the counter', { hasHistory: true }],
  ])('is not refused if it %s', { tags: ['deep'] }, (_, variant) => {
    for (const hasOwner of [false, true]) {
      const { tally, text } = runLong(terms({ ...variant, hasOwner }));
      expect(text).toBeUndefined();
      expect(tally.largest?.['term'] ?? 0).toBeLessThan(2 ** 16);
    }
  });

  it('is not refused if it keeps a bounded counter in 16 bits', () => {
    const next = (term: number): number => Math.min(term + 1, 2_000);
    expect(runLong(terms({ next, store: in16Bits })).text).toBeUndefined();
  });

  it('is not refused if an invariant states the width of its counter', () => {
    const store = in16Bits;
    for (const hasOwner of [false, true])
      expect(runLong(terms({ store, max: 0xffff, hasOwner })).text).toBeUndefined();
    expect(runLong(terms({ store, max: 100_000 })).text).toContain('allows 65,536');
  });

  it('is not refused if a leap skips its bound', { tags: ['deep'] }, () => {
    const next = (term: number): number => (term === 54_321 ? 0 : term + 1);
    for (const hasOwner of [false, true])
      expect(runLong(terms({ next, store: in16Bits, hasOwner })).text).toBeUndefined();
  });

  it('is raised no further if its hidden memory grows with the counter', () => {
    const slots: number[] = [];
    const store = (term: number): number => {
      while (slots.length <= Math.min(term, 2e6)) slots.push(0);
      return term;
    };
    const { tally, text } = runLong(terms({ store }));
    expect(text).toBeUndefined();
    expect(tally.largest).toEqual({ term: 1_000_001 });
  });

  it('receives request ids only up to a little above 2^16', () => {
    const { tally, text } = runLong(server((id) => id >>> 0));
    expect(text).toBeUndefined();
    expect(tally.largest).toEqual({ id: 2 ** 16 + 1 });
  });

  it('is not refused if it keeps a gap in 16 bits', () => {
    expect(runLong(terms({ store: requireGapIn16Bits })).text).toBeUndefined();
  });

  it('is not refused if its description relies on ids that count from 1', () => {
    const { tally, text } = runLong(server((id) => id, true));
    expect(text).toBeUndefined();
    expect(tally.largest?.['id']).toBeGreaterThan(2 ** 8);
  });
});
