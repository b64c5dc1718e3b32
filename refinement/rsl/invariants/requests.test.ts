import { expect, test } from 'vitest';
import {
  CHOSEN,
  requestPacket,
  violationsIn,
  withPackets,
  withReplica,
} from '../../../harness/testing/rslScenes.ts';
import { MAX_REQUEST_BYTES } from '../../../spec/apps/application.ts';

// Such requests are too long for campaigns.
test('✗ a request is at most 128 MiB long', () => {
  const waiting = (length) => {
    const long = { client: 'z', seqno: 1, request: 'z'.repeat(length) };
    return violationsIn(
      withPackets(
        withReplica(CHOSEN, 'a', { proposer: { requestQueue: [long] } }),
        requestPacket(long),
      ),
    );
  };
  expect(waiting(MAX_REQUEST_BYTES)).toEqual([]);
  expect(waiting(MAX_REQUEST_BYTES + 1)).toEqual(['R27: a request is at most 128 MiB long']);
});
