import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';

/** The folders of the harness. Each may import only those before it. */
const LAYERS = [
  'simulation',
  'evidence',
  'search',
  'system',
  'programs',
  'queue',
  'views',
  'load',
  'examples',
  'services',
  'commands',
];

/** Modules that still import upwards. The list may only become shorter. */
const EXCEPTIONS = [
  // They load a system by its name.
  'search/campaign/worker.ts',
  'search/explorer/firstViolation.ts',
  'search/explorer/firstStatesThread.ts',
  'search/explorer/instanceThread.ts',
  'system/module.ts',
  'system/registry.ts',
  // Each imports one name that belongs in a lower layer.
  'simulation/protocolChanges.ts',
  'simulation/stepTimeout.ts',
  'simulation/actionScheduler.ts',
  'simulation/world.ts',
];

const ROOT = new URL('..', import.meta.url).pathname;

/** Returns the imports under a folder as [importer, imported] pairs. Skips tests, test helpers and mutants. */
const importsIn = (folder: string) =>
  readdirSync(ROOT + folder, { recursive: true, encoding: 'utf8' })
    .map((name) => `${folder}/${name}`)
    .filter((path) => path.endsWith('.ts') && !/\.test\.ts$|\/(?:mutants|testing)\//.test(path))
    .flatMap((path) =>
      [...readFileSync(ROOT + path, 'utf8').matchAll(/(?:from |import\()'(\.[^']+)'/g)].map(
        ([, target = '']) => [path, posix.join(path, '..', target)] as const,
      ),
    );

const layerOf = (path: string): number =>
  LAYERS.findIndex((layer) => path.startsWith(`harness/${layer}/`));

test('a folder of the harness imports only those below it', () => {
  const upwards = importsIn('harness')
    .filter(([from, to]) => layerOf(from) >= 0 && layerOf(to) > layerOf(from))
    .map(([from]) => from.slice('harness/'.length));
  expect([...new Set(upwards)].sort()).toEqual(EXCEPTIONS.toSorted());
});

test('no specification needs the support code', () => {
  const support = (path: string) => path.startsWith('spec/framework/support/');
  expect(importsIn('spec').filter(([from, to]) => !support(from) && support(to))).toEqual([]);
});
