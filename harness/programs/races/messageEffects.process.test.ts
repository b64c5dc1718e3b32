import { expect, test } from 'vitest';
import { backendWith, deploymentIn, serverWith, verdictIn } from '../../dev/testing/backends.ts';
import { Random } from '../../simulator/random.ts';
import { run } from '../behaviour.ts';
import { differenceOf } from '../difference.ts';

/** A pre-shared key needs no certificate. */
const TLS = "ciphers: 'PSK', maxVersion: 'TLSv1.2', checkServerIdentity() {}";
const TLS_CLIENT = `${TLS}, pskCallback: () => ({ psk: Buffer.alloc(16), identity: 'a' })`;

const PEER = String.raw`import net from 'node:net';
  import tls from 'node:tls';
  const smtp = (socket) => socket.on('data', (line) => socket.write(/^DATA/.test(line) ? '354 go\r\n' : '250 ok\r\n')).write('220 hi\r\n');
  net.createServer(smtp).listen(25);
  const secure = tls.createServer({ ${TLS}, pskCallback: () => Buffer.alloc(16) }, smtp).listen(465);
  net.createServer((socket) => socket.once('data', () => socket.write('220 go\r\n', () => secure.emit('connection', socket)))).listen(587);
  net.createServer((socket) => socket.pipe(socket)).listen(7);
  net.createServer((socket) => socket.resume()).listen(9);
  ${serverWith('{}')}`;

const MAILER = String.raw`const idle = [];
  async function mail(connect = () => net.connect(25, 'peer')) {
    const pooled = idle.pop();
    const socket = pooled ?? connect();
    if (!pooled) await once(socket, 'data');
    for (const line of [pooled ? 'RSET' : 'EHLO api', 'MAIL FROM:<shop>', 'RCPT TO:<ann>', 'DATA', 'Subject: hi\r\n\r\n.']) {
      socket.write(line + '\r\n');
      await once(socket, 'data');
    }
    idle.push(socket);
  }`;

/** The other program, and the start of the server. */
const PEERS = {
  node: ["'./peer.js'", `${MAILER} const sink = net.connect(9, 'peer');`],
  ws: ["'./ws.js'", "import WebSocket from 'ws'; const socket = new WebSocket('ws://peer');"],
  redis: [
    "{ database: { kind: 'redis' } }",
    "import { Redis } from 'ioredis'; const redis = new Redis('redis://peer');",
  ],
  postgres: [
    "{ database: { kind: 'postgres' } }",
    `import pg from 'pg';
    const pool = new pg.Pool({ connectionString: 'postgres://postgres@peer/postgres' });
    const sql = async (...all) => { const db = await pool.connect(); for (const each of all) await db.query(each).catch(() => {}); db.release(); };`,
  ],
};

/** `/once` runs `send` twice if requests overlap. `/each` runs it for every request, which is correct. */
function backendOf(kind: string, path: '/once' | '/each', send: string): string {
  const [peer, start] = PEERS[kind];
  const api = `import { once } from 'node:events';
    import fs from 'node:fs';
    import net from 'node:net';
    import tls from 'node:tls';
    ${start}
    let isSent = false, timer;
    const send = async () => { await sleep(5); ${send}; isSent = true; return [200]; };
    ${serverWith("{ '/once': () => isSent ? [200] : send(), '/each': send }")}`;
  const ws = "import { WebSocketServer } from 'ws'; new WebSocketServer({ port: 80 });";
  const parts = `programs: { peer: ${peer}, api: { run: './api.js', after: 'peer' } },
    requests: { to: 'http://api', concurrent: ['POST ${path}'] }`;
  return backendWith({ 'api.js': api, 'peer.js': PEER, 'ws.js': ws }, parts);
}

const verdictOf = (...args: Parameters<typeof backendOf>) => verdictIn(backendOf(...args), 4);

async function expectCounted([kind, name, send]: string[]): Promise<void> {
  expect(await verdictOf(kind, '/once', send)).toContain(`peer.${name} has 1 extra call`);
  const verdict = await verdictOf(kind, '/each', send);
  expect(verdict).toMatch(/^green/);
  expect(verdict).toContain(`(only counted): bodies of peer.${name}.`);
}

test.for([
  ['node', 'SMTP', 'await mail()'],
  ['redis', 'PUBLISH paid', "await redis.publish('paid', Date.now())"],
])('%s: a repeated %s is refused', expectCounted);

test.for([
  ['node', 'SMTP', `await mail(() => tls.connect(465, 'peer', { ${TLS_CLIENT} }))`],
  ['node', 'port 9', "sink.write('paid\\n')"],
  ['ws', 'port 80', "socket.send('paid'); socket.ping()"],
  [
    'redis',
    'SPUBLISH user:*',
    "await redis.multi().spublish('user:' + crypto.randomUUID(), 'a b').exec()",
  ],
  ['redis', 'XADD events', "await redis.xadd('events', '*', 'paid', 1)"],
  ['postgres', 'NOTIFY paid', `await sql('begin', "notify paid, 'a;b'", 'commit')`],
  [
    'postgres',
    'NOTIFY paid',
    "await sql({ text: 'select pg_notify($1, $2)', values: ['paid', 'a from b'] })",
  ],
])('%s: a repeated message to %s is refused (%#)', { tags: 'deep' }, expectCounted);

test('STARTTLS keeps a behaviour deterministic', async () => {
  const send = `const socket = net.connect(587, 'peer');
    socket.write('STARTTLS\\r\\n');
    await once(socket, 'data');
    await mail(() => tls.connect({ socket, ${TLS_CLIENT} }))`;
  const deployment = await deploymentIn(backendOf('node', '/each', send));
  const scenario = deployment.generateScenario(new Random(1), undefined);
  const stepsOf = () => run(deployment, scenario, 1, undefined).checker.steps;
  const steps = stepsOf();
  expect(JSON.stringify(steps)).toContain('gets 200');
  expect(differenceOf(steps, stepsOf())).toBeUndefined();
});

test('what is not compared is named', async () => {
  const send = `fs.appendFileSync('audit.log', 'paid');
    await once(net.connect(7, 'peer').end('get\\n'), 'data');
    await once(http.get('http://peer/rates'), 'response');
    await post('http://api/other')`;
  expect(await verdictOf('node', '/once', send)).toContain(
    'peer.port 7 got 2 messages instead of 1',
  );
  expect((await verdictOf('node', '/each', send)).split('\n').slice(1)).toEqual([
    'Not compared (calls to the server itself): api.port 80.',
    'Not compared (files): audit.log of api.',
    'Not compared (reads): peer.GET /rates.',
    'Not compared (unknown protocol): peer.port 7.',
    expect.stringMatching(/^Note: .*no state was read/),
  ]);
});

test('heartbeats, debounced messages and wake-ups are named', { tags: 'deep' }, async () => {
  const send = `globalThis.beat ??= setInterval(() => redis.publish('beat', 1), 700);
    clearTimeout(timer);
    timer = setTimeout(() => redis.publish('changed', 1), 300);
    if (!isSent) await redis.publish('wake', '');
    await redis.eval("redis.call('publish', 'a', 'b'); redis.call('incr', 'n')", 0)`;
  expect((await verdictOf('redis', '/each', send)).split('\n')).toEqual([
    'green: ',
    'Not compared (in Lua scripts): peer.PUBLISH.',
    'Not compared (sent in the background): peer.PUBLISH beat, peer.PUBLISH changed.',
    'Not compared (wake-ups): peer.PUBLISH wake.',
  ]);
});

test('a NOTIFY counts only if it is known to be committed', { tags: 'deep' }, async () => {
  const send = `await sql('begin', "notify a, '1'", 'rollback', 'begin', "notify b, '1'", 'select 1/0', 'commit',
    "notify c, '1'; select 1/0", "begin; savepoint s; notify d, '1'; rollback to s; commit", "select pg_notify('e', '1') where false",
    "create function f() returns void as 'notify f' language sql")`;
  expect((await verdictOf('postgres', '/once', send)).split('\n').slice(1)).toEqual([
    'Not compared (NOTIFY in a function): peer.f().',
    'Not compared (number unknown): peer.NOTIFY d, peer.NOTIFY e.',
    expect.stringMatching(/^Note: .*no state was read/),
  ]);
});
