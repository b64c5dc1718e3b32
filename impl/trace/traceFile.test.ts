import { expect, test } from 'vitest';
import { matchingHeader, whyNotResumable } from './traceFile.ts';
import { COMPACT_TRACE_VERSION, LATEST_TRACE_VERSION, TRACE_FORMAT } from './traceFormat.ts';

const CURRENT = {
  format: TRACE_FORMAT,
  version: LATEST_TRACE_VERSION,
  hosts: [{ name: 'one', endPoint: 'a0' }],
  host: 0,
  parameters: {},
};

test.for([
  [COMPACT_TRACE_VERSION - 1, 'is of an earlier release'],
  [COMPACT_TRACE_VERSION, undefined],
  [LATEST_TRACE_VERSION, undefined],
  [LATEST_TRACE_VERSION + 1, 'is of a later release'],
])('why a trace of version %i cannot be resumed: %s', ([version, reason]) => {
  const header = JSON.stringify({ ...CURRENT, version });
  expect(whyNotResumable({ header, isIncomplete: false }, CURRENT)).toBe(reason);
  expect(matchingHeader(header, CURRENT) !== undefined).toBe(reason === undefined);
});
