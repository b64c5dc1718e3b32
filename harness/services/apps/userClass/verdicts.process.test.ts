import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test, vi } from 'vitest';
import {
  CORRECT,
  moduleOf,
  type ShopVariation,
  WRONG,
} from '../../../dev/testing/serviceClasses.ts';
import { testFolder } from '../../../dev/testing/testFolder.ts';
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

function check(name: string, variation: ShopVariation, runs = 1_000, options = {}) {
  const { Shop, request } = createRequire(import.meta.url)(write(name, variation));
  return checkService(Shop, { requests: request, seed: 1, runs, ...options })?.refusal;
}

function campaign(name: string, variation: ShopVariation, exports = '', ...options: string[]) {
  const ending = `${exports} await (await import('ironfleet')).defineServer(Shop);`;
  const args = [
    join(PACKAGE, 'dist/harness/cli.js'),
    'campaign',
    write(name, variation, ending),
    '--seed=1',
    '--json',
    ...options,
  ];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  return { status, ...JSON.parse(stdout) };
}

const tierOf = (name: string) => (IN_GATE.test(name) ? {} : { tags: 'deep' });

for (const [name, variation] of Object.entries(CORRECT)) {
  test(`${name} passes`, tierOf(name), () => {
    expect(check(name, variation, 100, { strict: false })?.message).toBeUndefined();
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

test('checkService throws for a read without an effect, and refuses one that it cannot vary', () => {
  const read = (options = {}) => check('read', 'Date.now()', 10, options);
  expect(read).toThrow(
    /NOT GREEN.*`Date.now` at .*read\.mjs:29.*ignore: \['Date.now in read.mjs'\]/s,
  );
  expect(read({ ignore: ['Date.now in read.mjs'] })).toBeUndefined();
  expect(() => read({ ignore: ['Date.now in other.mjs'] })).toThrow('NOT GREEN');
  expect(read({ strict: false })).toBeUndefined();
  expect(warn.mock.calls.join()).toMatch(/`Date.now` at .*read\.mjs:29/);
  const cached = { top: 'let start;', handle: 'data.start = start ??= Date.now()' };
  expect(check('cached', cached, 10)?.clause).toBe(RULES.cachedRead.clause);
});

test('a campaign fails on such a read until it is accepted, and hides the log', {
  tags: 'deep',
}, () => {
  const caveats = [expect.stringContaining('`Date.now` at log.mjs:29')];
  const log = (...args: string[]) =>
    campaign('log', 'fs.writeSync(1, String(Date.now()))', ...args);
  expect(log()).toMatchObject({ status: 1, verdict: 'incomplete', caveats });
  expect(log('', '--no-strict')).toMatchObject({ status: 0, verdict: 'green', caveats });
  const ignore = "export const ignore = ['Date.now in log.mjs'];";
  expect(log(ignore)).toMatchObject({ status: 0, caveats: [] });
});

test('`ignore` hides no effect of a read', () => {
  const options = { ignore: ['Date.now in effect.mjs'], strict: false };
  expect(check('effect', 'data.at = Date.now()', 10, options)?.message).toContain('Date.now');
});
