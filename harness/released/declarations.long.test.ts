import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../testing/pages.ts';
import { testFolder } from '../testing/testFolder.ts';

const folder = testFolder();

test('deprecated paths lack new members of classes, and no declaration needs one', () => {
  const program = `import type { Replica } from '${join(ROOT, 'dist/exports/impl/rsl/replica.js')}';
    export type Members = [Replica['acceptor'], Replica['replayCheck']];`;
  const compilerOptions = {
    module: 'nodenext',
    noEmit: true,
    types: ['node'],
    typeRoots: [join(ROOT, 'node_modules/@types')],
  };
  const include = ['user.mts', join(ROOT, 'dist/exports')];
  writeFileSync(join(folder, 'user.mts'), program);
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include }));
  const tsc = join(ROOT, 'node_modules/.bin/tsc');
  const { stdout } = spawnSync(tsc, { cwd: folder, encoding: 'utf8' });
  expect(stdout.match(/^(?!.*node_modules).*error TS.*/gm)).toEqual([
    expect.stringMatching(/^user\.mts.*'replayCheck' does not exist/),
  ]);
});
