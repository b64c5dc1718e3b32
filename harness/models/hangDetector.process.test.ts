// @module-tag deep
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CLI, ironfleet } from '../dev/testing/serverProcess.ts';

const folder = mkdtempSync(join(tmpdir(), 'ironfleet-endless-'));
const path = join(folder, 'counting.mjs');
const blocked = join(folder, 'blocked.mjs');
const slow = join(folder, 'slow.mjs');

/** A system that loops forever at count 2 in the mode `bad`. The loop sleeps, to save processor time. */
const counting = (wait: string): string => `
import { defineSystem } from '${new URL('index.js', pathToFileURL(CLI))}';
const NEVER = new Int32Array(new SharedArrayBuffer(4));
export default defineSystem({
  name: 'counting',
  hosts: 1,
  settings: { mode: ['good', 'bad'] },
  messages: {},
  initial: () => ({ count: 0 }),
  actions: {
    count({ state, settings, update }) {
      while (state.count === 2 && settings.mode === 'bad') ${wait};
      if (state.count < 3) update({ count: state.count + 1 });
    },
  },
  invariants: { 'no host counts to four': ({ hosts }) => hosts[0].state.count < 4 },
  packetInvariants: {},
});
`;

/** One action whose choices take 14 seconds together. The explorer checks its signals only between two states. */
const SLOW = `
import { defineSystem } from '${new URL('index.js', pathToFileURL(CLI))}';
const NEVER = new Int32Array(new SharedArrayBuffer(4));
const OPTIONS = Array.from({ length: 140 }, (_, index) => index);
let calls = 0;
export default defineSystem({
  name: 'slow',
  hosts: 1,
  messages: {},
  initial: () => ({ isDone: false }),
  actions: {
    finish({ state, choose, update }) {
      if (state.isDone) return;
      choose(OPTIONS);
      if (calls++ < OPTIONS.length) Atomics.wait(NEVER, 0, 0, 100);
      update({ isDone: true });
    },
  },
  invariants: { 'there is a host': ({ hosts }) => hosts.length === 1 },
});
`;

beforeAll(() => {
  writeFileSync(path, counting('Atomics.wait(NEVER, 0, 0, 100)'));
  writeFileSync(blocked, counting('Atomics.wait(NEVER, 0, 0)'));
  writeFileSync(slow, SLOW);
});
afterAll(() => rmSync(folder, { recursive: true }));

test.concurrent.each([['explore', '--jobs', '1'], ['explore', '--jobs', '2'], ['induction']])(
  'the command reports an infinite loop and exits: %s %s %s',
  async (command, ...options) => {
    const { code, stdout } = await ironfleet(command, path, ...options);
    expect(stdout).toContain('REFUSED: a step does not terminate\n');
    expect(stdout).toContain('It did not return: count, at counting.mjs:12:');
    expect(code).toBe(1);
  },
);

test.concurrent('a step that blocks forever is reported too', async () => {
  const { code, stdout } = await ironfleet('explore', blocked, '--jobs', '1');
  expect([code, stdout]).toEqual([1, expect.stringContaining('count, at blocked.mjs:12:')]);
});

test.concurrent('a handler that returns is not reported, however often it is called', async () => {
  const { code, stdout } = await ironfleet('explore', slow, '--jobs', '1');
  expect([code, stdout]).toEqual([0, expect.not.stringContaining('REFUSED')]);
});
