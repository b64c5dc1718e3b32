/** @module-tag deep */
import { describe, expect, test } from 'vitest';
import { type CorpusBackend, verdictOf } from './backend.ts';
import { BACKGROUND_RACES, NEEDED_COPIES } from './backgroundWork.ts';
import { FALSE_ALARMS } from './falseAlarms.ts';
import { RACES } from './races.ts';
import { HARMLESS_REJECTIONS, REJECTION_RACES } from './rejections.ts';

const RACY = { ...RACES, ...BACKGROUND_RACES, ...REJECTION_RACES };
const CORRECT = { ...FALSE_ALARMS, ...NEEDED_COPIES, ...HARMLESS_REJECTIONS };

// A program that crashes or hangs is refused too, but not by comparison with a serial order.
const REFUSED = /^refused: .*✗[^\n]*\bserial\b/s;
const MAX_OFFERS = 5;

/** Each offer is a line of a report, such as `ignore: ['db.log']`. */
function strictly(backend: CorpusBackend, offers: readonly string[]): CorpusBackend {
  const requests = { ...backend.requests, strict: true };
  for (const offer of offers) {
    const [[option, entries]] = Object.entries(new Function(`return { ${offer} }`)());
    requests[option] = [...(requests[option] ?? []), ...entries];
  }
  return { ...backend, requests };
}

describe.for(Object.entries({ ...RACY, ...CORRECT }))('%s', ([name, backend]) => {
  const { warning, strictNeeds = [] } = backend;

  test('the correct form is green', async () => {
    const verdict = await verdictOf(backend, 'correct');
    expect(verdict).toMatch(/^green: /);
    expect(verdict).not.toMatch(/never succeeded|was never sent|never fired/);
  });

  test('with `strict`, it is green after the lines that the reports offer', async () => {
    const offers = [];
    while (offers.length < MAX_OFFERS) {
      const verdict = await verdictOf(strictly(backend, offers), 'correct');
      if (verdict.startsWith('green: ')) break;
      offers.push(/add to `requests`: (.*)/.exec(verdict)?.[1] ?? expect.fail(verdict));
    }
    expect(offers).toEqual(strictNeeds);
  });

  if (!(name in RACY)) return;

  test(`the racy form ${warning ? 'gets a warning' : 'is refused'}`, async () => {
    expect(await verdictOf(backend, 'racy')).toMatch(warning ?? REFUSED);
  });

  test('with `strict`, it is refused, also with those lines', async () => {
    expect(await verdictOf(strictly(backend, strictNeeds), 'racy')).toMatch(REFUSED);
  });
});
