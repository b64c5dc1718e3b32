import { expect, test } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import { decode, defineMessages, defineSystem, encode } from '../index.ts';

/**
 * Clients write and read one value, and the first host sends each change to the others. The messages have fields of all
 * kinds. For an absent value, the description uses `undefined` and the implementation omits the field.
 */
const messages = defineMessages({
  request: { id: 'number', value: { optional: 'string' } },
  answer: { id: 'number', value: { optional: 'string' } },
  copy: {
    changes: { list: { client: 'string', value: { optional: 'string' } }, max: 3 },
    served: { set: 'string' },
    latest: { map: ['string', { id: 'number', value: { optional: 'string' } }] },
    key: 'bytes',
  },
});
const KEY = Uint8Array.of(1, 2);

class RegisterHost {
  value;
  changes = [];
  latest = new Map();

  constructor(context) {
    this.context = context;
  }

  receive(from, bytes, world) {
    const message = decode(messages, bytes);
    if (message.type === 'copy') {
      this.changes = message.changes;
      this.latest = message.latest;
      return;
    }
    const { hosts, others, me } = this.context;
    if (message.type !== 'request' || me !== hosts[0]) return;
    const { id, value } = message;
    const previous = this.latest.get(from);
    if (previous?.id > id) return;
    if (previous?.id !== id) {
      if (value !== undefined) this.value = value;
      const { value: current } = this;
      const valueField = current === undefined ? {} : { value: current };
      this.changes = [...this.changes, { client: from, ...valueField }].slice(-3);
      // Deliberately ordered differently from the description.
      this.latest = new Map([
        [from, { id, ...valueField }],
        ...[...this.latest].filter(([client]) => client !== from),
      ]);
      const served = new Set([...this.latest.keys()].reverse());
      const copy = encode(messages, {
        type: 'copy',
        changes: this.changes,
        served,
        latest: this.latest,
        key: KEY,
      });
      for (const other of others) world.send(other, copy);
    }
    world.send(from, encode(messages, { type: 'answer', ...this.latest.get(from) }));
  }

  act() {
    return undefined;
  }
}

const withoutUndefined = (record) =>
  Object.fromEntries(Object.entries(record).filter(([, value]) => value !== undefined));

const register = (overrides = {}) =>
  defineSystem({
    name: 'register with copies',
    hosts: 2,
    messages,
    initial: () => ({ value: undefined, changes: [], latest: new Map() }),
    on: {
      request({
        state,
        message: { id, value = state.value },
        from,
        me,
        hosts,
        others,
        send,
        update,
      }) {
        if (me !== hosts[0]) return;
        const previous = state.latest.get(from);
        if (previous?.id > id) return;
        if (previous?.id === id) {
          send(from, { type: 'answer', ...previous });
          return;
        }
        const overrides = [...state.changes, { client: from, value }].slice(-3);
        const latest = new Map([...state.latest, [from, { id, value }]]);
        send(others, {
          type: 'copy',
          changes: overrides,
          served: new Set(latest.keys()),
          latest,
          key: KEY,
        });
        send(from, { type: 'answer', id, value });
        update({
          value,
          changes: overrides.map(withoutUndefined),
          latest: new Map(
            [...latest].map(([client, answer]) => [client, withoutUndefined(answer)]),
          ),
        });
      },
      copy({ message: { changes, latest }, update }) {
        update({ changes, latest });
      },
    },
    clients: {
      sends: ['request'],
      request: ({ id, choose }) => ({ type: 'request', id, value: choose([undefined, 'x', 'y']) }),
      answers: (message, request) => message.type === 'answer' && message.id === request.id,
      machine: {
        initial: undefined,
        handle: (state, { id, value = state }) => ({
          state: value,
          reply: { type: 'answer', id, value },
        }),
      },
    },
    implementation: {
      create: (context) => new RegisterHost(context),
      decode(bytes) {
        const message = decode(messages, bytes);
        return message?.type === 'request' ? { value: undefined, ...message } : message;
      },
      state: ({ value, changes, latest }) => ({ value, changes, latest }),
    },
    ...overrides,
  });

test('messages with fields of all kinds are the same at each boundary', () => {
  for (const campaign of register().campaigns) {
    const { tally, failure } = runBatch(campaign, { options: {}, seed: 1, runs: 8 });
    expect(failure).toBeUndefined();
    expect(tally.actions.copy).toBeGreaterThan(40);
  }
});

test('strangers forge messages with fields of all kinds', () => {
  const [implCampaign] = register({
    strangers: true,
    clients: undefined,
    invariants: {},
  }).campaigns;
  const { tally, failure } = runBatch(implCampaign, { options: {}, seed: 1, runs: 8 });
  expect(failure).toBeUndefined();
  expect(tally.actions.copy).toBeGreaterThan(10);
});
