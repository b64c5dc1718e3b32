import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../../dev/testing/pages.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { FLAGS, LIBRARIES } from './preparation/compile.ts';
import { isOnPath } from './preparation/installation.ts';

/** `machine` is the processor's number in an ELF header. */
const TARGETS = [
  { architecture: 'x64', compiler: 'x86_64-linux-gnu-gcc', machine: 62 },
  { architecture: 'arm64', compiler: 'aarch64-linux-gnu-gcc', machine: 183 },
];
const MACHINE_OFFSET = 18;

/** Without `-z defs`, a function that the target's libc lacks is noticed only when a server loads the library. */
const STRICT = ['-Wall', '-Werror', '-Wl,-z,defs', '-Wl,--fatal-warnings'];

const folder = testFolder();

describe.for(TARGETS)('for $architecture', ({ architecture, compiler, machine }) => {
  test.skipIf(!isOnPath(compiler)).for(['lockstep', 'redirect'])(
    'the library %s compiles and links without warnings',
    (library) => {
      const cwd = join(ROOT, 'harness/programs/databases', library);
      const files = readdirSync(cwd).filter((name) => name.endsWith('.c'));
      const output = join(folder, `${library}-${architecture}.so`);
      const args = [...FLAGS, ...STRICT, '-o', output, ...files, ...LIBRARIES];
      const { status, stderr } = spawnSync(compiler, args, { cwd, encoding: 'utf8' });
      expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
      expect(readFileSync(output).readUInt16LE(MACHINE_OFFSET)).toBe(machine);
    },
  );
});
