// @module-tag deep
/** Builds the Dockerfile, and runs the servers of compose.yaml from that image. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { ComposeProject } from '../../harness/dev/testing/containers/compose.ts';
import { buildImage } from '../../harness/dev/testing/containers/image.ts';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { CLI, ironfleet } from '../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';

const COMPOSE_FILE = readFileSync(new URL('compose.yaml', import.meta.url), 'utf8');
const SERVERS = ['kv1', 'kv2', 'kv3'];
const SERVICE_FILE = 'MyKV.IronRSLStore.service.txt';
const PATIENT = { timeout: 60_000, interval: 500 };
const BUILD_TIMEOUT_MS = 30 * 60_000;

describe.skipIf(LACKS.containers)('the servers of the Compose file', () => {
  const directory = testFolder();
  let compose: ComposeProject;

  /** Runs the commands in the file's header that prepare the folder. */
  function createCertificates(): void {
    const commands = COMPOSE_FILE.match(/(?<=^# +)(npx ironfleet|chmod) (.*\\\n)*.*/gm) ?? [];
    const script = commands.join('\n').replace(/^#/gm, '').replaceAll('npx ironfleet', '"$0" "$1"');
    execFileSync('sh', ['-ec', script, process.execPath, CLI], { cwd: directory });
  }

  async function up(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => compose.start(name).printed('Connected to 2 of 2')));
    for (const name of names) expect(await compose.checkHealth(name)).toMatchObject({ code: 0 });
  }

  async function kv(command: string, ...args: string[]): Promise<string> {
    const options = ['--timeout=60', '--key=MyKV.IronRSLStore.client.private.txt'];
    const owner = `${userInfo().uid}`;
    const admin = compose.start('admin', ['kv', command, SERVICE_FILE, ...args, ...options], owner);
    expect(await admin.ended).toMatchObject({ code: 0 });
    return admin.stdout;
  }

  beforeAll(async () => {
    compose = new ComposeProject(COMPOSE_FILE, directory, await buildImage(directory));
    createCertificates();
    compose.createNetwork();
    await up(SERVERS);
  }, BUILD_TIMEOUT_MS);

  afterAll(() => compose?.down());

  test.each(SERVERS)('%s runs without privileges, on a read-only root', async (name) => {
    const { stdout } = await compose.exec(name, ['cat', '/proc/1/status']).ended;
    for (const line of [/^Uid:\t[1-9]/m, /^CapBnd:\t0+$/m, /^NoNewPrivs:\t1$/m])
      expect(stdout).toMatch(line);
    const { stderr } = await compose.exec(name, ['touch', '/tmp/file']).ended;
    expect(stderr).toContain('Read-only file system');
  });

  test('stop cleanly on SIGTERM to process 1, and restart one at a time', async () => {
    for (const name of SERVERS) {
      await kv('set', `stopped/${name}`, 'before');
      expect(await compose.stop(name, 'SIGTERM')).toMatchObject({ code: 0 });
      await up([name]);
    }
    expect(await kv('list', 'stopped/')).toBe(
      SERVERS.map((name) => `stopped/${name}\tbefore\n`).join(''),
    );
  });

  test('keep a write if all are killed', async () => {
    await kv('set', 'killed', 'before');
    await Promise.all(SERVERS.map((name) => compose.stop(name, 'SIGKILL')));
    await up(SERVERS);
    expect(await kv('get', 'killed')).toBe('before');
  });

  test('make a backup that can be restored', async () => {
    await kv('set', 'saved', 'before');
    const { Entrypoint, Env } = compose.image;
    const data = Env.find((each) => each.startsWith('IRONFLEET_DATA='))?.split('=')[1] ?? '';
    const file = `${data}.backup`;
    const backUpLeader = async () => {
      for (const name of SERVERS) {
        const command = [...Entrypoint, 'backup', data, file, '--overwrite', '--json'];
        const result = await compose.exec(name, command).ended;
        expect(result).toMatchObject({ code: 0 });
        if (JSON.parse(result.stdout).leads) return compose.hostPath(name, file);
      }
      throw new Error('No server leads');
    };
    const backup = await vi.waitFor(backUpLeader, PATIENT);

    const restored = await TestService.create('IronRSLStore', join(directory, 'new'), {
      count: 1,
      administrators: 1,
      users: ['client'],
    });
    await restored.startAll([`data=${join(restored.directory, 'data')}`, `restore=${backup}`]);
    const options = ['--timeout=60', `--key=${restored.userFile('client')}`];
    const read = await ironfleet('kv', 'get', restored.serviceFile, 'saved', ...options);
    expect(read).toMatchObject({ code: 0, stdout: 'before' });
  });

  test('fail their health check if nothing listens on its port', async () => {
    await compose.stop('kv1', 'SIGTERM');
    await compose.start('kv1', ['rsl-kv-server', 'http=1234']).printed('Connected to 2 of 2');
    expect(await compose.checkHealth('kv1')).toMatchObject({ code: 1 });
  });
});
