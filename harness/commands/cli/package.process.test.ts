import { execFile, execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import {
  type Ended,
  killServers,
  ServerProcess,
  vacantPorts,
} from '../../testing/serverProcess.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const SOURCES = ['spec', 'protocol', 'impl', 'refinement', 'harness'];
const FILES = ['package.json', 'package-lock.json', 'tsconfig.json', 'README.md', 'LICENSE'];
const INSTALLED = join(ROOT, 'node_modules');

const directory = testFolder();
/** Where the user works. */
let home: string;
let packed: readonly string[];
/** What the compiler says of the programs that the pages show, and of one that uses all ways in. */
let complaints: string;

beforeAll(async () => {
  const tarball = pack(join(directory, 'build'));
  home = join(directory, 'home');
  packed = install(tarball, home);
  const [store = '', server = '', client = ''] = shownIn('impl', 3);
  const [ring = '', vitest = '', fastCheck = '', leases = ''] = shownIn('harness', 4);
  complaints = await compile({
    'store.ts': store,
    'poll.ts': server,
    'vote.ts': client,
    'entries.ts': OTHER_ENTRIES,
    'ring.ts': ring,
    'leases.ts': leases,
    'twoPhase.ts': readFileSync(join(ROOT, 'harness', 'examples', 'twoPhase.ts'), 'utf8'),
    'register.ts': readFileSync(join(ROOT, 'harness', 'examples', 'register.ts'), 'utf8'),
  });
  writeFileSync(join(home, 'ring.test.ts'), vitest);
  writeFileSync(join(home, 'drawn.test.ts'), fastCheck);
}, 600_000);

afterEach(killServers);

/**
 * Commits what stands here to a repository, and lets npm make a package of that as it does for those who
 * install from a Git URL: it clones, installs and builds. Gives the tarball.
 */
function pack(folder: string): string {
  const repository = join(folder, 'repository');
  // Few tests are compiled, which takes long; those that are must not come into the package.
  const isWanted = (path: string) => !path.endsWith('.test.ts') || path.includes('/spec/');
  for (const name of [...SOURCES, ...FILES]) {
    cpSync(join(ROOT, name), join(repository, name), { recursive: true, filter: isWanted });
  }
  // The registry may need them; see vitest.config.ts.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] };
  const run = (command: string, ...args: readonly string[]) =>
    execFileSync(command, args, { cwd: repository, env, stdio: ['ignore', 'ignore', 'inherit'] });
  run('npm', 'pkg', 'delete', ...ONLY_TO_CHECK.map((name) => `devDependencies.${name}`));
  run('git', 'init', '--quiet');
  run('git', 'add', '.');
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.org'];
  run('git', ...author, 'commit', '--quiet', '--no-gpg-sign', '--message=All');
  const options = [
    '--allow-git=all',
    '--prefer-offline',
    '--no-update-notifier',
    '--loglevel=error',
  ];
  const url = `git+${pathToFileURL(repository)}`;
  run('npm', 'pack', url, `--pack-destination=${folder}`, ...options);
  const tarball = readdirSync(folder).find((name) => name.endsWith('.tgz'));
  return join(folder, tarball ?? 'no tarball');
}

/** Large packages without which the project can be built. */
const ONLY_TO_CHECK = ['@biomejs/biome', '@vitest/coverage-v8', 'knip'];

/**
 * Installs the package and the packages that it says it needs, as npm would, but those from here
 * rather than from a registry. Gives the names of the files in the package.
 */
function install(tarball: string, folder: string): readonly string[] {
  const modules = join(folder, 'node_modules');
  mkdirSync(modules, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  execFileSync('tar', ['-xzf', tarball, '-C', modules]);
  const own = join(modules, 'ironfleet');
  renameSync(join(modules, 'package'), own);
  const { dependencies } = JSON.parse(readFileSync(join(own, 'package.json'), 'utf8'));
  const files = readdirSync(own, { recursive: true, encoding: 'utf8' });
  const link = (name: string, into: string) => {
    mkdirSync(dirname(join(into, name)), { recursive: true });
    symlinkSync(join(INSTALLED, name), join(into, name));
  };
  const others = ['@types/node', 'vitest', '@fast-check/vitest'];
  for (const name of [...Object.keys(dependencies), ...others]) {
    if (name !== 'fast-check') link(name, modules);
  }
  link('fast-check', join(own, 'node_modules'));
  installOtherFastCheck(join(modules, 'fast-check'));
  return files;
}

/**
 * The project's own fast-check is another than that of the package. To the compiler it differs as version 5
 * does, which itself needs Node 22.
 */
function installOtherFastCheck(folder: string): void {
  cpSync(join(INSTALLED, 'fast-check'), folder, { recursive: true, dereference: true });
  const replace = (name: string, old: string | RegExp, text: string) => {
    const path = join(folder, name);
    const before = readFileSync(path, 'utf8');
    const after = before.replace(old, text);
    if (after === before) throw new Error(`${name} of fast-check has changed`);
    writeFileSync(path, after);
  };
  replace('package.json', /"version": "[^"]+"/, '"version": "5.0.0"');
  replace(
    join('lib', 'fast-check.d.ts'),
    'context: unknown | undefined): Stream<',
    'context: unknown | undefined): IteratorObject<',
  );
}

/** The programs that the page of a folder shows, in order. */
function shownIn(folder: string, count: number): readonly string[] {
  const page = join(home, 'node_modules', 'ironfleet', folder, 'README.md');
  const programs = [...readFileSync(page, 'utf8').matchAll(/```ts\n([\s\S]*?)```/g)];
  expect(programs).toHaveLength(count);
  return programs.map(([, program = '']) => program);
}

/** Runs something of Node in the user's folder. */
const node = (...args: readonly string[]): Promise<Ended> =>
  new Promise((resolve) => {
    const child = execFile(process.execPath, args, { cwd: home }, (_error, stdout, stderr) => {
      resolve({ code: child.exitCode ?? child.signalCode ?? 'nothing', stdout, stderr });
    });
  });

/** As strict as a user can be, with the declarations of packages checked, too. */
const STRICT = {
  compilerOptions: {
    target: 'es2023',
    lib: ['es2023'],
    types: ['node'],
    module: 'nodenext',
    strict: true,
    noUncheckedIndexedAccess: true,
    exactOptionalPropertyTypes: true,
    noImplicitOverride: true,
    noPropertyAccessFromIndexSignature: true,
    verbatimModuleSyntax: true,
    isolatedModules: true,
    erasableSyntaxOnly: true,
    skipLibCheck: false,
  },
  include: ['*.ts'],
};

/** Compiles the user's programs; gives what the compiler complains of. */
async function compile(programs: Readonly<Record<string, string>>): Promise<string> {
  for (const [name, text] of Object.entries(programs)) writeFileSync(join(home, name), text);
  writeFileSync(join(home, 'tsconfig.json'), JSON.stringify(STRICT));
  const { stdout } = await node(join(INSTALLED, 'typescript', 'bin', 'tsc'), '-p', '.');
  return stdout;
}

/** Uses what else the package offers, by all its ways in. */
const OTHER_ENTRIES = `
import * as fc from 'fast-check';
import { checkService } from 'ironfleet/harness/apps/checkService';
import { runBatch } from 'ironfleet/harness/campaign/batch';
import { CounterService, createCerts, KeyValueService, KvClient, UsageError } from 'ironfleet';
import type { ConnectOptions, Fate, ServiceClass } from 'ironfleet';
import { Transport } from 'ironfleet/impl/framework/transport';
import { rsl } from 'ironfleet/protocol/rsl/rsl';
import { checkedService } from 'ironfleet/refinement/apps/checkedService';
import { counter } from 'ironfleet/spec/apps/counter';
import ring from './ring.js';

export const property = fc.property(ring.behaviours(), (behaviour) => behaviour.check());
export const finding = checkService(CounterService, counter, { requests: fc.uint8Array(), runs: 9 });
export const used = [runBatch, createCerts, KvClient, UsageError, Transport, rsl];
export const services: readonly ServiceClass[] = [CounterService, KeyValueService];
export const checked = checkedService(CounterService, counter).initialize();
export const options: ConnectOptions = { timeout: 5 };
export const fate: Fate = 'unknown';
console.log(Buffer.from(checked.handleRequest(new Uint8Array(8))).toString('hex'), finding);
`;

describe('the packed package', () => {
  test('holds what it needs, and no tests, mutants or benchmarks', () => {
    const command = join(home, 'node_modules', 'ironfleet', 'dist', 'harness', 'cli.js');
    expect(statSync(command).mode & 0o111).toBe(0o111);
    const unwanted =
      /\.test\.|harness\/(mutants|bench|testing)\/.*\.[jt]s|\.js\.map$|tsbuildinfo|tsconfig/;
    expect(packed.filter((name) => unwanted.test(name))).toEqual([]);
  });

  test('holds whatever its pages link to', () => {
    const own = join(home, 'node_modules', 'ironfleet');
    const links = packed
      .filter((name) => name.endsWith('.md'))
      .flatMap((page) =>
        [...readFileSync(join(own, page), 'utf8').matchAll(/\]\((?!https?:|#)([^)#]+)/g)].map(
          ([, target = '']) => join(dirname(page), target),
        ),
      );
    expect(links).toEqual(expect.arrayContaining(['spec/README.md', 'spec/lock/service.ts']));
    expect(links.filter((target) => !existsSync(join(own, target)))).toEqual([]);
  });

  test('always runs with a fast-check that it knows, whichever a project has', () => {
    const own = join(home, 'node_modules', 'ironfleet', 'package.json');
    const { dependencies, peerDependencies } = JSON.parse(readFileSync(own, 'utf8'));
    expect(dependencies['fast-check']).toMatch(/^\^4\./);
    // Package managers would give it the project's own in place of that.
    expect(peerDependencies).not.toHaveProperty('fast-check');
  });

  test('leads editors from its declarations to its sources', () => {
    const map = join(home, 'node_modules', 'ironfleet', 'dist', 'impl', 'index.d.ts.map');
    const { sources } = JSON.parse(readFileSync(map, 'utf8'));
    expect(sources).toHaveLength(1);
    expect(existsSync(join(dirname(map), sources[0]))).toBe(true);
  });

  test('can be imported by all its ways in, and passes the strictest compiler', async () => {
    expect(complaints).toBe('');
    const { stdout, stderr } = await node('entries.js');
    expect({ stdout, stderr }).toEqual({ stdout: '0000000000000001 undefined\n', stderr: '' });
  });

  test('does not take just anything for a class of services', async () => {
    const wrong = `import { defineServer } from 'ironfleet'; await defineServer(class {});`;
    expect(await compile({ 'wrong.ts': wrong })).toMatch(/^wrong\.ts\(1,.*'ServiceClass/m);
    rmSync(join(home, 'wrong.ts'));
    const forced = `import { defineServer } from 'ironfleet'; await defineServer(class {}, []);`;
    writeFileSync(join(home, 'forced.mjs'), forced);
    const { code, stderr } = await node('forced.mjs');
    expect(code).toBe(1);
    expect(stderr).toContain('TypeError: A class of services has a static serviceName');
  });

  test('makes a replicated service of the file that its page shows', async () => {
    const addresses = (await vacantPorts(3)).map(
      (port, index) => `addr${index + 1}=127.0.0.1 port${index + 1}=${port}`,
    );
    const settings = `name=Local type=IronRSLPoll outputdir=ironfleet-poll ${addresses.join(' ')}`;
    const cli = join('node_modules', 'ironfleet', 'dist', 'harness', 'cli.js');
    expect(await node(cli, 'create-certs', ...settings.split(' '))).toMatchObject({ code: 0 });
    const file = (name: string) => join(home, 'ironfleet-poll', `Local.IronRSLPoll.${name}.txt`);
    const start = (number: number, ...options: readonly string[]) => {
      const files = [file('service'), file(`server${number}.private`)];
      return new ServerProcess([join(home, 'poll.js'), ...files, ...options], {});
    };
    const servers = [start(1), start(2, 'verbose=true'), start(3)];
    await Promise.all(servers.map((each) => each.printed('[[READY]]')));
    const voted = await node('vote.js');
    expect(voted).toEqual({ code: 0, stdout: 'tea: 1\ncoffee: 1\ntea: 2\n', stderr: '' });
    await servers[0]?.stop('SIGKILL');
    expect((await node('vote.js')).stdout).toBe('tea: 3\ncoffee: 2\ntea: 4\n');
    const ended = await Promise.all(servers.slice(1).map((each) => each.stop('SIGINT')));
    for (const { code, stdout } of ended) {
      expect(code).toBe(0);
      expect(stdout).toMatch(/^IronRSLPollServer program started\nProcessing .*\nDeleted .*\n/);
      expect(stdout).toMatch(/\nSummary: .*\n\[\[EXIT\]\]\n$/);
    }
  });

  test.each<[string, readonly string[], RegExp]>([
    ['a missing argument', ['x.txt'], /^ERROR - The private key file is missing; add --help/],
    ['a flag', ['x.txt', 'y.txt', '--fast'], /^ERROR - There is no option --fast; add --help/],
    ['an unknown option', ['x.txt', 'y.txt', 'prot=1'], /^ERROR - .* did you mean port=\?/],
    ['a missing file', ['x.txt', 'y.txt'], /^ERROR - .*service file x\.txt: there is no such file/],
  ])('whose service is started with %s says so in one line', async (_, args, message) => {
    const { code, stderr } = await node('poll.js', ...args);
    expect(code).toBe(2);
    expect(stderr).toMatch(message);
    expect(stderr.split('\n').length).toBe(2);
  });

  test('whose service explains itself, also where it is told nothing', async () => {
    const { code, stdout } = await node('poll.js', '--help');
    expect(code).toBe(0);
    expect(await node('poll.js')).toMatchObject({ code: 2, stderr: stdout });
    expect(stdout).toMatch(/^Usage: node poll\.js <service> <private> \[key=value\.\.\.\]\n/);
    for (const part of ['safeguard=BOOL', 'type=IronRSLPoll', 'exit code']) {
      expect(stdout).toContain(part);
    }
  });
});

describe("a system of one's own", () => {
  const CLI = join('node_modules', 'ironfleet', 'dist', 'harness', 'cli.js');
  const RULE = 'the token goes from its owner to the next host in the ring';
  const suite = (name: string) =>
    // Machines may be slow.
    node(join('node_modules', 'vitest', 'vitest.mjs'), 'run', name, '--testTimeout=120000');

  test('does what its page says, until it is repaired', async () => {
    const page = readFileSync(join(home, 'ring.ts'), 'utf8');
    expect(page).toBe(readFileSync(join(ROOT, 'harness', 'examples', 'ring.ts'), 'utf8'));
    for (const command of ['campaign ./ring.ts', 'replay ring.failure.json', 'explore ./ring.ts']) {
      const { code, stdout } = await node(CLI, ...command.split(' '));
      expect({ command, code, said: stdout.includes(RULE) }).toEqual({
        command,
        code: 1,
        said: true,
      });
    }
    for (const name of ['ring.test.ts', 'drawn.test.ts']) {
      const { code, stderr } = await suite(name);
      expect(code).toBe(1);
      expect(stderr).toMatch(/\w thanks +receives thanks\(round \d+\) from \w.*✗ refused/);
    }
    writeFileSync(join(home, 'ring.ts'), page.replace('<= state.round + 1', '=== state.round + 1'));
    for (const command of [
      'replay ring.failure.json',
      'campaign ./ring.ts --runs 300 --require-coverage',
      'explore ./ring.ts',
    ]) {
      expect({ command, ...(await node(CLI, ...command.split(' '))) }).toMatchObject({
        command,
        code: 0,
      });
    }
    expect(await suite('ring.test.ts')).toMatchObject({ code: 0 });
  });

  test('runs as servers, whose traces are checked', async () => {
    const program = [join(home, CLI), 'serve', join(home, 'twoPhase.ts')];
    const service = await TestService.create('TwoPhaseCommit' as never, home, {
      count: 2,
      program,
    });
    const servers = await service.startAll((number) => [`trace=${service.traceFile(number)}`]);
    await Promise.all(servers.map((each) => each.printed('Connected to 1 of 1')));
    for (const { code, stdout } of await Promise.all(servers.map((each) => each.stop('SIGTERM')))) {
      expect(code).toBe(0);
      expect(stdout).toMatch(/Summary: steps \d+/);
    }
    const checked = await node(CLI, 'check-trace', './twoPhase.ts', '1.trace', '2.trace');
    expect(checked).toMatchObject({ code: 0, stdout: expect.stringContaining('LEGAL') });
  });
});
