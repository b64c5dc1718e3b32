// @module-tag deep
import { statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { CLI, ironfleet, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const SYSTEM = join(dirname(CLI), 'dev/testing/checkers/election.js');

const directory = testFolder();
let service: TestService;

beforeAll(async () => {
  const program = [CLI, 'serve', SYSTEM];
  service = await TestService.create('Election' as never, directory, { useSsl: false, program });
});

afterEach(killServers);

const dataDirectory = (number: number): string => join(directory, `${number}.data`);

const start = (number: number): ServerProcess =>
  service.start(number, [`trace=${service.traceFile(number)}`, `data=${dataDirectory(number)}`]);

/** A measure of a server's progress. */
const traceSize = (number: number): number => statSync(service.traceFile(number)).size;

test('servers of a described system recover after being killed at arbitrary times', async () => {
  const servers = new Map([1, 2, 3].map((number) => [number, start(number)]));
  await Promise.all([...servers.values()].map((server) => server.printed('[[READY]]')));
  const kills = [1, 2, 3, 1];
  for (const number of kills) {
    // A server writes to disk with every vote, so it is killed while busy.
    const before = traceSize(number);
    await until(() => traceSize(number) > before + 10_000);
    expect((await servers.get(number)?.stop('SIGKILL'))?.code).toBe('SIGKILL');
    const restarted = start(number);
    servers.set(number, restarted);
    await restarted.printed('Recovered the data');
  }
  const exits = await Promise.all([...servers.values()].map((server) => server.stop()));
  expect(exits.map(({ code, stderr }) => ({ code, stderr }))).toEqual(
    exits.map(() => ({ code: 0, stderr: '' })),
  );
  const checked = await ironfleet('check-trace', '--json', SYSTEM, ...service.traceFiles);
  expect(checked.stderr).toBe('');
  expect(JSON.parse(checked.stdout)).toMatchObject({
    verdict: 'legal',
    checked: { B5: kills.length },
  });
  const verified = await ironfleet('data', 'verify', SYSTEM, ...[1, 2, 3].map(dataDirectory));
  expect(verified.stdout).toMatch(/^SOUND: .* and the stores are a state that the specification/);
  const partial = await ironfleet('data', 'verify', SYSTEM, dataDirectory(1), dataDirectory(2));
  expect(partial.stdout).toContain('The stores were not compared');
});

test('a server whose host hangs prints the location and exits', async () => {
  const watch = pathToFileURL(join(dirname(CLI), 'models/serve/endlessWatch.js'));
  const program = join(directory, 'loop.mjs');
  writeFileSync(
    program,
    `import { EndlessWatch } from '${watch}';
const watch = new EndlessWatch();
setTimeout(() => {
  watch.begin();
  for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
});
`,
  );
  const { code, stderr } = await new ServerProcess([program]).ended;
  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(/has not returned for 10 s, at .*loop.mjs:5:\d+\n$/),
  ]);
});

test('a batching, compacting host with its own wire format survives `crash`', async () => {
  const urlOf = (path: string) => pathToFileURL(join(dirname(CLI), path));
  const module = join(directory, 'json.mjs');
  writeFileSync(
    module,
    `import { decode, defineSystem, encode } from '${urlOf('index.js')}';
import original from '${urlOf('examples/viewstampedHost.js')}';
const { messages, implementation } = original.description;
const json = {
  encode: (message) => Buffer.from(JSON.stringify(message)),
  decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()),
};
const inJson = (world) => ({
  ...world,
  send: (to, bytes) => world.send(to, json.encode(decode(messages, bytes))),
});
const wrap = (host) => ({
  host,
  start: (world) => host.start(world),
  receive: (from, bytes) => host.receive(from, encode(messages, json.decode(bytes))),
  act: (world) => host.act(inJson(world)),
  timer: (name, world) => host.timer(name, inJson(world)),
});
export default defineSystem({
  ...original.description,
  implementation: {
    ...implementation,
    ...json,
    create: (...args) => wrap(implementation.create(...args)),
    state: ({ host }) => implementation.state(host),
  },
});
`,
  );
  const options = ['--cycles', '3', '--seed', '1', '--data', join(directory, 'crash'), '--json'];
  const { code, stdout } = await ironfleet('crash', module, ...options);
  expect({ code, stdout }).toMatchObject({ code: 0 });
  expect(JSON.parse(stdout).restarts).toBeGreaterThan(0);
});
