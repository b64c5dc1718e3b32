import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { getRequest, setRequest } from '../../../impl/rsl/client/keyValueMessages.ts';
import { encodeReply, type KeyValueReply } from '../../../spec/apps/keyValueMessages.ts';
import { LACKS } from '../../dev/testing/platform.ts';
import { CLI, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';
import { HistoryWriter } from '../../histories/writer.ts';
import { JSON_CALLS } from './checkHistory.ts';

const directory = perTestFolder();

/** A clock reading too large to be exact as a JavaScript number. */
const START = 2n ** 62n;
const SET = setRequest('k', 'v');
const GET = getRequest('k');
const DONE: KeyValueReply = { type: 'setSuccess' };
const NO_VALUE: KeyValueReply = { type: 'getUnfound' };
const FOUND: KeyValueReply = { type: 'getFound', value: 'v' };

type CallRow = readonly [client: string, from: bigint, to: bigint, Uint8Array, KeyValueReply?];

/** Writes a history of timed calls, and returns its path. */
function writeHistory(
  name: string,
  calls: readonly CallRow[],
  service: 'kv' | 'counter' = 'kv',
): string {
  const path = join(directory, name);
  const writer = HistoryWriter.create(path, service, false);
  for (const [client, from, to, request, reply] of calls) {
    const answer = reply && {
      completed: START + to,
      reply: Buffer.from(encodeReply(reply), 'latin1'),
    };
    writer.write({ client, invoked: START + from, request, answer });
  }
  writer.close();
  return path;
}

function editFile(path: string, edit: (text: string) => string): string {
  writeFileSync(path, edit(readFileSync(path, 'utf8')));
  return path;
}

const SETS: readonly CallRow[] = [
  ['alice', 0n, 2n, SET, DONE],
  ['alice', 9n, 9n, SET],
];

describe('check-history reports', () => {
  test('that histories are linearizable if their combined calls can be ordered', async () => {
    const files = [writeHistory('1', SETS), writeHistory('2', [['bob', 3n, 4n, GET, FOUND]])];
    expect(await ironfleet('check-history', ...files)).toEqual({
      code: 0,
      stdout:
        'LINEARIZABLE: what clients of kv saw is consistent with a single machine\n'
        + 'Checked 3 calls by 2 clients, from 2 files; 1 of them were not answered\n',
      stderr: '',
    });
    // In Bob's history alone, the value that Bob read was never set.
    const { code, stdout } = await ironfleet('check-history', '--json', ...files.slice(1));
    expect([code, JSON.parse(stdout)]).toMatchObject([1, { verdict: 'refused', calls: 1 }]);
  });

  test('a reply that is stale by one nanosecond', async () => {
    const path = writeHistory('1', [...SETS, ['bob', 3n, 4n, GET, NO_VALUE]]);
    const { code, stdout, stderr } = await ironfleet('check-history', path);
    expect([code, stderr]).toEqual([1, '']);
    expect(stdout).toMatch(/^REFUSED: .*\n *B7 .* violation at step 1, bob get\b/m);
    expect(stdout).toMatch(/answer {4}no value$/m);
    const folder = join(directory, 'reports');
    const json = await ironfleet('check-history', '--json', '--report', folder, path);
    expect(json.code).toBe(1);
    expect(readFileSync(join(folder, 'report.html'), 'utf8')).toContain(
      'violation at step 1, bob get',
    );
    expect(JSON.parse(json.stdout)).toMatchObject({
      verdict: 'refused',
      service: 'kv',
      calls: 3,
      unanswered: 1,
      refusal: { boundary: 'B7', place: { host: 'bob', about: 'k' } },
    });
  });

  test('no violation if a read starts in the nanosecond in which a write ends', async () => {
    const path = writeHistory('1', [...SETS, ['bob', 2n, 4n, GET, NO_VALUE]]);
    expect((await ironfleet('check-history', path)).code).toBe(0);
  });

  test('that nothing was checked if no call was answered', async () => {
    const { code, stdout } = await ironfleet('check-history', writeHistory('1', SETS.slice(1)));
    expect(code).toBe(1);
    expect(stdout).toMatch(/^NOTHING CHECKED: no call was answered$/m);
  });

  test('that nothing was checked if only writes were answered', async () => {
    const path = writeHistory('1', [...SETS, ['bob', 3n, 4n, GET]]);
    const { code, stdout } = await ironfleet('check-history', '--report', directory, path);
    expect(code).toBe(1);
    expect(stdout).toMatch(/^NOTHING CHECKED: no reply observed the state/);
    expect(readFileSync(join(directory, 'report.html'), 'utf8')).toContain(
      '<h1>Nothing was checked',
    );
  });

  test('how many reads of nil were ignored', async () => {
    const path = join(directory, 'lost.json');
    writeFileSync(path, JSON_CALLS.replace('"read","value":["x",1]', '"read"'));
    const { code, stdout } = await ironfleet('check-history', '--json', '--ignore-nil-reads', path);
    expect([code, JSON.parse(stdout)]).toMatchObject([1, { verdict: 'vacuous', nilReads: 1 }]);
  });
});

describe('check-history rejects', () => {
  test.each<[string, () => readonly string[], RegExp]>([
    ['a command line without files', () => [], /missing required argument 'file'/],
    ['a missing file', () => [join(directory, '0')], /Could not read history .*no such/],
    [
      'a file whose writer was killed',
      () => [editFile(writeHistory('1', SETS), (text) => text.slice(0, -10))],
      /has no last line: its program was killed or still runs, and calls .* are missing/,
    ],
    [
      'histories of two services',
      () => [writeHistory('1', SETS), writeHistory('2', [], 'counter')],
      /1 and .*2 do not agree on service \(kv and counter\)/,
    ],
    [
      'an unknown service',
      () => [editFile(writeHistory('1', SETS), (text) => text.replace('kv', 'lock'))],
      /1 is for the service "lock"; this can check: counter, kv, /,
    ],
    [
      'histories with different clocks',
      () => [
        writeHistory('1', SETS),
        editFile(writeHistory('2', SETS), (text) =>
          text.replace('"kv"', '"kv","clock":"x"').replace(/,"clock":"[^"]{2,}"/, ''),
        ),
      ],
      /1 and .*2 do not agree on clock \(.* and x\)/,
    ],
    [
      'an option for Jepsen histories',
      () => ['--ignore-nil-reads', writeHistory('1', SETS)],
      /is not a Jepsen history; leave out --ignore-nil-reads/,
    ],
    [
      'the same file twice',
      () => {
        const path = writeHistory('1', SETS);
        return [path, path];
      },
      /are the same file; give every history once/,
    ],
    [
      'times too far apart',
      () => [writeHistory('1', [...SETS, ['bob', -(2n ** 53n), 0n, GET]])],
      /line 4: this was more than 104 days before or after the first call/,
    ],
  ])('%s', async (_, files, message) => {
    const { code, stdout, stderr } = await ironfleet('check-history', ...files());
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
    expect(stderr.trimEnd().split('\n').length).toBeLessThanOrEqual(2);
  });
});

test('the combined histories of two client programs are linearizable', async () => {
  const service = await TestService.create('IronRSLKV', directory, { useSsl: false, count: 1 });
  await service.startAll();
  const files = ['1.history', '2.history'].map((name) => join(directory, name));
  const options = ['duration=0', 'sleep=0', 'nthreads=3', 'setfraction=0.5', 'rate=200'];
  const running = files.map(
    (file) =>
      new ServerProcess([CLI, 'rsl-kv-client', service.serviceFile, ...options, `history=${file}`]),
  );
  for (const client of running) {
    for (const thread of [0, 1, 2]) await client.printed(`#req ${thread} 20 `);
  }
  const clients = await Promise.all(running.map((client) => client.stop('SIGINT')));
  // A client may read the other's value and count it as wrong. The history check accepts it.
  expect(clients.map(({ stderr }) => stderr)).toEqual(['', '']);
  const combined = await ironfleet('check-history', '--json', ...files);
  expect([combined.code, combined.stderr]).toEqual([0, '']);
  const report = JSON.parse(combined.stdout);
  expect(report).toMatchObject({ verdict: 'linearizable', service: 'kv', clients: 6 });
  expect(report.calls).toBeGreaterThan(50);
});

test.skipIf(LACKS.specialFiles)('check-history reads either format from a pipe', () => {
  const native = writeHistory('native', [...SETS, ['bob', 3n, 4n, GET, FOUND]]);
  const jepsen = join(directory, 'jepsen');
  writeFileSync(jepsen, JSON_CALLS);
  // The first bytes arrive alone.
  const script = '(head -c 1 "$2"; sleep 1; tail -c +2 "$2") | "$0" "$1" check-history /dev/stdin';
  for (const file of [native, jepsen]) {
    const output = execFileSync('sh', ['-c', script, process.execPath, CLI, file]);
    expect(String(output)).toMatch(/^LINEARIZABLE/);
  }
});
