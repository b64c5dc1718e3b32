import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { readServiceIdentity } from '../../../impl/identity/identity.ts';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { CLI, ironfleet } from '../../testing/serverProcess.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { until } from '../../testing/transports.ts';

const home = testFolder();
const commands = new Set<ChildProcess>();

afterEach(() => {
  // Its servers end with it.
  for (const child of commands) child.kill('SIGKILL');
});

type Event = { readonly event: string; readonly server?: string } & Record<string, unknown>;

/** A command that runs servers, and the events that it has told of. */
class Running {
  readonly events: Event[] = [];
  readonly child: ChildProcess;
  #rest = '';

  constructor(...args: readonly string[]) {
    const child = spawn(process.execPath, [CLI, 'local', ...args, '--json'], {
      cwd: home,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.child = child;
    commands.add(child);
    child.once('exit', () => commands.delete(child));
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (this.#rest + text).split('\n');
      this.#rest = lines.pop() ?? '';
      this.events.push(...lines.map((line) => JSON.parse(line) as Event));
    });
  }

  type(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  /** Waits for an event like this, after those that came before. */
  async tells(like: Partial<Event>): Promise<Event> {
    const isLike = (event: Event) =>
      Object.entries(like).every(([field, value]) => event[field] === value);
    await until(() => this.events.some(isLike) || this.child.exitCode !== null);
    const found = this.events.findIndex(isLike);
    expect(this.events).toContainEqual(expect.objectContaining(like));
    return this.events.splice(0, found + 1).at(-1) as Event;
  }

  /** The processes of its servers, by their names. */
  get processes(): readonly number[] {
    return this.events.flatMap(({ event, pid }) => (event === 'started' ? [Number(pid)] : []));
  }

  async ended(): Promise<number | null> {
    if (this.child.exitCode === null) await once(this.child, 'exit');
    return this.child.exitCode;
  }
}

const runs = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

describe('ironfleet local', () => {
  test('runs a service whose servers end with it, however it ends, and goes on with its keys', async () => {
    const first = new Running('lock', '--data', 'lock');
    await until(() => first.events.some(({ event }) => event === 'ready'));
    const { processes } = first;
    expect(processes).toHaveLength(3);
    await first.tells({ event: 'role', role: 'holds the lock' });
    const { servers } = await first.tells({ event: 'ready', folder: 'lock' });
    expect(await ironfleet('local', 'lock', '--data', join(home, 'lock'))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('Another process uses the data folder'),
    });
    expect(readFileSync(join(home, 'lock', '.gitignore'), 'utf8')).toMatch(/^\*$/m);
    first.child.kill('SIGKILL');
    await until(() => !processes.some(runs));

    const second = new Running('lock', '--data', 'lock');
    expect(await second.tells({ event: 'ready' })).toMatchObject({ servers });
    second.type('kill 2');
    expect(await second.tells({ event: 'ended', server: 'server2' })).toMatchObject({
      signal: 'SIGKILL',
      isWanted: true,
      running: ['server1', 'server3'],
    });
    second.type('help');
    const { commands } = await second.tells({ event: 'help' });
    expect(Object.keys(commands ?? {})).toEqual(['kill 1', 'stop 1', 'start 1', 'exit']);
    second.type('exit');
    await second.tells({ event: 'stopped' });
    expect(await second.ended()).toBe(0);
  });

  test('puts new servers in the place of those that lost their disks, and old files lead there', async () => {
    const running = new Running('kv', '--data', 'kv');
    const { serviceFile } = await running.tells({ event: 'ready' });
    const service = readServiceIdentity(join(home, String(serviceFile)));
    const client = await KvClient.connect(service);
    await client.set('colour', 'blue');
    for (const [old, by] of ['server4', 'server5', 'server6'].entries()) {
      const server = `server${old + 1}`;
      running.type(`lose ${old + 1}`);
      await running.tells({ event: 'ended', server });
      running.type(`start ${old + 1}`);
      await running.tells({ event: 'lost', server });
      running.type(`replace ${old + 1}`);
      await running.tells({ event: 'replaced', server, by });
    }
    expect(await client.get('colour')).toBe('blue');
    client.close();
    const late = await KvClient.connect(service);
    expect(await late.get('colour')).toBe('blue');
    late.close();
    running.type('lose 9');
    await running.tells({ event: 'refused' });
    running.child.kill('SIGINT');
    expect(await running.ended()).toBe(0);
  });

  test("runs a user's own class, and tells why a server ended", async () => {
    writeFileSync(join(home, 'fragile.mjs'), FRAGILE);
    const running = new Running('./fragile.mjs', '--servers', '1');
    const { serviceFile } = await running.tells({ event: 'ready' });
    expect(serviceFile).toBe('ironfleet-fragile/Local.IronRSLFragile.service.txt');
    const { RslClient } = await import('../../../impl/rsl/client/client.ts');
    const client = await RslClient.connect(join(home, String(serviceFile)));
    const answer = client.submit(new Uint8Array(3)).catch(() => 'none');
    const { code, lastLines } = await running.tells({ event: 'ended', isWanted: false });
    client.close();
    expect(await answer).toBe('none');
    expect(code).toBe(1);
    expect(lastLines).toContainEqual(expect.stringContaining('it has 3 bytes'));
    running.child.stdin?.end();
    expect(await running.ended()).toBe(1);
  });

  test('refuses what cannot be, and says what to do', async () => {
    const taken = createServer().listen(0, '127.0.0.1');
    await once(taken, 'listening');
    const { port } = taken.address() as { port: number };
    const refusals = await Promise.all([
      ironfleet('local', 'kw'),
      ironfleet('local', 'lock', '--data', join(home, 'taken'), '--port', `${port}`),
      ironfleet('local', 'lock', '--data', '/dev/null/lock'),
    ]);
    taken.close();
    expect(refusals.map(({ code, stderr }) => [code, stderr])).toEqual([
      [2, expect.stringContaining('There is no service "kw"; did you mean kv?')],
      [2, expect.stringContaining(`Port ${port} is in use by another program`)],
      [2, expect.stringContaining('Could not use folder /dev/null/lock')],
    ]);
    const other = await ironfleet('local', 'kv', '--data', join(home, 'taken'));
    expect(other).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('has another service'),
    });
  });
});

const FRAGILE = `
import { defineServer } from ${JSON.stringify(new URL('../../../dist/impl/index.js', import.meta.url).href)};
class Fragile {
  static serviceName = 'Fragile';
  static initialize() { return new Fragile(); }
  static deserialize() { return new Fragile(); }
  serialize() { return new Uint8Array(0); }
  handleRequest(request) { throw new Error('it has ' + request.length + ' bytes'); }
}
await defineServer(Fragile);
`;
