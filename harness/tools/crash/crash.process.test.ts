import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { ironfleet } from '../../dev/testing/serverProcess.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { HistoryReader } from '../../histories/reader.ts';
import { findService } from '../local/services.ts';
import { setClockId } from './check.ts';
import { runCrashes } from './program.ts';

const home = testFolder();

describe('ironfleet crash', () => {
  test('sets the clock id of a history once, so that it can be checked with others', () => {
    const file = join(home, 'load.history');
    const rest = '{"client":"1","invoked":7,"request":"00"}\n{"end":true,"calls":1}\n';
    writeFileSync(file, `{"format":"ironfleet-history","version":1,"service":"kv"}\n${rest}`);
    for (const clock of ['one', 'two']) setClockId(file, clock);
    const history = HistoryReader.open(file);
    expect(history.header).toEqual({ service: 'kv', clock: 'one' });
    expect([history.next(), history.next()]).toEqual([expect.anything(), undefined]);
    history.close();
  });

  test('rejects Windows', async () => {
    const kv = await findService('kv');
    const limits = { cycles: 1, round: 1, seed: 1, servers: 1, rate: 1 };
    const options = { ...limits, folder: home, signal: AbortSignal.abort(), onCycle: () => {} };
    vi.stubGlobal('process', { platform: 'win32' });
    const run = runCrashes(kv, options);
    vi.unstubAllGlobals();
    await expect(run).rejects.toThrow('Windows');
  });

  test('finds that killed servers lose nothing', async () => {
    const data = join(home, 'kv');
    const args = ['--cycles', '3', '--seed', '2', '--time', '10m', '--data', data, '--json'];
    const { code, stdout, stderr } = await ironfleet('crash', 'kv', ...args, '--rate', '50');
    expect([code, stderr], stdout.trim()).toEqual([0, '']);
    const report = JSON.parse(stdout);
    expect(report).toMatchObject({ service: 'kv', seed: 2 });
    for (const counter of ['kills', 'calls', 'steps', 'restarts']) {
      expect(report[counter]).toBeGreaterThan(0);
    }
    expect(existsSync(data)).toBe(false);
  });

  test('runs the clients of a user-defined service, and waits for a server that is slow to answer', {
    tags: 'deep',
  }, async () => {
    const module = join(home, 'diary.mjs');
    writeFileSync(module, DIARY);
    const data = join(home, 'diary');
    const args = ['--cycles', '2', '--seed', '1', '--servers', '1', '--data', data, '--json'];
    const { code, stdout, stderr } = await ironfleet('crash', module, ...args, '--rate', '20');
    expect([code, stderr], stdout.trim()).toEqual([0, '']);
    expect(JSON.parse(stdout).calls).toBeGreaterThan(0);
  });

  test('fails if the load never connects, although the final reads would', {
    tags: 'deep',
  }, async () => {
    const module = join(home, 'idle.mjs');
    writeFileSync(module, `if (process.argv.includes('duration=0')) process.exit(1);${DIARY}`);
    const args = ['--cycles', '1', '--seed', '1', '--servers', '1', '--data', join(home, 'idle')];
    const { code, stdout } = await ironfleet('crash', module, ...args);
    expect([code, stdout]).toEqual([
      1,
      expect.stringMatching(/^REFUSED: The clients got no answer/),
    ]);
  });

  test('reports a server that exits unexpectedly, and keeps all files', {
    tags: 'deep',
  }, async () => {
    const module = join(home, 'mortal.mjs');
    writeFileSync(module, MORTAL);
    const data = join(home, 'mortal');
    const { code, stdout } = await ironfleet(
      'crash',
      module,
      '--seed',
      '1',
      '--servers',
      '1',
      '--data',
      data,
    );
    expect(code).toBe(1);
    expect(stdout).toMatch(/^REFUSED: server1 exited unexpectedly, with exit code 3\n/);
    expect(existsSync(join(data, 'round1', 'server1.log'))).toBe(true);
    const again = await ironfleet('crash', 'kv', '--data', data);
    expect(again).toMatchObject({ code: 2, stderr: expect.stringContaining('give another with') });
  });
});

describe('ironfleet crash, for a described system', { tags: 'deep' }, () => {
  const fixture = (name: string): string =>
    JSON.stringify(new URL(`../../../dist/harness/${name}.js`, import.meta.url).href);

  /** Runs a module whose default export is `system`. */
  function crash(name: string, system: string, ...args: readonly string[]) {
    const module = join(home, `${name}.mjs`);
    writeFileSync(
      module,
      `import { defineSystem } from ${fixture('index')};
import { tickets } from ${fixture('dev/testing/checkers/tickets')};
export default ${system};`,
    );
    const options = ['--cycles', '2', '--seed', '1', '--rate', '50', '--data', join(home, name)];
    return ironfleet('crash', module, ...options, ...args);
  }

  test('kills only roles with `durable`, and starts a new service after `faults.restarts`', async () => {
    const system = `(({ hosts, initial, durable, on, implementation, ...shared }) => defineSystem({
  ...shared,
  hosts: { office: 1, visitor: 1 },
  roles: { office: { initial, durable, on }, visitor: { initial, on: { take() {} } } },
  faults: { restarts: 1 },
  implementation: {
    ...implementation,
    create: (place, recovered) =>
      place.me === place.hosts[0] ? implementation.create(place, recovered) : { given: [], receive() {} },
  },
}))(tickets().description)`;
    const { code, stdout, stderr } = await crash('roles', system, '--json');
    expect([code, stderr], stdout).toEqual([0, '']);
    const report = JSON.parse(stdout);
    expect(report).toMatchObject({ cycles: 2, kills: 2, restarts: 2, allAtOnce: 0, gaps: [] });
    expect(report.calls).toBeGreaterThan(0);
  });

  test.each([
    ['field', /^REFUSED: server1 exited unexpectedly.*the host has a different `given`/s],
    ['count', /^REFUSED: check-history failed/],
    ['durable', /^REFUSED: check-history failed/],
  ])('refuses a host that forgets: %s', async (mistake, verdict) => {
    const { code, stdout } = await crash(mistake, `tickets('${mistake}')`);
    expect([code, stdout]).toEqual([1, expect.stringMatching(verdict)]);
  });
});

const IMPL = JSON.stringify(new URL('../../../dist/impl/index.js', import.meta.url).href);

/** A service that keeps its latest requests. Its server stalls for longer than the first attempt of the final reads. */
const DIARY = `
import { existsSync } from 'node:fs';
import { defineServer } from ${IMPL};
let mayStall = process.argv.some((each) => each.startsWith('data='));
class Diary {
  static serviceName = 'Diary';
  constructor(text) { this.text = text; }
  static initialize() { return new Diary(Buffer.alloc(0)); }
  static deserialize(state) { return new Diary(Buffer.from(state)); }
  serialize() { return this.text; }
  handleRequest(request) {
    if (mayStall && existsSync(new URL('diary/round1/reads.history', import.meta.url))) {
      mayStall = false;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000);
    }
    this.text = Buffer.concat([request, this.text]).subarray(0, 20);
    return this.text;
  }
}
export const request = ({ id, choose }) => Buffer.from(choose(['a', 'b']) + id);
await defineServer(Diary);
`;

/** A service whose servers exit when they are restarted. */
const MORTAL = `
import { existsSync, writeFileSync } from 'node:fs';
import { defineServer } from ${IMPL};
class Mortal {
  static serviceName = 'Mortal';
  static initialize() {
    const file = process.argv[3] + '.started';
    if (existsSync(file)) process.exit(3);
    if (process.argv.some((each) => each.startsWith('data='))) writeFileSync(file, '');
    return new Mortal();
  }
  static deserialize() { return new Mortal(); }
  serialize() { return new Uint8Array(0); }
  handleRequest(request) { return request; }
}
await defineServer(Mortal);
`;
