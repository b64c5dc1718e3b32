import { expect, test } from 'vitest';
import {
  CHOSEN,
  requestPacket,
  violationsIn,
  withPackets,
  withReplica,
} from '../../../harness/dev/testing/rsl/rslScenes.ts';
import { MAX_REQUEST_BYTES } from '../../../spec/apps/application.ts';

// Such requests are too long for campaigns.
test('✗ a request is at most 128 MiB long', () => {
  const violationsWithLength = (length) => {
    const longRequest = { client: 'z', seqno: 1, request: 'z'.repeat(length) };
    return violationsIn(
      withPackets(
        withReplica(CHOSEN, 'a', { proposer: { requestQueue: [longRequest] } }),
        requestPacket(longRequest),
      ),
    );
  };
  expect(violationsWithLength(MAX_REQUEST_BYTES)).toEqual([]);
  expect(violationsWithLength(MAX_REQUEST_BYTES + 1)).toEqual([
    'R27: a request is at most 128 MiB long',
  ]);
});
