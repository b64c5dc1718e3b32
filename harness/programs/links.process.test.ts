import { expect, test } from 'vitest';
import { projectWith } from '../dev/testing/programs.ts';
import { projectOf } from './files.ts';
import { HOME } from './worldMessages.ts';
import { beginBehaviour, callWorld, runBlocking } from './worldThread.ts';

const PRELUDE = `
  import fs from 'node:fs'; import net from 'node:net'; import { once } from 'node:events';
  import { setTimeout as sleep } from 'node:timers/promises';
  const log = (name) => console.log(name, Math.round(performance.now()));
  setInterval(() => {}, 1e6);`;

/** Logs the name that ends a message. */
const SERVER = `net.createServer((socket) => socket.on('error', () => {}).on('data', (data) => {
  for (const name of data.toString().match(/[a-z]/g) ?? []) log(name);
})).listen(80);`;

const CONNECT = `
  const connect = (host) => net.connect(80, host).on('error', ({ code }) => log(code));
  const message = (name, bytes = 1) => name.padStart(bytes);
  await sleep(100);`;

const UNTIL_MS = 1e6;

/** Runs a client script beside the servers `a` and `b`. Returns the time of each name that one of them logs. */
function timesOf(script: string): Record<string, number> {
  const folder = projectWith({
    'server.js': PRELUDE + SERVER,
    'client.js': `${PRELUDE} export async function main(_, shell) { ${CONNECT} ${script} }`,
  });
  const machine = (name: string, file: string) => ({
    name,
    group: name,
    script: {},
    command: { file: `${folder}/${file}`, args: [], env: {}, folder: HOME },
  });
  const world = {
    ...projectOf([`${folder}/client.js`]),
    seed: 1,
    latency: 1,
    healsAt: 0,
    faults: [],
    sendBufferMs: 200,
    hasScriptedFaults: true,
    machines: [
      machine('a', 'server.js'),
      machine('b', 'server.js'),
      machine('client', 'client.js'),
    ],
  };
  runBlocking(beginBehaviour(world, undefined));
  const times = {};
  for (let time = 0; time < UNTIL_MS;) {
    const reply = runBlocking(callWorld({ until: UNTIL_MS }, world, undefined));
    for (const output of reply.steps.flatMap((step) => step.output)) {
      expect(output).not.toMatchObject({ type: 'violation' });
      const [name, ms] = output.type === 'line' ? output.text.split(' ') : [];
      if (name) times[name] = Number(ms);
    }
    ({ time } = reply);
  }
  return times;
}

/** Within 50 ms. */
const about = (ms: number) => expect.closeTo(ms, -2);

test("connections share their machine's bandwidth, and a writer waits for the send buffer", () => {
  const times = timesOf(`
    shell.setBandwidth('client', 1000);
    connect('a').write(message('x', 1e6), () => log('accepted'));
    connect('b').write(message('y', 1e6));`);
  expect(times).toMatchObject({ x: about(2_100), y: about(2_100) });
  expect(times['accepted']).toBeGreaterThan(1_600);
  expect(times['accepted']).toBeLessThan(1_900);
});

test('a short message waits behind its own connection, but only briefly behind another', () => {
  const times = timesOf(`
    shell.setBandwidth('a', 1000);
    const [first, second] = [connect('a'), connect('a')];
    first.write(message('x', 1e6));
    await sleep(200);
    first.write('y');
    second.write('z');`);
  expect(times).toEqual({ x: about(1_100), y: about(1_100), z: about(350) });
});

test('a slow receiver does not delay the others', () => {
  const times = timesOf(`
    shell.setBandwidth('client', 1000);
    shell.setBandwidth('a', 100);
    connect('a').write(message('x', 1e6));
    connect('b').write(message('y', 9e5));`);
  expect(times).toEqual({ x: about(10_100), y: about(1_100) });
});

test('a connection dies silently until TCP times out, while a new one works', () => {
  const times = timesOf(`
    const socket = connect('a');
    await once(socket, 'connect');
    shell.blackhole('client', 'a');
    socket.write('x');
    connect('a').write('y');`);
  expect(times).toEqual({ y: about(100), ETIMEDOUT: about(924_700) });
});

test('keep-alive finds an idle connection that has died', () => {
  const times = timesOf(`
    await once(connect('a').setKeepAlive(true, 5000), 'connect');
    shell.blackhole('client', 'a');`);
  expect(times).toEqual({ ETIMEDOUT: about(15_100) });
});

test('an attempt at a stale address hangs, and a later look-up succeeds', () => {
  const times = timesOf(`
    shell.makeAddressStale('a', 1000);
    connect('a').write('x');
    await sleep(1000);
    connect('a').write('y');`);
  expect(times).toEqual({ y: about(1_100), ETIMEDOUT: about(127_100) });
});

test('a flush hangs until its fault ends', () => {
  const times = timesOf(`
    const file = await fs.promises.open('file', 'w');
    await shell.inject({ kind: 'slowDisk', program: 'client', for: 5000, by: Infinity });
    await sleep(2000);
    await file.sync();
    log('flushed');`);
  expect(times).toEqual({ flushed: about(5_100) });
});
