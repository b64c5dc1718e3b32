// @module-tag deep
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { ROOT } from './dev/testing/pages.ts';
import {
  freePorts,
  ironfleet,
  killServers,
  type ServerProcess,
} from './dev/testing/serverProcess.ts';
import { type ServiceType, TestService } from './dev/testing/servers/testService.ts';
import { WINE_PREFIX, WindowsMachine, windowsProject } from './dev/testing/wine.ts';

let project: string;
let windows: WindowsMachine;

beforeEach(({ skip }) => {
  skip(WINE_PREFIX === '', 'needs Wine: .ci/run deep windows');
  project = windowsProject();
  windows = new WindowsMachine(project);
});

afterEach(() => {
  killServers();
  windows?.shutDown();
});

async function outputOf(program: ServerProcess, exitCode = 0): Promise<string> {
  const { code, stdout, stderr } = await program.ended;
  expect(code, stdout + stderr).toBe(exitCode);
  return stdout + stderr;
}

/** Runs a command on Windows. Its arguments must have no spaces. */
const run = (command: string, exitCode = 0) =>
  outputOf(windows.ironfleet(...command.split(' ')), exitCode);

async function ready(server: ServerProcess): Promise<ServerProcess> {
  await server.printed('[[READY]]');
  return server;
}

const copyExample = (name: string, path = name) =>
  cpSync(join(ROOT, 'harness/examples', name), join(project, path), { recursive: true });

const filesOf = (type: ServiceType) => [
  `Test.${type}.service.txt`,
  `Test.${type}.server1.private.txt`,
];

describe('checks', () => {
  test.each(['lock', 'coordination'])('a campaign of %s is green', async (service) => {
    expect(await run(`campaign ${service} --seed 1 --runs 2 --jobs 1`)).toContain('GREEN: every');
  });

  test("a model's failure replays by the printed command, and on Linux", async () => {
    copyExample('ring.ts', 'my models/ring.ts');
    const options = ['--seed', '1', '--jobs', '1', '--failure-file', 'my failures\\ring.json'];
    const found = await outputOf(
      windows.ironfleet('campaign', 'my models\\ring.ts', ...options),
      1,
    );
    expect(found).toContain('clause: my models/ring.ts:');
    const [, args] = /see it again with: (?:npx )?ironfleet (.*)/.exec(found) ?? [];
    const line = `C:\\node\\node.exe node_modules/ironfleet/dist/harness/cli.js ${args}`;
    const inCmd = `child_process.exec(${JSON.stringify(line)}).stdout.pipe(process.stdout)`;
    expect(await outputOf(windows.node('-e', inCmd))).toContain('violation at step 5');
    const onLinux = await ironfleet('replay', join(project, 'my failures/ring.json'));
    expect(onLinux.stdout).toContain('violation at step 5');
  });

  test('a model is explored', async () => {
    copyExample('ring.ts');
    expect(await run('explore .\\ring.ts', 1)).toContain('the token goes from its owner');
  });

  test('the lock is proved', async () => {
    expect(await run('prove lock')).toMatch(/^PROVED/m);
  });

  test('real databases and `crash` refer to WSL', async () => {
    copyExample('bank');
    expect(await run('campaign bank\\bank.ts', 2)).toContain('WSL');
    expect(await run('crash lock', 2)).toContain('WSL');
  });
});

describe.each([[[]], [['data=data\\1']]])(
  'beside a server on Linux, with options %j',
  (options) => {
    async function startPair(type: ServiceType, command: string) {
      const service = await TestService.create(type, project, { count: 2 });
      const onLinux = service.start(2, options.length > 0 ? [`data=${project}/data/2`] : []);
      await ready(windows.ironfleet(command, ...filesOf(type), ...options));
      return ready(onLinux);
    }

    test('the lock goes around', async () => {
      const onLinux = await startPair('IronLock', 'lock-server');
      await onLinux.printed(/(I hold the lock!\n[\s\S]*){2}/);
    });

    test.each([
      ['IronSHT', 'sht-server', 'sht'],
      ['IronRSLStore', 'rsl-kv-server', 'kv'],
    ] as const)('%s serves a client', async (type, server, client) => {
      await startPair(type, server);
      const [service] = filesOf(type);
      await run(`${client} set ${service} 7 blue`);
      expect((await ironfleet(client, 'get', join(project, service), '7')).stdout).toContain(
        'blue',
      );
    });
  },
);

test('`local` creates keys, and stops a server cleanly', async () => {
  const [port] = await freePorts(1);
  const local = windows.ironfleet(...`local counter --servers 1 --trace --port ${port}`.split(' '));
  await local.printed('Ctrl-C stops all servers');
  const service = join(project, 'ironfleet-counter/Local.IronRSLCounter.service.txt');
  expect(await ironfleet('counter', service)).toMatchObject({ code: 0 });
  windows.type('stop 1');
  await local.printed('server1 is stopped');
  expect(readFileSync(join(project, 'ironfleet-counter/server1.trace'), 'utf8')).toContain(
    '{"end":true',
  );
  await run('check-trace ironfleet-counter');
});

test('a file is created again although another thread holds the removed one for a moment', async () => {
  const program = `const { NodeDisk } = await import('./node_modules/ironfleet/dist/impl/storage/nodeDisk.js');
    const hold = "fs = require('fs'); setTimeout(fs.closeSync, 1000, fs.openSync('f', 'w'));"
      + "require('worker_threads').parentPort.postMessage('held')";
    await events.once(new worker_threads.Worker(hold, { eval: true, execArgv: [] }), 'message');
    const disk = new NodeDisk('.');
    disk.remove('f');
    disk.create('f').append([Buffer.from('new')]);`;
  await outputOf(windows.node('--input-type=module', '-e', program));
  expect(readFileSync(join(project, 'f'), 'utf8')).toBe('new');
});

describe('a data folder', () => {
  const FILES = filesOf('IronRSLStore');
  const start = (machine = windows, ...options: string[]) =>
    machine.ironfleet('rsl-kv-server', ...FILES, 'data=d', ...options);

  beforeEach(async () => {
    await TestService.create('IronRSLStore', project, { count: 1 });
  });

  test('is free at once after a crash, and keeps what was written', async () => {
    const first = await ready(start());
    await ironfleet('kv', 'set', join(project, FILES[0]), 'colour', 'blue');
    await first.stop('SIGKILL');
    const second = await ready(start());
    expect(second.stdout + second.stderr).not.toContain('Waiting for up to');
    await run('backup d copy');
    expect(readFileSync(join(project, 'copy'), 'latin1')).toContain('blue');
  });

  test('admits no second server, even of a machine with the same name and boot time', async () => {
    await ready(start());
    const twin = new WindowsMachine(project);
    onTestFinished(() => twin.shutDown());
    const port = `port=${await freePorts(1)}`;
    expect(await outputOf(start(windows, port), 2)).toContain('Another process uses the data');
    expect(await outputOf(start(twin, port), 2)).toMatch(/Another process on \S+ uses the data/);
  });

  test('gives a backup only to a process that can read it', async () => {
    await ready(start());
    const lock = readdirSync(join(project, 'd')).find((name) => name.startsWith('lock-'));
    const request = (secret: string) => `
      const marker = fs.readdirSync(os.tmpdir()).find((name) => name.startsWith('ironfleet-lock-'));
      const socket = net.connect(path.normalize('//./pipe/' + marker));
      socket.write(Buffer.concat([${secret}, Buffer.from('backup\\n')]));
      socket.pipe(process.stdout);`;
    const replyTo = (secret: string) => outputOf(windows.node('-e', request(secret)));
    expect(await replyTo(`fs.readFileSync('d/${lock}')`)).toContain('ironfleet-backup');
    expect(await replyTo('Buffer.alloc(16)')).toBe('');
  });

  test.each([
    ['shared', 0],
    ['exclusively', 0x1000_0000],
  ])('serves and restarts while a scanner keeps opening its files %s', async (_, flags) => {
    await (await ready(start(windows, 'trace=t'))).stop('SIGKILL');
    writeFileSync(join(project, 'd/manifest.ironfleet-new'), 'left by a crash');
    const scanner = `setInterval(() => {
        for (const file of [...fs.readdirSync('.'), ...fs.readdirSync('d').map((name) => 'd/' + name)]) {
          if (/^(?:d.|Test|t$)/.test(file))
            fs.open(file, ${flags}, (error, fd) => error || setTimeout(fs.closeSync, 400, fd));
        }
        console.log('[[READY]]');
      }, 500);`;
    await ready(windows.node('-e', scanner));
    const server = await ready(start(windows, 'trace=t'));
    await run(`kv set ${FILES[0]} colour blue`);
    expect(server.stdout + server.stderr).not.toMatch(/EPERM|EBUSY/);
  });
});
