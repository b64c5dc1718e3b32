import { expect, test } from 'vitest';
import { LATEST_VERSION } from '../../../spec/apps/storeMessages.ts';
import { decodeRequest, encodeRequest } from '../machine/storeMessages.ts';
import { STORE_MERGER } from './mergedRequests.ts';

test('calls are merged for exactly the versions of the store that support it', () => {
  const each = encodeRequest({ type: 'each', readOnly: true, maxReplyBytes: 0, requests: [] });
  const versions = Array.from({ length: LATEST_VERSION }, (_, index) => index + 1);
  expect(versions.filter((version) => STORE_MERGER.begin(version))).toEqual(
    versions.filter((version) => decodeRequest(each, version)),
  );
});
