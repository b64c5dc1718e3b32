// @module-tag deep
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { ROOT } from '../dev/testing/pages.ts';
import { projectWith, simulate } from '../dev/testing/programs.ts';
import { traceRun } from './trace.ts';
import { runBlocking } from './worldThread.ts';

function ironfleet(cwd: string, ...args: string[]) {
  const child = spawn(process.execPath, [join(ROOT, 'dist/harness/cli.js'), ...args], { cwd });
  onTestFinished(() => void child.kill('SIGKILL'));
  let text = '';
  const url = new Promise<string>((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (data) => {
        text += data;
        const match = /Waiting for a debugger at (\S+)\n/.exec(text);
        if (match) resolve(match[1]);
      });
  });
  return { child, url, ended: once(child, 'close').then(([code]) => ({ code, text })) };
}

const campaign = (folder: string) =>
  ironfleet(folder, 'campaign', 'system.js', '--seed', '1', '--jobs', '1').ended;

const systemSource = (parts: string) =>
  `import { definePrograms } from 'ironfleet/harness';\nexport default definePrograms({ name: 'mine', ${parts} });`;

test('steps point to the await or callback in user code, not in packages', () => {
  const built = transformSync(
    'type T = 1;\n\n\nexport const later = () =>\n  setTimeout(() => {}, 40);',
    {
      loader: 'ts',
      sourcemap: 'external',
      sourcefile: '../src/built.ts',
    },
  );
  const folder = projectWith({
    'node_modules/nap/index.js':
      'exports.nap = async (ms) => { await new Promise((ok) => setTimeout(ok, ms)); };',
    'node_modules/nap/package.json': '{}',
    'dist/built.js': `${built.code}//# sourceMappingURL=built.js.map\n`,
    'dist/built.js.map': built.map,
    'plain.cjs': "\nsetTimeout(function () {\n  console.log('called');\n}, 500);",
    'a.ts': `import { nap } from 'nap';
      import { later } from './dist/built.js';
      import './plain.cjs';
      interface Unused { n: number }
      await nap(20);
      later();
      await nap(100);
      console.log('done');`,
  });
  const run = simulate(folder, { programs: { a: { run: 'a.ts', exit: 'done' } } });
  const traced = runBlocking(traceRun(run, undefined)).slice(1);
  expect(traced.map(({ label, source }) => `${label} ${source?.text}`)).toEqual([
    '0.1 a.ts:5',
    '0.2 src/built.ts:5',
    '1 a.ts:7',
    '2 plain.cjs:2',
  ]);
});

test('a liveness violation shows the handler that dropped the work, and no heartbeats', async () => {
  const folder = projectWith({
    'server.js': `import { createServer } from 'node:net';
      createServer((s) => s.on('error', () => {}).on('data', (d) => setTimeout(() => s.write(d), 40))).listen(80);`,
    'client.js': `import { connect } from 'node:net';
      import { observe } from 'ironfleet/harness';
      const request = (text) => new Promise((ok) => {
        const socket = connect(80, 'server', () => socket.write(text));
        socket.on('data', () => { socket.end(); ok(true); });
        socket.on('error', () => ok(false));
      });
      for (let job = 0; job < 20; job++) if (await request('a long job')) observe('done');
      setInterval(() => request('heartbeat'), 500);`,
    'system.js':
      systemSource(`programs: { server: 'server.js', client: { run: 'client.js', after: 'server' } },
      spec: { initial: 0, next: { done: (n) => n + 1 } }, eventually: { 'all are done': (n) => n === 20 }, faults: ['reset']`),
  });
  const { text } = await campaign(folder);
  expect(text).toMatch(/ are reset[\s\S]* client\.js:6 /);
  expect(text).not.toContain('"heartbeat"');
});

const RACE = {
  'server.ts': `import { readFile, writeFile } from 'node:fs/promises';
    import { observe } from 'ironfleet/harness';
    type Ticket = number;
    async function handle(): Promise<void> {
      const ticket: Ticket = Number(await readFile('last', 'utf8')) + 1;
      await writeFile('last', String(ticket));
      observe('given', ticket);
    }
    writeFile('last', '0').then(() => [handle(), handle()]);`,
  'system.js': systemSource(`programs: { server: { run: 'server.ts', exit: 'done' } }, faults: [],
    spec: { initial: [], next: { given: (all, n) => !all.includes(n) && [...all, n] } }`),
};

/** Attaches as a debugger does, and returns the first pause. */
async function firstPause(url: string, expression: string) {
  const socket = new WebSocket(url);
  const messages = [];
  socket.on('message', (data) => messages.push(JSON.parse(String(data))));
  const receive = async (isWanted) => {
    while (!messages.some(isWanted)) await once(socket, 'message');
    return messages.find(isWanted);
  };
  let ids = 0;
  const call = (method: string, params = {}) => {
    const id = ++ids;
    socket.send(JSON.stringify({ id, method, params }));
    return receive((message) => message.id === id);
  };
  await once(socket, 'open');
  await call('Debugger.enable');
  await call('Runtime.runIfWaitingForDebugger');
  const paused = await receive(({ method }) => method === 'Debugger.paused');
  const [{ callFrameId, location, functionName }] = paused.params.callFrames;
  const script = await receive(({ params }) => params?.scriptId === location.scriptId);
  const { result } = await call('Debugger.evaluateOnCallFrame', { callFrameId, expression });
  void call('Debugger.resume');
  const map = JSON.parse(atob(script.params.sourceMapURL.split(',')[1]));
  return { functionName, value: result.result.value, map };
}

test('a race shows both handlers line by line, and replay stops in the debugger', async () => {
  const folder = projectWith(RACE);
  expect((await campaign(folder)).text).toMatch(
    /server\.ts:5 +continues step[\s\S]*server\.ts:5 +continues step[\s\S]*server\.ts:6 .*✗ violation/,
  );
  const replay = (...args: string[]) => ironfleet(folder, 'replay', 'system.failure.json', ...args);
  const inspected = replay('--inspect', '--inspect-port', '0');
  expect(await firstPause(await inspected.url, 'ticket')).toMatchObject({
    functionName: 'handle',
    value: 1,
    map: {
      sources: [expect.stringMatching(/^file:.*\/server\.ts$/)],
      sourcesContent: [RACE['server.ts']],
    },
  });
  expect((await inspected.ended).code).toBe(1);

  const blocker = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void blocker.close());
  await once(blocker, 'listening');
  const port = String((blocker.address() as AddressInfo).port);
  const waiting = replay('--inspect=0.1', '--inspect-port', '0');
  const [busy, missing] = await Promise.all([
    replay('--inspect', '--inspect-port', port).ended,
    replay('--inspect=999', '--inspect-port', '0').ended,
    waiting.url.then(() => waiting.child.kill('SIGINT')),
  ]);
  expect(busy).toEqual({ code: 2, text: expect.stringContaining('choose another port') });
  expect(missing).toEqual({ code: 2, text: expect.stringContaining('there is no such step') });
  expect((await waiting.ended).code).toBe(130);
});

test('only programs can be inspected', async () => {
  const folder = projectWith({});
  writeFileSync(join(folder, 'trace.json'), '{ "#meta": {}, "vars": [], "states": [] }');
  expect(await ironfleet(folder, 'replay', 'trace.json', '--inspect').ended).toEqual({
    code: 2,
    text: expect.stringContaining('--inspect is for failures of whole programs'),
  });
});
