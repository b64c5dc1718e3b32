import { fc, test } from '@fast-check/vitest';
import { expect } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import { CLIENT_COST } from '../../spec/sht/parameters.ts';

const VALUE = 'abc';
const CLIENT_BYTES = CLIENT_COST.client + CLIENT_COST.answer + VALUE.length;
const TWO_CLIENTS = { maxPeers: 100, maxClientBytes: 2 * CLIENT_BYTES };
const SET = { type: 'set', key: 1n, value: VALUE } as const;

/** A durable host with one unacknowledged answer for each client. */
function hostWith(clients: number, changes = {}) {
  const storage = new MemoryStorage();
  const held = new SteppedShtHost({ ...TWO_CLIENTS, ...changes }, { storage });
  for (let client = 0; client < clients; client++) held.request(`0${client}`, SET);
  return { held, storage };
}

test('clients count with their answers, until these are acknowledged', () => {
  const { held } = hostWith(2);
  expect(held.restart().status.gauges().clientBytes).toBe(2 * CLIENT_BYTES);
  expect(held.host.nextDeadline()).toBe(Infinity);
  held.deliver('00', { type: 'ack', seqno: 1 });
  expect(held.host.status.gauges().clientBytes).toBe(CLIENT_BYTES + CLIENT_COST.client);
});

test('beyond the budget they are forgotten durably, and no request is executed again', () => {
  const { held, storage } = hostWith(3);
  storage.isQuiet = false;
  expect(held.host.nextDeadline()).toBe(Infinity);
  storage.isQuiet = true;
  expect(held.host.nextDeadline()).toBe(-Infinity);
  expect(held.step(0, 'deadline')).toBe('forgetClients');
  expect(held.restart().status.gauges()).toMatchObject({ clientBytes: 0, keys: 1 });
  const copy = { type: 'single', seqno: 1, dst: 'a0', content: SET } as const;
  expect(held.deliver('00', copy)).toBe('sendBeginAfter');
});

test('a compatible host forgets no client', () => {
  expect(hostWith(3, { compatible: true }).held.host.nextDeadline()).toBe(Infinity);
});

test('no client is forgotten before the folder has the format for it', () => {
  const { held, storage } = hostWith(3);
  Object.assign(storage, { requireFormat: () => false });
  expect(held.step(0, 'deadline')).toBe('idle');
  expect(held.host.nextDeadline()).toBe(Infinity);
  expect(held.restart().peers.size).toBe(3);
});

const REQUEST = fc.record({
  client: fc.constantFrom('00', '01', '02'),
  value: fc.constantFrom('', 'a', 'bcde'),
  acknowledges: fc.boolean(),
});

test.prop([fc.array(REQUEST, { size: 'medium' })])(
  'a log that exceeds the budget is replayed exactly, and no placeholder is sent',
  (requests) => {
    const limits = { maxUnackedBytes: 5, maxClientBytes: CLIENT_COST.answer };
    const { held: writer, storage } = hostWith(9, limits);
    for (const [index, { client, value, acknowledges }] of requests.entries()) {
      writer.request(client, { type: 'set', key: BigInt(index), value });
      const seqno = writer.host.peerOf(client).acked + 1;
      if (acknowledges) writer.deliver(client, { type: 'ack', seqno });
    }
    const { held: reader } = hostWith(0, limits);
    const { host } = reader;
    host.limitRecovery();
    storage.recover(host);
    expect([...host.table]).toEqual([...writer.host.table]);
    expect(host.status.gauges()).toEqual(writer.host.status.gauges());
    expect(host.answers.placeholders).toBeGreaterThanOrEqual(6);
    const copy = { type: 'single', seqno: 1, dst: 'a0', content: SET } as const;
    expect(reader.deliver('08', copy)).toBe('forgetClients');
    expect(host.answers.placeholders).toBe(0);
  },
);
