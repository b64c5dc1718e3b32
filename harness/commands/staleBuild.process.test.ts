import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { ROOT } from '../dev/testing/pages.ts';
import { perTestFolder } from '../dev/testing/testFolder.ts';
import { requireCurrentBuild } from './staleBuild.ts';
import { ARCHIVE_PATH } from './start/archiveFile.ts';

const root = perTestFolder();
const HOST = join(root, 'protocol/host.ts');
const check = () => requireCurrentBuild(root);
const edit = (held: boolean) => writeFileSync(HOST, `export const held = ${held};\n`);

const env = { ...process.env, PATH: `${join(ROOT, 'node_modules/.bin')}:${process.env['PATH']}` };
const compile = () => execFileSync('tsc', ['-b'], { cwd: root, env });

function build(): void {
  compile();
  execFileSync(process.execPath, ['dist/harness/dev/build/writeSources.js'], { cwd: root, env });
}

// A project of one source, with this project's compiler options and build script.
beforeEach(() => {
  for (const file of [
    'package.json',
    'dist/harness/dev/build/writeSources.js',
    'dist/harness/commands/staleBuild.js',
    'dist/harness/commands/start/archiveFile.js',
    'dist/impl/support/usageError.js',
  ])
    cpSync(join(ROOT, file), join(root, file));
  const config = {
    extends: join(ROOT, 'tsconfig.json'),
    files: ['protocol/host.ts'],
    compilerOptions: { rootDir: '.', outDir: 'dist', tsBuildInfoFile: 'dist/harness.tsbuildinfo' },
  };
  writeFileSync(join(root, 'tsconfig.json'), JSON.stringify(config));
  mkdirSync(join(root, 'protocol'));
  edit(false);
  build();
});

test('only the content of a source counts', () => {
  edit(true);
  expect(check).toThrow('out of date: protocol/host.ts has changed. Run `npm run build`');
  rmSync(HOST);
  expect(check).toThrow('protocol/host.ts has changed');
  edit(false);
  expect(check).not.toThrow();
});

test('an edit with an old time is noticed, and built', () => {
  edit(true);
  utimesSync(HOST, 1, 1);
  expect(check).toThrow('has changed');
  build();
  expect(check).not.toThrow();
  expect(readFileSync(join(root, 'dist/protocol/host.js'), 'utf8')).toContain('held = true');
});

test('an edit that was compiled and then undone is noticed', () => {
  edit(true);
  compile();
  edit(false);
  expect(check).toThrow('the last build did not finish');
});

test('a build of other sources removes the archive, in case it does not finish', () => {
  const archive = join(root, 'dist', ARCHIVE_PATH);
  writeFileSync(archive, '');
  edit(true);
  build();
  expect(existsSync(archive)).toBe(false);
});

test('a clone needs the record of its sources, and a package does not', () => {
  rmSync(join(root, 'dist/sources.json'));
  expect(check).toThrow('the last build did not finish');
  rmSync(join(root, 'dist/harness.tsbuildinfo'));
  expect(check).not.toThrow();
});

test('checking commands refuse a stale build, but still have help', () => {
  for (const folder of ['dist/spec', 'dist/impl', 'dist/harness', 'node_modules']) {
    rmSync(join(root, folder), { recursive: true, force: true });
    symlinkSync(join(ROOT, folder), join(root, folder));
  }
  const cli = [
    '--preserve-symlinks',
    '--preserve-symlinks-main',
    join(root, 'dist/harness/cli.js'),
  ];
  const run = (...args: readonly string[]) =>
    spawnSync(process.execPath, [...cli, ...args], { encoding: 'utf8' });
  edit(true);
  for (const command of ['campaign', 'explore', 'prove', 'replay', 'check-trace', 'monitor']) {
    const stderr = expect.stringContaining('ERROR - The build is out of date');
    expect(run(command, 'lock')).toMatchObject({ status: 2, stdout: '', stderr });
  }
  expect(run('campaign', '--help').status).toBe(0);
});
