import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { preparationOf } from './migrations.ts';
import { NodeProject } from './project.ts';

const folder = testFolder();

test('a script whose loader of .env is bypassed keeps its folders', () => {
  const migrate = 'cd db && dotenv -- knex migrate:latest && cd .. && node seed.js';
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts: { migrate } }));
  expect(preparationOf(new NodeProject(folder))).toEqual({
    command: 'cd db && knex migrate:latest && cd .. && node seed.js',
  });
});
