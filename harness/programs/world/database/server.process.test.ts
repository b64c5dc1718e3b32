import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { digestsOf } from '../../../dev/testing/durability/digests.ts';
import { ROOT } from '../../../dev/testing/pages.ts';
import { projectWith, simulate } from '../../../dev/testing/programs.ts';
import { CLI } from '../../../dev/testing/serverProcess.ts';
import { plainServer } from '../../../dev/testing/servers/databases.ts';
import { Random } from '../../../simulator/random.ts';
import { DATABASE_KINDS, type DatabaseKind, postgres } from '../../databases/definitions.ts';

const WAIT = { timeout: 120_000, interval: 50 };

/**
 * A client program. Its arguments are the database kind, the driver's options, and statements prefixed with a session
 * number.
 */
const CLIENT = `
  const [kind, options, ...statements] = process.argv.slice(2);
  const connect = {
    async postgres(options) {
      const client = new (await import('pg')).default.Client({ user: 'postgres', ...options });
      await client.on('error', () => {}).connect();
      return async (sql) => [await client.query(sql)].flat().at(-1).rows;
    },
    async mariadb(options) {
      const client = await (await import('mysql2/promise')).createConnection({ user: 'root', database: 'app', ...options });
      return async (sql) => (await client.query(sql))[0];
    },
    async redis(options) {
      const client = new (await import('ioredis')).Redis(options);
      return (command) => client.call(...command.split(' '));
    },
  }[kind];
  const sessions = [];
  for (const each of statements) {
    sessions[each[0]] ??= await connect(JSON.parse(options));
    console.log(JSON.stringify(await sessions[each[0]](each.slice(2)).catch((error) => error.message)));
  }
  process.exit();`;

function execute(kind: DatabaseKind, statements: readonly string[], host = 'db') {
  const args = [kind, JSON.stringify({ host }), ...statements];
  const { lines, violation } = simulate(projectWith({ 'client.js': CLIENT }), {
    programs: { db: { database: { kind } }, a: { run: 'client.js', args, exit: 'done' } },
  });
  const clientLines = lines.filter((line) => line.startsWith('a: '));
  return { results: clientLines.map((line) => JSON.parse(line.slice(3))), violation };
}

/** Generates statements for three sessions, configured to fail instead of waiting for a lock. */
function randomStatements(kind: DatabaseKind, random: Random): readonly string[] {
  const n = () => 1 + random.below(3);
  const levels = ['read committed', 'repeatable read', 'serializable'];
  const sql = () => [
    ...['begin', 'begin', 'commit', 'rollback', 'select * from t order by id'],
    `update t set n = n * 2 + ${n()} where id = ${n()}`,
    `insert into t values (${n()}, ${n()})`,
    `delete from t where id = ${n()}`,
    `select * from t where id = ${n()} for update`,
    `set session ${kind === 'postgres' ? 'characteristics as ' : ''}transaction isolation level ${random.pick(levels)}`,
  ];
  const commands = () => [
    ...['multi', 'exec', 'exec', `watch k${n()}`, `incr k${n()}`, `rpush k${n()} ${n()}`],
    ...[`del k${n()}`, `lrange k${n()} 0 -1`, `get k${n()}`, `unlink k${n()}`],
  ];
  const timeout = kind === 'postgres' ? 'lock_timeout = 20' : 'innodb_lock_wait_timeout = 0';
  const setup = [
    '0 create table t (id int primary key, n bigint)',
    ...[0, 1, 2].map((session) => `${session} set ${timeout}`),
  ];
  const statements = Array.from(
    { length: 80 },
    () => `${random.below(3)} ${random.pick(kind === 'redis' ? commands() : sql())}`,
  );
  return [...(kind === 'redis' ? [] : setup), ...statements];
}

test.for(DATABASE_KINDS)(
  '%s returns the same results for random sessions as an unsimulated server',
  async (kind) => {
    const statements = randomStatements(kind, new Random(1));
    const { socket, stop } = await plainServer({ kind });
    onTestFinished(stop);
    const options = { postgres: { host: dirname(socket) }, mariadb: { socketPath: socket } }[kind];
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['client.js', kind, JSON.stringify(options ?? { path: socket }), ...statements],
      { cwd: projectWith({ 'client.js': CLIENT }) },
    );
    const real = stdout.trim().split('\n');
    expect(real).toHaveLength(statements.length);
    expect(execute(kind, statements).results).toEqual(real.map((line) => JSON.parse(line)));
  },
);

test('PostgreSQL uses simulated time, and supports timeouts, parallel workers and large results', () => {
  const { results } = execute('postgres', [
    "0 select pg_sleep(2), extract(epoch from clock_timestamp() - '2030-01-01')::int as seconds",
    '0 set statement_timeout = 300; select pg_sleep(60)',
    '1 create table big as select generate_series(1, 20000) n; analyze big',
    '1 set parallel_setup_cost = 0; set min_parallel_table_scan_size = 0; explain (analyze, format json) select count(*) from big',
    "1 do $$ begin raise notice '%', repeat('x', 3000000); end $$; select 1 as one",
  ]);
  expect(results.slice(0, 2)).toEqual([
    [{ pg_sleep: '', seconds: 2 }],
    'canceling statement due to statement timeout',
  ]);
  expect(JSON.stringify(results[3])).toContain('"Workers Launched":2');
  expect(results[4]).toEqual([{ one: 1 }]);
});

test('Redis expires keys in simulated time, and saves in a child process', () => {
  const { results } = execute('redis', [
    ...['0 set k v px 1000', '0 bgsave', '0 blpop nothing 0.5', '0 get k'],
    ...['0 blpop nothing 0.6', '0 get k', '0 lastsave', '0 info persistence'],
  ]);
  expect([results[3], results[5], results[6]]).toEqual(['v', null, Date.UTC(2030, 0, 1) / 1_000]);
  expect(results[7]).toContain('rdb_changes_since_last_save:0');
});

test('a server cannot run other programs or reach hosts outside the simulation', () => {
  const { results } = execute('postgres', [
    "0 copy (select 1) to program 'true'",
    '0 create extension dblink',
    "0 select dblink_connect('host=elsewhere.invalid')",
  ]);
  expect(results[0]).toMatch(/could not execute command/);
  expect(results[2]).toMatch(/could not establish connection/);
});

test('a server sees the machine address of a program that connects to `localhost`', () => {
  const { results } = execute('postgres', ['0 select host(inet_client_addr())'], 'localhost');
  expect(results).toEqual([[{ host: '10.0.0.2' }]]);
});

test('the violation names a host outside the simulation that a program tried to reach', () => {
  expect(execute('postgres', ['0 select 1'], 'db.example.invalid').violation?.message).toContain(
    'It tried to reach db.example.invalid, which is not in the simulation',
  );
});

const INFINITE_LOOP = 'do $$ begin loop end loop; end $$';

test('a statement that never finishes is a violation, and the next behaviour still runs', {
  tags: 'deep',
}, () => {
  const { violation } = execute('postgres', [`0 ${INFINITE_LOOP}`]);
  expect(violation?.clause).toBe('db finishes what it executes');
  expect(violation?.message).toContain(`It was executing: ${INFINITE_LOOP}`);
  expect(execute('postgres', ['0 select 1 as one']).results).toEqual([[{ one: 1 }]]);
});

test.for(['SIGINT', 'SIGKILL'] as const)(
  '%s during a statement leaves no processes or files behind',
  { tags: 'deep' },
  async (signal) => {
    const TMPDIR = mkdtempSync(join(tmpdir(), 'ironfleet-test-'));
    chmodSync(TMPDIR, 0o755);
    onTestFinished(() => rmSync(TMPDIR, { recursive: true }));
    const args = [
      'postgres',
      '{"host":"db"}',
      `0 copy (select) to '${TMPDIR}/begun/now'; ${INFINITE_LOOP}`,
    ];
    execFileSync('mkdir', ['-m', '777', join(TMPDIR, 'begun')]);
    const programs = { db: postgres(), a: { run: 'client.js', args } };
    const folder = projectWith({
      'client.js': CLIENT,
      'system.js': `import { definePrograms } from 'ironfleet/harness';
      export default definePrograms(${JSON.stringify({ name: 'endless', programs, faults: [] })});`,
    });
    const command = spawn(
      process.execPath,
      [CLI, 'campaign', './system.js', '--jobs', '1', '--seed', '1'],
      {
        cwd: folder,
        env: { ...process.env, TMPDIR },
        stdio: 'ignore',
      },
    );
    onTestFinished(() => void command.kill('SIGKILL'));
    const processes = (): string[] =>
      readdirSync('/proc').filter((pid) => {
        try {
          return readlinkSync(`/proc/${pid}/cwd`).startsWith(TMPDIR);
        } catch {
          return false;
        }
      });
    await vi.waitFor(() => expect(readdirSync(join(TMPDIR, 'begun'))).toEqual(['now']), WAIT);
    expect(processes().length).toBeGreaterThan(5);
    command.kill(signal);
    await once(command, 'exit');
    const leftovers = () => [
      ...processes(),
      ...readdirSync(TMPDIR).filter((name) => name.startsWith('iron')),
    ];
    await vi.waitFor(() => expect(leftovers()).toEqual([]), WAIT);
  },
);

/** A wrapper that executes its arguments as in a container whose seccomp profile denies `personality`. */
const KEEP_RANDOMISATION = `
  #include <linux/filter.h>
  #include <linux/seccomp.h>
  #include <sys/prctl.h>
  #include <sys/syscall.h>
  #include <unistd.h>
  int main(int argc, char **argv) {
    struct sock_filter filter[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_personality, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
      || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){ 4, filter })
      || execv(argv[1], argv + 1);
  }`;

test('behaviours are identical in another process, even with address randomisation on', {
  tags: 'deep',
}, async () => {
  const folder = projectWith({
    'wrapper.c': KEEP_RANDOMISATION,
    'main.js': `import { digestsOf } from '${ROOT}/dist/harness/dev/testing/durability/digests.js';
      console.log(${JSON.stringify(DATABASE_KINDS)}.flatMap((kind) => digestsOf(kind, [1])).join());`,
  });
  execFileSync('cc', ['wrapper.c', '-o', 'wrapper'], { cwd: folder });
  const child = promisify(execFile)('./wrapper', [process.execPath, 'main.js'], { cwd: folder });
  const localDigests = DATABASE_KINDS.flatMap((kind) => digestsOf(kind, [1]));
  expect((await child).stdout.trim()).toBe(localDigests.join());
});
