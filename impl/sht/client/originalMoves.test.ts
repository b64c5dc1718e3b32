import { describe, expect, test } from 'vitest';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import { StuckError } from '../../client/errors.ts';
import { KEY_INF } from '../messages.ts';
import { OrderRefusedError } from './errors.ts';
import { moveAsOriginal } from './originalMoves.ts';

const reply = { type: 'reply', content: new Uint8Array() };

/** Models original hosts that store the keys 0 to 999. Index 1000 stands for all higher keys. */
class FakeOriginalHosts {
  count = 3;
  commandCount = 0;
  /** The number of gets for which a delegated key stays in transit. */
  delay = 0;
  #timers = new VirtualTimers();
  #owners = Array(1001).fill(0);
  #getsUntilArrival = new Map();

  #within({ low, high }) {
    return this.#owners.flatMap((_, key) => {
      const isInRange = key < 1000 ? low <= key && key < high : high > 1000n;
      return isInRange ? [key] : [];
    });
  }

  ownerOf(key) {
    return this.#owners[Math.min(Number(key), 1000)];
  }

  assign(range, owner) {
    for (const key of this.#within(range)) this.#owners[key] = owner;
  }

  get = async (host, key) => {
    const owner = this.ownerOf(key);
    const getsLeft = this.#getsUntilArrival.get(key) ?? 0;
    this.#getsUntilArrival.set(key, getsLeft - 1);
    if (owner === host && getsLeft <= 0) return reply;
    return { type: 'redirect', owner: `${owner === host ? (host + 1) % 3 : owner}` };
  };

  order = async (host, range, recipient) => {
    this.commandCount++;
    const keys = this.#within(range);
    const isAccepted =
      recipient !== host
      && keys.every((key) => this.#owners[key] === host)
      && keys.filter((key) => key < 1000).length <= 61;
    if (!isAccepted) return undefined;
    this.assign(range, recipient);
    this.#getsUntilArrival.set(range.low, this.delay);
    return undefined;
  };

  numberOf = Number;
  nameOf = (host) => `host ${host}`;
  now = () => this.#timers.now();
  pause = async (ms) => this.#timers.pass(ms);
}

describe('moving keys between hosts in compatible mode', () => {
  const all = { low: 0n, high: KEY_INF };

  test('bisects a range until each part is small enough', async () => {
    const hosts = new FakeOriginalHosts();
    const reported = [];
    const chunks = await moveAsOriginal(
      hosts,
      { range: all, recipient: 2 },
      { progress: (done) => reported.push(done) },
    );
    for (let key = 0n; key <= 1000n; key++) expect(hosts.ownerOf(key)).toBe(2);
    expect(reported).toEqual(Array.from({ length: chunks }, (_, index) => index + 1));
    expect(hosts.commandCount).toBeLessThan(250);
  });

  test('moves only the range, whichever hosts have its parts', async () => {
    const hosts = new FakeOriginalHosts();
    hosts.assign({ low: 300n, high: 450n }, 1);
    hosts.assign({ low: 450n, high: 460n }, 2);
    await moveAsOriginal(hosts, { range: { low: 290n, high: 500n }, recipient: 2 });
    const owners = Array.from({ length: 1001 }, (_, key) => hosts.ownerOf(key));
    expect(owners.indexOf(2)).toBe(290);
    expect(owners.lastIndexOf(2)).toBe(499);
    expect(owners.filter((owner) => owner === 2)).toHaveLength(210);
  });

  test('moves the middle of a range whose ends the recipient already owns', async () => {
    const hosts = new FakeOriginalHosts();
    hosts.assign({ low: 300n, high: 303n }, 1);
    hosts.assign({ low: 700n, high: 900n }, 2);
    await moveAsOriginal(hosts, { range: { low: 0n, high: 1000n }, recipient: 0 });
    for (let key = 0n; key <= 1000n; key++) expect(hosts.ownerOf(key)).toBe(0);
  });

  test('sends no command if the recipient already owns the range', async () => {
    const hosts = new FakeOriginalHosts();
    expect(await moveAsOriginal(hosts, { range: all, recipient: 0 })).toBe(0);
    expect(hosts.commandCount).toBe(0);
  });

  test('waits until a part has arrived, but not for ever', async () => {
    const target = { range: { low: 5n, high: 9n }, recipient: 1 };
    const slow = new FakeOriginalHosts();
    slow.delay = 50;
    expect(await moveAsOriginal(slow, target)).toBe(1);
    const lost = new FakeOriginalHosts();
    lost.delay = Number.POSITIVE_INFINITY;
    await expect(moveAsOriginal(lost, target, { patience: 1000 })).rejects.toThrow(StuckError);
  });

  test('fails if a host rejects the command, explicitly or silently', async () => {
    const target = { range: { low: 5n, high: 9n }, recipient: 1 };
    const rejecting = new FakeOriginalHosts();
    rejecting.order = async () => 'only an administrator may move keys';
    await expect(moveAsOriginal(rejecting, target)).rejects.toThrow(/host 0 .* administrator/);
    const ignoring = new FakeOriginalHosts();
    ignoring.order = async () => undefined;
    await expect(moveAsOriginal(ignoring, target)).rejects.toThrow(OrderRefusedError);
  });

  test('names the host that does not answer', async () => {
    const hosts = new FakeOriginalHosts();
    hosts.get = async () => ({ type: 'silence' });
    const move = moveAsOriginal(hosts, { range: all, recipient: 1 });
    await expect(move).rejects.toThrow(/host 0 did not report the owner of key 0/);
  });
});
