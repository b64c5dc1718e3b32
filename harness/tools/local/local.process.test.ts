import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { readServiceIdentity } from '../../../impl/identity/identity.ts';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import tickets from '../../dev/testing/checkers/tickets.ts';
import { CLI, ironfleet } from '../../dev/testing/serverProcess.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { SystemClient } from '../../models/serve/systemClient.ts';

const home = testFolder();
const commands = new Set<ChildProcess>();

afterEach(() => {
  // The servers exit with their parent.
  for (const child of commands) child.kill('SIGKILL');
});

type Event = { readonly event: string; readonly server?: string } & Record<string, unknown>;

/** A running `ironfleet local`, and the events that it has printed. */
class LocalCommand {
  readonly events: Event[] = [];
  readonly child: ChildProcess;
  #partialLine = '';

  constructor(...args: readonly string[]) {
    const child = spawn(process.execPath, [CLI, 'local', ...args, '--json'], {
      cwd: home,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.child = child;
    commands.add(child);
    child.once('exit', () => commands.delete(child));
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (this.#partialLine + text).split('\n');
      this.#partialLine = lines.pop() ?? '';
      this.events.push(...lines.map((line) => JSON.parse(line) as Event));
    });
  }

  type(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  /** Waits for a matching event. Consumes it and all earlier events. */
  async waitFor(pattern: Partial<Event>): Promise<Event> {
    const matches = (event: Event) =>
      Object.entries(pattern).every(([field, value]) => event[field] === value);
    await until(() => this.events.some(matches) || this.child.exitCode !== null);
    const index = this.events.findIndex(matches);
    expect(this.events).toContainEqual(expect.objectContaining(pattern));
    return this.events.splice(0, index + 1).at(-1) as Event;
  }

  /** The process ids of the servers. */
  get pids(): readonly number[] {
    return this.events.flatMap(({ event, pid }) => (event === 'started' ? [Number(pid)] : []));
  }

  async ended(): Promise<number | null> {
    if (this.child.exitCode === null) await once(this.child, 'exit');
    return this.child.exitCode;
  }
}

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

describe('ironfleet local', () => {
  test('leaves no servers behind, even when killed, and resumes with the same keys', async () => {
    const first = new LocalCommand('lock', '--data', 'lock');
    await until(() => first.events.some(({ event }) => event === 'ready'));
    const { pids } = first;
    expect(pids).toHaveLength(3);
    await first.waitFor({ event: 'role', role: 'holds the lock' });
    const { servers } = await first.waitFor({ event: 'ready', folder: 'lock' });
    expect(await ironfleet('local', 'lock', '--data', join(home, 'lock'))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('Another process uses the data folder'),
    });
    expect(readFileSync(join(home, 'lock', '.gitignore'), 'utf8')).toMatch(/^\*$/m);
    first.child.kill('SIGKILL');
    await until(() => !pids.some(isAlive));

    const second = new LocalCommand('lock', '--data', 'lock');
    expect(await second.waitFor({ event: 'ready' })).toMatchObject({ servers });
    second.type('kill 2');
    expect(await second.waitFor({ event: 'ended', server: 'server2' })).toMatchObject({
      signal: 'SIGKILL',
      isWanted: true,
      running: ['server1', 'server3'],
    });
    second.type('help');
    const { commands } = await second.waitFor({ event: 'help' });
    expect(Object.keys(commands ?? {})).toEqual(['kill 1', 'stop 1', 'start 1', 'exit']);
    second.type('exit');
    await second.waitFor({ event: 'stopped' });
    expect(await second.ended()).toBe(0);
  });

  test('replaces servers that lost their disks, and old service files still work', {
    tags: 'deep',
  }, async () => {
    const local = new LocalCommand('kv', '--data', 'kv');
    const { serviceFile } = await local.waitFor({ event: 'ready' });
    const service = readServiceIdentity(join(home, String(serviceFile)));
    const client = await KvClient.connect(service);
    await client.set('colour', 'blue');
    for (const [old, by] of ['server4', 'server5', 'server6'].entries()) {
      const server = `server${old + 1}`;
      local.type(`lose ${old + 1}`);
      await local.waitFor({ event: 'ended', server });
      local.type(`start ${old + 1}`);
      await local.waitFor({ event: 'lost', server });
      local.type(`replace ${old + 1}`);
      await local.waitFor({ event: 'replaced', server, by });
    }
    expect(await client.get('colour')).toBe('blue');
    client.close();
    const late = await KvClient.connect(service);
    expect(await late.get('colour')).toBe('blue');
    late.close();
    local.type('lose 9');
    await local.waitFor({ event: 'refused' });
    local.child.kill('SIGINT');
    expect(await local.ended()).toBe(0);
  });

  test('runs a user-defined service, and reports why a server exited', {
    tags: 'deep',
  }, async () => {
    writeFileSync(join(home, 'fragile.mjs'), FRAGILE);
    const local = new LocalCommand('./fragile.mjs', '--servers', '1');
    const { serviceFile } = await local.waitFor({ event: 'ready' });
    expect(serviceFile).toBe('ironfleet-fragile/Local.IronRSLFragile.service.txt');
    const { RslClient } = await import('../../../impl/rsl/client/client.ts');
    const client = await RslClient.connect(join(home, String(serviceFile)));
    const reply = client.submit(new Uint8Array(3)).catch(() => 'none');
    const { code, lastLines } = await local.waitFor({ event: 'ended', isWanted: false });
    client.close();
    expect(await reply).toBe('none');
    expect(code).toBe(1);
    expect(lastLines).toContainEqual(expect.stringContaining('it has 3 bytes'));
    local.child.stdin?.end();
    expect(await local.ended()).toBe(1);
  });

  test('keeps the durable fields of a described system, until --fresh', {
    tags: 'deep',
  }, async () => {
    const module = join(dirname(CLI), 'dev/testing/checkers/tickets.js');
    const takeTicket = async (): Promise<unknown> => {
      const service = join(home, 'ironfleet-tickets/Local.Tickets.service.txt');
      const client = await SystemClient.connect(tickets, service);
      const reply = await client.submit({ type: 'take', id: 1 }).finally(() => client.close());
      return reply.type === 'ticket' && reply.number;
    };
    const numbers: unknown[] = [];
    for (const options of [[], [], ['--fresh']]) {
      const local = new LocalCommand(module, '--trace', ...options);
      expect((await local.waitFor({ event: 'ready' }))['servers']).toHaveLength(1);
      numbers.push(await takeTicket());
      if (numbers.length === 1) {
        local.type('kill 1');
        await local.waitFor({ event: 'ended' });
        local.type('start 1');
        numbers.push(await takeTicket());
      }
      local.type('exit');
      expect(await local.ended()).toBe(0);
    }
    expect(numbers).toEqual([1, 2, 3, 1]);
  });

  test('rejects invalid arguments with advice', async () => {
    const blocker = createServer().listen(0, '127.0.0.1');
    await once(blocker, 'listening');
    const { port } = blocker.address() as { port: number };
    const results = await Promise.all([
      ironfleet('local', 'kw'),
      ironfleet('local', 'lock', '--data', join(home, 'taken'), '--port', `${port}`),
      ironfleet('local', 'lock', '--data', '/dev/null/lock'),
    ]);
    blocker.close();
    expect(results.map(({ code, stderr }) => [code, stderr])).toEqual([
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
  handleRequest(request) { console.error('it has ' + request.length + ' bytes'); process.exit(1); }
}
await defineServer(Fragile);
`;
