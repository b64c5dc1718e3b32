import { expect, test } from 'vitest';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import { DEFAULT_LIMITS } from '../network/transportLimits.ts';
import { KEY_INF, KEY_ZERO } from './messages.ts';
import { DEFAULT, type Parameters, tracedParameters } from './parameters.ts';

const MEBIBYTE = 1024 * 1024;

/** Moves keys to a host that acknowledges nothing. Returns the sizes of the packets sent first, and of those resent. */
function moveToSilentHost(parameters: Partial<Parameters>, keys: bigint, value: string) {
  const held = new SteppedShtHost({ maxDelegationKeys: 1, ...parameters });
  for (let key = 0n; key < keys; key++) held.host.table.set(key, value);
  held.request('01', { type: 'shard', range: { low: KEY_ZERO, high: KEY_INF }, recipient: 'b0' });
  const takeSizes = () =>
    held.externalPackets
      .splice(0)
      .filter(({ dst }) => dst === 'b0')
      .map(({ bytes }) => bytes.length);
  while (held.host.nextDeadline() === Number.NEGATIVE_INFINITY) held.step(0, 'deadline');
  const sent = takeSizes();
  for (let round = 0; round < 2; round++) {
    held.now += DEFAULT.resendPeriod;
    expect(held.step(0, 'deadline')).toBe('resend');
  }
  return { sent, resent: takeSizes() };
}

test('resends every delegation in flight, even beyond maxResent', () => {
  const { sent, resent } = moveToSilentHost({ maxDelegationsUnderWay: 5, maxResent: 2 }, 9n, 'v');
  expect(sent).toHaveLength(5);
  expect(resent).toEqual(sent);
});

test('all delegations in flight fit into the outbox', () => {
  const { resent } = moveToSilentHost({ maxDelegationsUnderWay: 100 }, 20n, 'v'.repeat(MEBIBYTE));
  const bytesBeforeLast = resent.slice(0, -1).reduce((sum, bytes) => sum + bytes, 0);
  expect(resent).toHaveLength(8);
  expect(bytesBeforeLast).toBeLessThan(DEFAULT_LIMITS.outboxBytes);
});

test('a trace names resendsAll only if it has an effect', () => {
  expect(tracedParameters(DEFAULT)).not.toHaveProperty('resendsAll');
  expect(tracedParameters({ ...DEFAULT, maxResent: 3 })).toHaveProperty('resendsAll', true);
});
