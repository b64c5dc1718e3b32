import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import * as client from '../impl/client.ts';
import * as all from '../impl/index.ts';
import { ENTRY_POINTS } from './testing/packageExports.ts';

/** The maximum number of modules that each entry point may load, including dependencies. */
const BUDGETS = {
  ironfleet: 390,
  'ironfleet/client': 190,
  'ironfleet/harness': 385,
  'ironfleet/observe': 1,
  'ironfleet/prove': 385,
};

const LOGGING_HOOK = `import { writeSync } from 'node:fs';
  export function load(url, context, next) {
    if (url.startsWith('file:')) writeSync(1, url + '\\n');
    return next(url, context);
  }`;

/** Returns module URLs. The hook does not see CommonJS `require` calls, so the require cache is read too. */
function modulesLoadedBy(entryPoint: string): readonly string[] {
  const program = `import { createRequire, register } from 'node:module';
    import { pathToFileURL } from 'node:url';
    register(${JSON.stringify(`data:text/javascript,${encodeURIComponent(LOGGING_HOOK)}`)});
    await import('${entryPoint}');
    for (const file of Object.keys(createRequire(import.meta.url).cache)) {
      console.log(pathToFileURL(file).href);
    }`;
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: new URL('..', import.meta.url),
    encoding: 'utf8',
  });
  return [...new Set(output.trim().split('\n'))];
}

test('every entry point has a budget', () => {
  expect(Object.keys(BUDGETS)).toEqual([...ENTRY_POINTS.keys()]);
});

test.each(Object.entries(BUDGETS))('%s loads at most %i modules', (entryPoint, budget) => {
  const loaded = modulesLoadedBy(entryPoint);
  expect(loaded).toContainEqual(expect.stringContaining('/dist/'));
  expect(loaded.length).toBeLessThanOrEqual(budget);
});

test('a client loads no server, no key tool, and at most half as much as the package', () => {
  const loaded = modulesLoadedBy('ironfleet/client');
  const unwanted =
    /node-forge|\/dist\/(?:harness|protocol|impl\/(?:server|storage|trace|resp|identity\/(?:create|signService)))/;
  expect(loaded.filter((url) => unwanted.test(url))).toEqual([]);
  expect(loaded.length).toBeLessThanOrEqual(modulesLoadedBy('ironfleet').length / 2);
});

test('ironfleet/client exports the same client and error classes as the main entry point', () => {
  expect(all).toMatchObject({ ...client });
  const others = Object.keys(all).filter((name) => !(name in client));
  // Only RslAdministrator throws it.
  expect(others.filter((name) => /(?:Client|Error)$/.test(name))).toEqual([
    'ImpossibleMembersError',
  ]);
});
