/** Tests the behaviour that the lock, RSL and SHT servers share. */
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { CLI, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { type ServiceType, TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
const services = new Map<ServiceType, TestService>();
/** A service of another type, with other keys. */
let otherService: TestService;

beforeAll(async () => {
  for (const { type } of [LOCK, RSL, SHT]) {
    services.set(type, await TestService.create(type, directory, { useSsl: false }));
  }
  otherService = await TestService.create('IronRSLCounter', directory, { count: 1 });
});

afterEach(killServers);

/** Options that a server rejects, and the expected error. */
type InvalidOptions = readonly [options: string, message: RegExp];

interface Server {
  readonly type: ServiceType;
  readonly command: string;
  readonly hostModule: string;
  readonly acceptedTypes: string;
  readonly invalidOptions: readonly InvalidOptions[];
}

const LOCK: Server = {
  type: 'IronLock',
  command: 'lock-server',
  hostModule: 'dist/impl/lock/host.js',
  acceptedTypes: 'IronLock',
  invalidOptions: [
    ['retry=0', /retry must be a whole number from 1/],
    ['compatible=true data=never', /compatible=true cannot keep data/],
  ],
};

const RSL: Server = {
  type: 'IronRSLKV',
  command: 'rsl-kv-server',
  hostModule: 'dist/impl/rsl/replica.js',
  acceptedTypes: 'IronRSLStore or IronRSLKV',
  invalidOptions: [
    ['safeguard=maybe', /safeguard must be true or/],
    ['batch=101', /batch must be .* to 100/],
    ['compatible=true window=8', /window=8 is not possible with compatible=true/],
  ],
};

const SHT: Server = {
  type: 'IronSHT',
  command: 'sht-server',
  hostModule: 'dist/impl/sht/host.js',
  acceptedTypes: 'IronSHT',
  invalidOptions: [
    ['profile=maybe', /profile must be true or/],
    ['compatible=true valuebytes=1024', /valuebytes=1024 is not possible with compatible=true/],
  ],
};

const COMMON_INVALID_OPTIONS: readonly InvalidOptions[] = [
  ['--fast', /unknown option '--fast'/],
  ['prot=4000', /no option "prot"; did you mean port=\?/],
  ['fast', /"fast" is not an option/],
  ['allow=example.org', /allow must be IP addresses or networks/],
  ['port=0', /port must be a whole number from 1/],
  ['port=70000', /port must be a whole number/],
  ['verbose=yes', /verbose must be true or false/],
  ['trace=/dev/null/t', /create trace file \/dev\/null\/t: it is not a folder/],
  ['addr=192.0.2.1 allow=192.0.2.0/24', /Cannot listen on 192\.0\.2\.1/],
];

function filesOf({ type }: Server): readonly [service: string, key: string] {
  const service = services.get(type) as TestService;
  return [service.serviceFile, service.privateKeyFile(1)];
}

/** Runs a server that must fail to start and must keep its key file. Returns its error output. */
async function startupError(server: Server, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await ironfleet(server.command, ...args);
  expect(code).toBe(2);
  expect(stdout).not.toMatch(/\[\[READY\]\]|Deleted/);
  expect(stderr.trimEnd().split('\n').length).toBeLessThanOrEqual(2);
  expect(existsSync(filesOf(server)[1])).toBe(true);
  return stderr;
}

function writeTempFile(text: string): string {
  const path = join(directory, 'written.txt');
  writeFileSync(path, text);
  return path;
}

describe.each([LOCK, RSL, SHT])('$command prints a one-line error if it cannot start', (server) => {
  test.each([...COMMON_INVALID_OPTIONS, ...server.invalidOptions])(
    'with %s',
    async (options, message) => {
      expect(await startupError(server, ...filesOf(server), ...options.split(' '))).toMatch(
        message,
      );
    },
  );

  const withoutServers = JSON.stringify({
    FriendlyName: 'T',
    ServiceType: server.type,
    Servers: [],
  });

  test.each<[string, (service: string, key: string) => readonly string[], RegExp]>([
    ['a missing argument', (service) => [service], /private key file is missing; add --help/],
    ['a missing service file', (_, key) => ['no.txt', key], /service file no\.txt: .*no such file/],
    ['a missing key file', (service) => [service, 'no.txt'], /key file no\.txt: .*no such file/],
    [
      'a service file without JSON',
      (_, key) => [writeTempFile('Hi'), key],
      /service file .*not JSON/,
    ],
    ['a service file with a list', (_, key) => [writeTempFile('[]'), key], /service file .*object/],
    [
      'a service without a name',
      (_, key) => [writeTempFile('{}'), key],
      /service file .*FriendlyName/,
    ],
    [
      'a service without servers',
      (_, key) => [writeTempFile(withoutServers), key],
      /must name at least one server/,
    ],
    [
      'a service of another type',
      (_, key) => [otherService.serviceFile, key],
      new RegExp(`is of type IronRSLCounter, but this program needs type ${server.acceptedTypes}`),
    ],
    [
      'a key of another service',
      (service) => [service, otherService.privateKeyFile(1)],
      /not one of the keys of service Test/,
    ],
    [
      'a trace file that exists',
      (service, key) => [service, key, `trace=${service}`],
      /exists already; give overwrite=true/,
    ],
  ])('with %s', async (_, args, message) => {
    expect(await startupError(server, ...args(...filesOf(server)))).toMatch(message);
  });

  test('with a port in use, and leaves no trace', async () => {
    const blocker = createServer().listen(0, '127.0.0.1');
    await once(blocker, 'listening');
    const { port } = blocker.address() as { port: number };
    const trace = join(directory, 'never.trace');
    const stderr = await startupError(server, ...filesOf(server), `port=${port}`, `trace=${trace}`);
    blocker.close();
    expect(stderr).toMatch(/Cannot listen on 127\.0\.0\.1:\d+: the port is in use/);
    expect(existsSync(trace)).toBe(false);
  });
});

// /dev/full is the only way to simulate a full disk here.
describe.skipIf(!existsSync('/dev/full'))('if the disk for its trace is full', () => {
  const options = ['trace=/dev/full', 'overwrite=true', 'data=:memory:'];

  test('a replica does not start', async () => {
    const stderr = await startupError(RSL, ...filesOf(RSL), ...options);
    expect(stderr).toMatch(/Could not write to trace file \/dev\/full/);
  });

  test('a lock server stops', async () => {
    const { code, stdout, stderr } = await ironfleet(LOCK.command, ...filesOf(LOCK), ...options);
    expect(code).toBe(2);
    expect(stdout).toContain('[[EXIT]]');
    expect(stderr).toMatch(/trace file \/dev\/full: .*no space left.*\n$/);
  });
});

// Not even root can delete entries of /proc/self/fd, which exists only on Linux.
test.skipIf(!existsSync('/proc/self/fd'))(
  'a replica in memory must be able to delete its key',
  async () => {
    const [service, key] = filesOf(RSL);
    const file = await open(key);
    const stderr = await startupError(
      RSL,
      service,
      `/proc/${process.pid}/fd/${file.fd}`,
      'data=:memory:',
    );
    await file.close();
    expect(stderr).toMatch(/Could not delete private key file .*safeguard=false/);
  },
);

test.each([LOCK, RSL, SHT])(
  '$command loads neither the protocol nor any checker',
  async ({ type, hostModule }) => {
    const coverage = join(directory, type);
    const env = { NODE_V8_COVERAGE: coverage };
    const server = (services.get(type) as TestService).start(1, [], { env });
    await server.printed('[[READY]]');
    await server.stop();
    const modules = readdirSync(coverage).flatMap((file) => {
      const { result } = JSON.parse(readFileSync(join(coverage, file), 'utf8'));
      return result.map(({ url }: { url: string }) => url.replace(/.*\/dist\//, 'dist/'));
    });
    expect(modules).toContain(hostModule);
    expect(modules.filter((url) => /^dist\/(protocol|refinement)\//.test(url))).toEqual([]);
    // The command line needs the registry, the settings and `isModule` for its arguments, and asks whether it runs from
    // the archive. These load nothing else.
    const forbidden =
      /^dist\/harness\/(?!(cli|main)\.js$|commands\/|[\w/]+\/settings\.js$|registry\/registry\.js$|models\/system\.js$|campaign\/threads\/archive\.js$)/;
    expect(modules.filter((url) => forbidden.test(url))).toEqual([]);
    expect(modules.filter((url) => url.includes('fast-check'))).toEqual([]);
  },
);

test('a host of the hash table in memory prints what the original prints, and keeps its key', async () => {
  const server = new ServerProcess([
    CLI,
    SHT.command,
    ...filesOf(SHT),
    'profile=true',
    'data=:memory:',
  ]);
  await server.printed('[[READY]]');
  const { code, stdout } = await server.stop();
  const lines = stdout.trimEnd().split('\n');
  expect(code).toBe(0);
  expect(lines.slice(0, 4)).toEqual([
    'IronSHTServer program started',
    'Processing command-line arguments',
    'IronFleet program started.',
    '[[READY]]',
  ]);
  expect(lines.at(-1)).toBe('[[EXIT]]');
  expect(lines.find((line) => line.startsWith('Summary:'))).toMatch(/keysAdopted 0/);
  expect(existsSync(filesOf(SHT)[1])).toBe(true);
});

test.each([
  ['rsl-counter-server', ['safeguard=BOOL', 'window=N']],
  ['rsl-kv-server', ['safeguard=BOOL', 'window=N']],
  ['sht-server', ['delegationkeys=N', 'sht-admin']],
])('%s prints its help', async (command, parts) => {
  const { code, stdout } = await ironfleet(command, '--help');
  expect(code).toBe(0);
  for (const part of [command, 'compatible=BOOL', 'exit code', ...parts]) {
    expect(stdout).toContain(part);
  }
  for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(100);
});

test.each<[string, readonly string[], RegExp]>([
  ['no file', [], /missing required argument 'file'/],
  ['a missing file', ['no.trace'], /trace no\.trace: .*no such file/],
  ['an unknown option', ['--fast', 'x'], /unknown option '--fast'/],
])('check-trace rejects %s', async (_, args, message) => {
  const { code, stdout, stderr } = await ironfleet('check-trace', ...args);
  expect(stderr).toMatch(message);
  expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
});
