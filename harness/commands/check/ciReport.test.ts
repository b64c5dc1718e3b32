import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { emptyTally } from '../../campaign/batch.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { CampaignRequest, CampaignResult } from '../../campaign/campaign.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { annotationOf, writeJunitFile } from './ciReport.ts';

const REQUEST: CampaignRequest = {
  service: 'ring, 100%',
  level: 'protocol',
  options: {},
  seed: 1,
  runs: 10,
  seconds: undefined,
  jobs: 1,
  requireCoverage: false,
};

const RESULT: CampaignResult = {
  tally: {
    ...emptyTally(),
    behaviours: 10,
    specSteps: 5,
    kept: 10,
    sometimes: { 'the token is lost': 3, 'two hosts wait': 0 },
  },
  failure: undefined,
  never: [],
  seconds: 1.5,
  jobs: 1,
};

const failure: CampaignFailure = {
  version: 1,
  service: REQUEST.service,
  level: 'protocol',
  config: {},
  plan: { seed: 1, steps: 1, faults: NO_FAULTS },
  refusal: {
    boundary: 'B3',
    clause: 'the token stays',
    message: 'B3: violation at step 5, a pass\n  100% of <it>',
  },
  length: 1,
};
const COUNTEREXAMPLE = {
  text: 'step 1 & the "end"\u0007',
  violation: failure.refusal,
  place: 'ring.ts:7',
};

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ci-'));
  writeFileSync(join(folder, 'ring.ts'), '');
  vi.stubEnv('GITHUB_WORKSPACE', folder);
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

describe('an annotation', () => {
  test('has the violation and its location on one line', () => {
    const request = { ...REQUEST, module: join(folder, 'test', 'ring.ts') };
    expect(annotationOf(request, { ...RESULT, failure }, COUNTEREXAMPLE)).toBe(
      '::error file=ring.ts,line=7,title=campaign ring%2C 100%25::REFUSED at B3 '
        + '(protocol refines specification): step 5 violates "the token stays"%0AB3: violation at step 5, a pass%0A  100%25 of <it>',
    );
  });

  test('omits a location outside the repository', () => {
    const counterexample = { ...COUNTEREXAMPLE, place: 'protocol/elsewhere.ts:7' };
    expect(annotationOf(REQUEST, { ...RESULT, failure }, counterexample)).toMatch(
      /^::error title=/,
    );
  });

  test('is a notice for a green campaign, and a warning or an error for a missed goal', () => {
    const missed = { ...RESULT, never: ['two hosts wait'] };
    expect(annotationOf(REQUEST, RESULT)).toMatch(/^::notice .*::GREEN: every step was allowed/);
    expect(annotationOf(REQUEST, missed)).toMatch(/^::warning .*%0A {2}two hosts wait%0A/);
    const strict = { ...REQUEST, requireCoverage: true };
    expect(annotationOf(strict, missed)).toMatch(/^::error .*::NOT GREEN/);
  });
});

describe('a JUnit file', () => {
  const write = (...[request, result, counterexample]: Parameters<typeof annotationOf>): string => {
    const path = join(folder, 'junit.xml');
    writeJunitFile(path, request, result, counterexample);
    return readFileSync(path, 'utf8');
  };

  test('has a case for all steps and one for each coverage goal', () => {
    const text = write(
      { ...REQUEST, requireCoverage: true },
      { ...RESULT, never: ['two hosts wait'] },
    );
    expect(text).toContain('tests="3" failures="1" errors="0" skipped="0" time="1.500"');
    expect(text).toContain('name="every step is allowed at every boundary" time="1.500"/>');
    expect(text).toContain('name="the token is lost" time="0.000"/>');
    expect(text).toMatch(/name="two hosts wait" time="0.000"><failure /);
  });

  test('escapes the text of a counterexample', () => {
    const text = write(REQUEST, { ...RESULT, failure }, COUNTEREXAMPLE);
    expect(text).toContain('>step 1 &amp; the &quot;end&quot;\\u0007</failure>');
  });

  test('is named in the error if it cannot be written', () => {
    const path = join(folder, 'missing', 'junit.xml');
    expect(() => writeJunitFile(path, REQUEST, RESULT)).toThrow(`JUnit file ${path}: ENOENT`);
  });
});
