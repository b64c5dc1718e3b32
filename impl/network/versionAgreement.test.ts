import { expect, test, vi } from 'vitest';
import { VersionAgreement } from './versionAgreement.ts';

function setUp(terms, othersKnow) {
  const others = [{ isReached: true, hello: { knowsRequests: othersKnow } }];
  const versions = vi.fn();
  const service = { terms: () => terms, persist: () => true };
  const agreement = new VersionAgreement({ servers: { others }, announce: { versions } }, service);
  return { agreement, versions };
}

test('the announced version is at least the minimum', () => {
  const { agreement, versions } = setUp({ known: 3, min: 2 }, 3);
  agreement.announce(1);
  expect(versions).toHaveBeenCalledExactlyOnceWith({ known: 3, required: 2 });
});

test.for([
  [2, 0],
  [3, 1],
])('version %i is announced once, and logged only above the minimum', ([version, lines]) => {
  const { agreement, versions } = setUp({ known: 3, min: 2 }, version);
  const print = vi.fn();
  agreement.check(print);
  agreement.check(print);
  expect(versions).toHaveBeenCalledExactlyOnceWith({ known: 3, required: version });
  expect(print).toHaveBeenCalledTimes(lines);
});
