import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test, vi } from 'vitest';
import { CORRECT, moduleOf, type ShopVariation, WRONG } from '../../../testing/serviceClasses.ts';
import { testFolder } from '../../../testing/testFolder.ts';
import { checkService } from '../checkService.ts';
import { RULES } from './rules.ts';

const PACKAGE = fileURLToPath(new URL('../../../..', import.meta.url));
const IN_GATE = /^(?:a timestamp|nested objects|a checksum of keys|v8 snapshots|a rare prize)/;
const NEEDS_PROCESS = /at load|cached/;

const folder = testFolder();
const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();

beforeAll(() => {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(PACKAGE, join(folder, 'node_modules', 'ironfleet'));
});

function write(name: string, variation: ShopVariation, ending = ''): string {
  const file = join(folder, `${name.replace(/\W/g, '-')}.mjs`);
  writeFileSync(
    file,
    moduleOf(typeof variation === 'string' ? { handle: variation } : variation) + ending,
  );
  return file;
}

function check(name: string, variation: ShopVariation, runs = 1_000) {
  const { Shop, request } = createRequire(import.meta.url)(write(name, variation));
  return checkService(Shop, { requests: request, seed: 1, runs })?.refusal;
}

function campaign(name: string, variation: ShopVariation) {
  const ending = "await (await import('ironfleet')).defineServer(Shop);";
  const args = [
    join(PACKAGE, 'dist/harness/cli.js'),
    'campaign',
    write(name, variation, ending),
    '--seed=1',
    '--json',
  ];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  return { status, ...JSON.parse(stdout) };
}

const tierOf = (name: string) => (IN_GATE.test(name) ? {} : { tags: 'deep' });

for (const [name, variation] of Object.entries(CORRECT)) {
  test(`${name} passes`, tierOf(name), () => {
    expect(check(name, variation, 100)?.message).toBeUndefined();
  });
}

for (const [name, [rule, variation, detail = /./]] of Object.entries(WRONG)) {
  test(`${name} breaks the rule ${rule}`, tierOf(name), () => {
    const found = NEEDS_PROCESS.test(name)
      ? campaign(name, variation).findings[0]
      : check(name, variation);
    expect(found?.clause).toBe(RULES[rule].clause);
    expect(found?.message).toMatch(detail);
    expect([Object, Object.prototype, Object.prototype.toString].flatMap(Object.keys)).toEqual([]);
  });
}

test('checkService warns of a read without an effect, and refuses one that it cannot vary', () => {
  check('read', 'Date.now()', 10);
  expect(warn.mock.calls.join()).toMatch(/`Date.now` at .*read\.mjs:29/);
  const cached = { top: 'let start;', handle: 'data.start = start ??= Date.now()' };
  expect(check('cached', cached, 10)?.clause).toBe(RULES.cachedRead.clause);
});

test('a campaign lists such a read, and hides the log', { tags: 'deep' }, () => {
  const caveats = [expect.stringContaining('`Date.now` at log.mjs:29')];
  expect(campaign('log', 'fs.writeSync(1, String(Date.now()))')).toMatchObject({
    status: 0,
    caveats,
  });
});
