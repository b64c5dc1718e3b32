import { expect, test } from 'vitest';
import { projectWith, simulate } from '../dev/testing/programs.ts';
import { run } from './behaviour.ts';
import { Deployment } from './deployment.ts';
import { projectOf } from './files.ts';
import type { Fault } from './scenario.ts';
import { HOME } from './worldMessages.ts';
import { beginBehaviour, callWorld, runBlocking } from './worldThread.ts';

const PRELUDE = `
  import dns from 'node:dns'; import fs from 'node:fs'; import http from 'node:http'; import http2 from 'node:http2';
  import net from 'node:net'; import { once } from 'node:events'; import { setTimeout as sleep } from 'node:timers/promises';
  const log = (...values) => console.log(values.join(' '));
  const seconds = () => Math.floor(performance.now() / 1000);
  setInterval(() => {}, 1e6);`;

/** Runs a server and a client for 1,000 s, and returns what they print. */
function linesOf(server: string, client: string, ...faults: Partial<Fault>[]): readonly string[] {
  const folder = projectWith({ 'server.js': PRELUDE + server, 'client.js': PRELUDE + client });
  const programs = { server: 'server.js', client: { run: 'client.js', after: 'server' } };
  const { checker, violation } = run(
    new Deployment({ name: 'test', programs }, `${folder}/system.ts`),
    {
      counts: {},
      leftOut: [],
      latency: 1,
      healsAt: 1e6,
      endsAt: 1e6,
      calls: [],
      faults: faults.map((fault) => ({
        kind: 'partition',
        program: 'server',
        at: 0,
        for: 0,
        by: 0,
        ...fault,
      })),
    },
    1,
    undefined,
  );
  expect(violation?.message).toBeUndefined();
  return checker.steps.flatMap(({ output }) =>
    output.flatMap((each) => (each.type === 'line' ? [each.text] : [])),
  );
}

const serve = (handler: string, options = '{}'): string =>
  `net.createServer(${options}, (socket) => { socket.on('error', () => {}); ${handler} }).listen(80);`;
const CONNECT = `const socket = net.connect(80, 'server').on('error', ({ code }) => log(code, seconds()));`;

test('queued packets are coalesced into one read', () => {
  const server = serve(`socket.on('data', (data) => log(data))`);
  const client = `${CONNECT} for (const n of '1234') { await sleep(100); socket.write(n); }`;
  expect(linesOf(server, client, { kind: 'pause', at: 150, for: 200 })).toEqual(['1', '23', '4']);
});

test.for([
  ['end', 'socket.end(large)', [], true],
  ['destroy', 'socket.write(large); socket.destroy()', [], false],
  ['a crash', 'socket.end(large)', [{ kind: 'crash', at: 5, for: 10 }], false],
  ['a power cut', 'socket.end(large)', [{ kind: 'powerCut', at: 5, for: 10 }], false],
] as const)(
  'a large write is read in parts of 64 KiB, until %s',
  ([, write, faults, isComplete]) => {
    const client = `let [total, max] = [0, 0];
    const socket = net.connect(80, 'server').on('error', () => {}).on('close', () => log(total === 4e6, max));
    socket.on('data', ({ length }) => { total += length; max = Math.max(max, length); });
    setTimeout(() => socket.destroyed || socket.write('there?'), 1000);`;
    const server = serve(`const large = Buffer.alloc(4e6); ${write}`);
    expect(linesOf(server, client, ...faults)).toEqual([`${isComplete} 65536`]);
  },
);

test('a read is no larger than the buffer of `onread`, and none follows a pause', () => {
  const client = `net.connect({ host: 'server', port: 80, onread: { buffer: Buffer.alloc(2), callback: (n) => !!log(n) } });`;
  expect(linesOf(serve(`socket.write('abcdef')`), client)).toEqual(['2']);
});

test('an HTTP server answers all pipelined requests', () => {
  const server = `let count = 0;
    http.createServer((_, response) => { response.end(Buffer.alloc(2000)); if (++count === 200) log(count); }).listen(80);`;
  const client = `${CONNECT} socket.resume().write(('GET / HTTP/1.1\\r\\nHost: ' + 'x'.repeat(500) + '\\r\\n\\r\\n').repeat(200));`;
  expect(linesOf(server, client)).toEqual(['200']);
});

test.for([
  ['the peer resets it', 'setTimeout(() => socket.resetAndDestroy(), 100)', '', []],
  ['it is destroyed', '', 'setTimeout(() => socket.destroy(), 100);', []],
  ['the peer is killed', '', '', [{ kind: 'crash', at: 100 }]],
  ['the peer loses power', '', '', [{ kind: 'powerCut', at: 100, for: 100 }]],
  ['the peer forgets it', '', '', [{ kind: 'halfOpen', at: 100 }]],
] as const)('a blocked write calls back when %s', ([, handler, more, faults]) => {
  const client = `${CONNECT} socket.write(Buffer.alloc(1e6), () => log('ended')); ${more}`;
  const server = serve(handler, '{ pauseOnConnect: true }');
  expect(linesOf(server, client, ...faults)).toContain('ended');
});

test.for([
  ['keep-alive', `${CONNECT} socket.setKeepAlive(true, 1000);`, 20_000, ['ETIMEDOUT 11']],
  ['keep-alive, not in a short cut', `${CONNECT} socket.setKeepAlive(true, 1000);`, 8_000, []],
  ['an idle connection, never', CONNECT, 990_000, []],
  ['data', `${CONNECT} await sleep(1000); socket.write('a');`, 990_000, ['ETIMEDOUT 925']],
  ['connect', `await sleep(1000); ${CONNECT}`, 200_000, ['ETIMEDOUT 128']],
] as const)('a partition ends in a timeout: %s', ([, client, duration, expected]) => {
  expect(linesOf(serve(''), client, { at: 500, for: duration })).toEqual(expected);
});

test('keep-alive notices a power cut that a script causes after the last planned fault', () => {
  const folder = projectWith({
    'server.js': PRELUDE + serve(''),
    'client.js': `${PRELUDE} export async function main(_, shell) {
      await sleep(1000); ${CONNECT} socket.setKeepAlive(true, 1000);
      await sleep(5000); await shell.cutPower(['server'], 60_000);
    }`,
  });
  const machines = ['server', 'client'].map((name) => ({
    name,
    group: name,
    script: {},
    mayLosePower: true,
    command: { file: `${folder}/${name}.js`, args: [], env: {}, folder: HOME },
  }));
  const project = projectOf([`${folder}/server.js`]);
  const world = { ...project, seed: 1, latency: 1, healsAt: 0, faults: [], machines };
  runBlocking(beginBehaviour(world, undefined));
  const { steps } = runBlocking(callWorld({ until: 30_000 }, world, undefined));
  expect(steps.flatMap(({ output }) => output.map(({ text }) => text))).toContain('ETIMEDOUT 16');
});

test('after a long partition, data arrives within two seconds but not immediately', () => {
  const server = serve(`socket.on('data', () => log(seconds()))`);
  const client = `${CONNECT} await sleep(1000); socket.write('a');`;
  expect(linesOf(server, client, { at: 500, for: 59_500 })).toEqual(['61']);
});

test('a listener is reached only at its address, or as `localhost`', () => {
  const server = `const listen = (port, host) => net.createServer((socket) => socket.end(host)).listen(port, host).on('error', ({ code }) => log(code));
    listen(80, '127.0.0.1'); listen(81, '127.0.0.1'); listen(81, '10.0.0.1'); listen(81, '0.0.0.0'); listen(82, '10.0.0.2');`;
  const client = `for (const [port, host] of [[80, 'server'], [80, 'localhost'], [81, 'server']])
    log(await once(net.connect(port, host), 'data').catch(({ code }) => code));`;
  expect(linesOf(server, client).join(' ')).toMatch(
    /^(EADDRINUSE |EADDRNOTAVAIL ){2}ECONNREFUSED 127.0.0.1 10.0.0.1$/,
  );
});

test.for([
  ['', ['408 3']],
  ['GET / HTTP/1.1\\r\\n', ['408 3']],
  ['POST / HTTP/1.1\\r\\nHost: a\\r\\nContent-Length: 5\\r\\n\\r\\n', ['408 6']],
  ['GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n', []],
] as const)('headersTimeout and requestTimeout expire: "%s"', ([request, expected]) => {
  const server = `http.createServer({ headersTimeout: 2500, requestTimeout: 5500, connectionsCheckingInterval: 1000 }).listen(80);`;
  const client = `${CONNECT} socket.on('data', (data) => log(String(data).slice(9, 12), seconds())).write('${request}');`;
  expect(linesOf(server, client)).toEqual(expected);
});

test('a server runs promises between the body of a request and its end', () => {
  const server = `http.createServer(async (request) => { await null; log(request.complete); }).listen(80);`;
  const client = `${CONNECT} socket.write('POST / HTTP/1.1\\r\\nHost: a\\r\\nContent-Length: 1\\r\\n\\r\\na');`;
  expect(linesOf(server, client)).toEqual(['false']);
});

test('DNS answers every kind of query', () => {
  const client = `const { promises: d } = dns;
    const cancelled = () => { const resolver = new d.Resolver(); const result = resolver.resolve4('server'); resolver.cancel(); return result; };
    for (const query of [() => d.resolveTxt('server'), () => d.resolveSrv('_a._tcp.server'), () => d.resolve6('server'), () => d.resolve4('server'),
      () => d.reverse('10.0.0.1'), () => d.reverse('10.9.9.9'), () => d.lookupService('10.0.0.1', 80), cancelled])
      log(await query().then(JSON.stringify, ({ code }) => code));`;
  expect(linesOf(serve(''), client)).toEqual([
    ...['ENODATA', 'ENOTFOUND', 'ENODATA', '["10.0.0.1"]', '["server"]', 'ENOTFOUND'],
    ...['{"hostname":"server","service":"http"}', 'ECANCELLED'],
  ]);
});

test('HTTP/2 responds with a simulated file', () => {
  const server = `fs.writeFileSync('page', 'abcdef'.repeat(50_000));
    const fd = fs.openSync('page');
    http2.createServer().on('stream', (stream, { ':path': path }) =>
      path === '/file' ? stream.respondWithFile('page') : stream.respondWithFD(fd, {}, { offset: 2, length: 3 })).listen(80);
    setTimeout(() => log('next descriptor', fs.openSync('page') - fd), 2000);`;
  const client = `const session = http2.connect('http://server');
    for (const path of ['/file', '/fd', '/fd']) {
      const body = (await session.request({ ':path': path }).toArray()).join('');
      log(body.length, body.slice(-3));
    }`;
  expect(linesOf(server, client)).toEqual(['300000 def', '3 cde', '3 cde', 'next descriptor 1']);
});

test.for([
  ['new net.Socket({ fd: 1 })', /It uses a socket on the file descriptor 1/],
  ["new net.Socket({ fd: fs.openSync('a.js') })", /Unsupported fd type: FILE/],
  ['net.createServer().listen({ fd: 3 })', /uncaught EINVAL/],
  ["new (await import('node:tty')).WriteStream(1)", /uncaught ERR_TTY_INIT_FAILED/],
] as const)('no real descriptor is used by %s', ([source, message]) => {
  const { violation } = simulate(projectWith({ 'a.js': PRELUDE + source }), {
    programs: { a: 'a.js' },
  });
  expect(violation?.message).toMatch(message);
});

test('10,000 sockets', () => {
  const client = `await Promise.all(Array.from({ length: 10_000 }, () => once(net.connect(80, '10.0.0.1').unref(), 'data')));
    log('done');`;
  expect(linesOf(serve(`socket.write('a')`), client)).toEqual(['done']);
});
