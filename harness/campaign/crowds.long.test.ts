import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../impl/framework/messageBytes.ts';
import { byTier } from '../dev/testing/tiers.ts';
import { defineMessages, defineSystem } from '../models/defineSystem.ts';
import { campaignAt, type System } from '../models/system.ts';
import { runBatch } from './batch.ts';
import { parseFailure } from './behaviour/failure.ts';
import { explainFailure } from './counterexamples/explainFailure.ts';
import { notesIn } from './coverage/gaps.ts';
import { formatCrowds } from './crowds.ts';

const messages = defineMessages({
  write: { id: 'number' },
  written: { id: 'number', index: 'number' },
});

interface Variant {
  /** The implementation drops a write while this many wait. */
  readonly window?: number;
  /** Whether it takes a dropped write for a pending one. */
  readonly remembersDropped?: boolean;
  /** It throws if more writes wait. */
  readonly slots?: number;
  /** An invariant on the number of writes that wait. */
  readonly maxWaiting?: number;
  /** The description and the implementation serve only this many clients. */
  readonly sessions?: number;
  readonly impossible?: readonly string[];
}

type Write = { readonly id: number; readonly index: number };

/** A server that commits the waiting writes together. */
function groupCommit(variant: Variant) {
  const { window = 1e9, slots = 1e9, maxWaiting = 1e9, sessions = 1e9, impossible = [] } = variant;
  const isServed = (client: string): boolean => Number(client.replace('client', '')) <= sessions;
  return defineSystem({
    name: 'group commit',
    hosts: 1,
    messages,
    initial: () => ({
      length: 0,
      waiting: [] as readonly (readonly [string, number])[],
      latest: new Map<string, Write>(),
    }),
    timers: {
      commit({ state, send, update }) {
        const latest = new Map(state.latest);
        let index = state.length;
        for (const [client, id] of state.waiting) {
          latest.set(client, { id, index: ++index });
          send(client, { type: 'written', id, index });
        }
        update({ length: index, waiting: [], latest });
      },
    },
    on: {
      write({ state, message: { id }, from, send, set, update }) {
        const last = state.latest.get(from);
        if (last?.id === id) send(from, { type: 'written', ...last });
        if (id <= (last?.id ?? 0) || !isServed(from)) return;
        if (state.waiting.some(([client]) => client === from)) return;
        if (state.waiting.length === 0) set('commit', 100);
        update({ waiting: [...state.waiting, [from, id]] });
      },
    },
    invariants: { 'few wait': ({ hosts }) => hosts[0].state.waiting.length <= maxWaiting },
    impossible: () => impossible,
    clients: {
      count: 3,
      sends: ['write'],
      request: ({ id }) => ({ type: 'write', id }),
      answers: (message, { id }) => message.id === id,
      machine: {
        initial: 0,
        handle: (length, { id }) => ({
          state: length + 1,
          reply: { type: 'written', id, index: length + 1 },
        }),
      },
    },
    implementation: {
      create: () => ({
        length: 0,
        waiting: [] as (readonly [string, number])[],
        latest: new Map<string, Write>(),
        pending: new Set<string>(),
        timer(_, world) {
          for (const [client, id] of this.waiting.splice(0)) {
            const index = ++this.length;
            this.latest.set(client, { id, index });
            this.pending.delete(client);
            world.send(client, encode(messages, { type: 'written', id, index }));
          }
        },
        receive(from, bytes, world) {
          const id = decode(messages, bytes)?.id ?? 0;
          const last = this.latest.get(from);
          if (last?.id === id) world.send(from, encode(messages, { type: 'written', ...last }));
          if (id <= (last?.id ?? 0) || !isServed(from) || this.pending.has(from)) return;
          if (variant.remembersDropped) this.pending.add(from);
          if (this.waiting.length >= window) return;
          if (this.waiting.length >= slots) throw new RangeError('no free slot');
          if (this.waiting.length === 0) world.set('commit', 100);
          this.pending.add(from);
          this.waiting.push([from, id]);
        },
      }),
      state: ({ length, waiting, latest }) => ({ length, waiting, latest }),
    },
  });
}

/** Shrinking a crowd takes long. */
const shrinkSignal = { aborted: true };

function run(system: System) {
  const service = campaignAt(system, 'impl');
  const { tally, failure } = runBatch(service, { options: {}, seed: 1, runs: 100, shrinkSignal });
  const saved = failure && parseFailure('file', JSON.parse(JSON.stringify(failure)));
  return {
    tally,
    notes: notesIn(tally.exercised),
    text: saved && explainFailure(service, saved).text,
  };
}

describe('an implementation with a window', () => {
  const windows = byTier({ gate: [16], deep: [64] });

  it.each(windows)(
    'is refused if it loses a write when %i wait',
    { tags: ['scaled'] },
    (window) => {
      const { text } = run(groupCommit({ window, remembersDropped: true }));
      expect(text).toContain('clients get answers');
      expect(text).toContain("list 'many clients' under `impossible`");
    },
  );

  it('is refused if it throws when that is full', () => {
    expect(run(groupCommit({ slots: 16 })).text).toContain('no free slot');
  });

  it('passes if it only sheds load, and the verdict counts what stayed undecided', () => {
    const { tally, text, notes } = run(groupCommit({ window: 16 }));
    expect({ text, notes, unclear: tally.unclear }).toEqual({ notes: [], unclear: 0 });
    expect(formatCrowds(tally)).toEqual([
      '1 further behaviour had dozens of clients; undecided: linearizability in 1.',
    ]);
  });
});

describe('a bound on the clients', () => {
  it.each<[string, Variant]>([
    ['an invariant', { maxWaiting: 4 }],
    ['an invariant on which the implementation relies', { maxWaiting: 4, slots: 4 }],
    ['a table of sessions', { sessions: 4 }],
  ])('is only noted if the description has %s', { tags: ['deep'] }, (_, variant) => {
    const { text, notes } = run(groupCommit(variant));
    expect(text).toBeUndefined();
    expect(notes).toEqual([expect.stringContaining('the description itself fails')]);
  });

  it('can be stated in `impossible`', () => {
    const { text, notes, tally } = run(groupCommit({ slots: 4, impossible: ['many clients'] }));
    expect({ text, notes, crowds: tally.crowds }).toEqual({ notes: [] });
  });
});
