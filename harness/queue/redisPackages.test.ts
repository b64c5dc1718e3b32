import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { UsageError } from '../../impl/support/usageError.ts';
import { testFolder } from '../dev/testing/testFolder.ts';
import { loadRedisPackages } from './redisPackages.ts';

const folder = testFolder();

/** Loads the packages in a project with the given versions. Each stub exports its version instead of its class. */
function loadWithVersions(versions: Readonly<Record<string, string>>, manifest: object = {}) {
  const project = mkdtempSync(join(folder, 'project'));
  for (const [name, version] of Object.entries(versions)) {
    const packageFolder = join(project, 'node_modules', name);
    mkdirSync(packageFolder, { recursive: true });
    writeFileSync(join(packageFolder, 'package.json'), JSON.stringify({ version, ...manifest }));
    writeFileSync(join(packageFolder, 'index.js'), `exports.default = '${version}';`);
  }
  return loadRedisPackages(join(project, 'main.js'));
}

test('npm installs the package beside any version of its peers', () => {
  const manifest = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  expect(manifest.peerDependencies).toHaveProperty('bullmq');
  for (const [name, range] of Object.entries(manifest.peerDependencies)) {
    expect([name, range, manifest.peerDependenciesMeta[name]]).toEqual([
      name,
      '*',
      { optional: true },
    ]);
  }
});

test.each([
  [{}, /two more packages: npm install bullmq ioredis$/],
  [{ ioredis: '5.4.1' }, /: npm install bullmq ioredis$/],
  [{ ioredis: '4.28.5' }, /its own ioredis: npm install bullmq@5$/],
  [{ bullmq: '4.18.3', ioredis: '5.4.1' }, /has 4.18.3: npm install bullmq@5$/],
  [{ bullmq: '6.0.0' }, /one more package: npm install ioredis$/],
  [{ bullmq: '6.0.0', ioredis: '4.28.5' }, /has 4.28.5: npm install ioredis@5$/],
])('with %j, the error names what to install', (versions, message) => {
  expect(() => loadWithVersions(versions)).toThrow(UsageError);
  expect(() => loadWithVersions(versions)).toThrow(message);
});

test('a package whose version cannot be read is rejected', () => {
  const load = () => loadWithVersions({ bullmq: '9.0.0' }, { exports: './index.js' });
  expect(load).toThrow('another version of bullmq: npm install bullmq@6');
});

test('the ioredis of BullMQ is used, not that of the project', () => {
  const versions = { ioredis: '4.28.5', bullmq: '5.21.0', 'bullmq/node_modules/ioredis': '5.11.1' };
  expect(loadWithVersions(versions)).toEqual({
    bull: { default: '5.21.0' },
    Redis: '5.11.1',
    warnings: [],
  });
});

test.each([
  [{ bullmq: '10.0.0', ioredis: '5.3.2' }, /^ioredis 5.3.2 .*npm install ioredis@5$/],
  [{ bullmq: '5.7.15', ioredis: '5.4.1' }, /^bullmq 5.7.15 .*npm install bullmq@5$/],
])('%j are used with a warning', (versions, warning) => {
  expect(loadWithVersions(versions).warnings).toEqual([expect.stringMatching(warning)]);
});
