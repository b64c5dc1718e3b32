import { afterEach, expect, test, vi } from 'vitest';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
} from '../../harness/dev/testing/servers/transports.ts';

let fixture: TransportFixture;
afterEach(() => fixture.close());

test.for(['dials', 'is dialled'])(
  'without TLS, a server outside allow= is refused when it %s',
  async (direction) => {
    fixture = new TransportFixture(await makeIdentities(2, 'ed25519'), false);
    const access = { needsKey: vi.fn(() => true), checkListenAddress() {} };
    const onLimit = vi.fn();
    const guarded = await fixture.start(0, { access, onLimit });
    const outside = await fixture.start(1);
    const [one, two] = fixture.identities.map(({ endPoint }) => endPoint);
    if (direction === 'dials') sendText(outside, one, 'refused');
    else sendText(guarded, two, 'waits');
    await until(() => onLimit.mock.calls.length > 0);
    expect(access.needsKey).toHaveBeenCalledWith('127.0.0.1');
    expect(onLimit.mock.calls[0].join(': ')).toMatch(/^A server is rejected.* 127\.0\.0\.1 /);
    expect([guarded.waiting, outside.waiting]).toEqual([0, 0]);
    access.needsKey.mockReturnValue(false);
    sendText(guarded, two, 'waits');
    expect(textOf(await nextPacket(outside))).toBe('waits');
  },
);
