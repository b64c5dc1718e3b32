import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { IDLE } from '../../../protocol/framework/action.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { HostViolation, LivenessViolation } from '../../../refinement/framework/violation.ts';
import { serviceNamed } from '../../released/builtIn.ts';
import { loadedSources, sourceOf } from './sourcePlace.ts';

const refusalAt = (action, refusal = { failed: 'a clause that no module has' }) =>
  new HostViolation({ host: 'a', step: 0, action }, refusal);

test.each(['lock', 'rsl', 'sht'])('finds every action of %s', (name) => {
  const service = serviceNamed(name, 'protocol');
  const options = { compatible: false, steps: 0 };
  const [{ config, plan }] = fc.sample(service.shapes(options), { seed: 1, numRuns: 1 });
  const { actions } = service.behaviours(config).run(plan).seen;
  const known = Object.keys(actions).filter((action) => action !== IDLE && action !== RESTART);
  expect(known.length).toBeGreaterThan(4);
  const sources = loadedSources(name);
  for (const action of known) {
    const [inProtocol, inHost] = sourceOf(refusalAt(action), name, sources);
    expect(inProtocol).toMatch(new RegExp(`^${action} in the protocol: protocol/${name}/`));
    // Only the protocol alone can start again.
    if (action === 'takeCheckpoint') continue;
    expect(inHost).toMatch(new RegExp(`^${action} in the host: impl/${name}/`));
  }
});

test('finds a clause where it is asked, not where its name is in a list', () => {
  const refusal = { failed: 'the promise is for the current ballot of the proposer' };
  serviceNamed('rsl');
  expect(sourceOf(refusalAt('collectPromise', refusal), 'rsl').at(-1)).toMatch(
    /^clause: protocol\/rsl\/proposer.ts:/,
  );
});

const root = mkdtempSync(join(tmpdir(), 'source-'));
afterAll(() => rmSync(root, { recursive: true }));

test('finds a system of a user, and the innermost clause that is written anywhere', async () => {
  writeFileSync(join(root, 'package.json'), '{ "type": "module" }');
  const file = join(root, 'mine.js');
  writeFileSync(
    file,
    `export const go = {
  name: 'go',
  step: () => { return "go"; },
  clause: ['all is well', 'no host goes twice'],
};`,
  );
  await import(/* @vite-ignore */ pathToFileURL(file).href);
  const because = [{ failed: 'no host goes twice', because: [{ failed: `went ${2} times` }] }];
  expect(sourceOf(refusalAt('go', { failed: 'all is well', because }), 'mine')).toEqual([
    'go in the protocol: mine.js:2',
    'go in the host: mine.js:3',
    'clause: mine.js:4',
  ]);
});

test("finds a user's sentence that never came true, and an action beside others", async () => {
  const file = join(root, 'late.js');
  writeFileSync(
    file,
    `export const late = {
  actions: { greet() {} },
  eventually: {
    'all are greeted, soon': () => false,
  },
  invariants: { polite: (snapshot) => false },
};`,
  );
  await import(/* @vite-ignore */ pathToFileURL(file).href);
  const awaited = 'all are greeted, soon, client1 gets an answer';
  const because = [{ failed: `${awaited}: not within 10 ms of virtual time` }];
  const place = { host: awaited, step: 3, action: 'wait' };
  const refusal = new LivenessViolation(place, {
    failed: 'what should come about does so',
    because,
  });
  expect(sourceOf(refusal, 'late')).toEqual(['clause: late.js:4']);
  expect(sourceOf(refusalAt('greet', { failed: 'polite' }), 'late')).toContain('clause: late.js:6');
  expect(sourceOf(refusalAt('greet'), 'late')).toContain('greet in the protocol: late.js:2');
});
