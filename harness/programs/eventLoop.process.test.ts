// @module-tag deep
import { expect, test } from 'vitest';
import { projectWith, simulate } from '../dev/testing/programs.ts';

const PRELUDE = `import crypto from 'node:crypto'; import fs from 'node:fs'; import net from 'node:net'; import zlib from 'node:zlib';
  import { setTimeout as sleep } from 'node:timers/promises'; import { promisify } from 'node:util';\n`;

/** The different outputs of a program under many seeds. */
function outputsOf(source, { env = {}, seeds = 40 } = {}) {
  const folder = projectWith({ 'a.js': PRELUDE + source, 'empty.js': '' });
  const outputs = Array.from({ length: seeds }, (_, seed) => {
    const programs = { a: { run: 'a.js', env, exit: 'done' } };
    const { lines, violation } = simulate(folder, { programs }, [], seed);
    expect(violation?.message).toBeUndefined();
    return lines.map((line) => line.slice('a: '.length)).join();
  });
  return [...new Set(outputs)].sort();
}

test.for([
  "fs.promises.stat('.')",
  "promisify(fs.readFile)('package.json')",
  "promisify(crypto.scrypt)('a', 'b', 8, { N: 2 })",
  "crypto.subtle.digest('SHA-256', Buffer.from('a'))",
  'promisify(crypto.randomBytes)(4)',
  "import('./empty.js')",
  "promisify(zlib.gzip)('a')",
  "promisify(zlib.gunzip)('no gzip').catch(() => {})",
])('a timer may or may not run while a program awaits %s', (job) => {
  const source = `setTimeout(() => console.log('timer'), 2); await ${job}; console.log('job');`;
  expect(outputsOf(source)).toEqual(['job,timer', 'timer,job']);
});

test('another callback can run between a hash callback and its immediate', () => {
  const source = `for (const _ of [1, 2])
    crypto.pbkdf2('a', 'b', 1, 8, 'sha1', () => { console.log('hash'); setImmediate(console.log, 'immediate'); });`;
  expect(outputsOf(source)).toContain('hash,hash,immediate,immediate');
});

const TWO_WRITES = `
  const fd = fs.openSync('file', 'a');
  const done = [];
  await Promise.all(['a', 'b'].map((text) => promisify(fs.write)(fd, text).then(() => done.push(text))));
  console.log(fs.readFileSync('file', 'utf8'), done.join(''));`;

test('effects and callbacks of two jobs occur in any order, unless the pool has one thread', () => {
  expect(outputsOf(TWO_WRITES)).toEqual(['ab ab', 'ab ba', 'ba ab', 'ba ba']);
  expect(outputsOf(TWO_WRITES, { env: { UV_THREADPOOL_SIZE: '1' } })).toEqual(['ab ab']);
});

test('ten thousand file calls in a row take less than two seconds', () => {
  const source = `for (let left = 10000; left > 0; left--) await fs.promises.stat('.');
    console.log(performance.now() < 2000);`;
  expect(outputsOf(source, { seeds: 3 })).toEqual(['true']);
});

test('an immediate that waits for other callbacks can still be cleared', () => {
  const source = `await sleep(10);
    let immediate;
    setTimeout(() => { immediate = setImmediate(() => console.log('immediate')); }, 10);
    setTimeout(() => { console.log('clears', immediate.hasRef()); clearImmediate(immediate); }, 10);`;
  expect(outputsOf(source)).toEqual(['clears true', 'immediate,clears false']);
});

test('time passes for a program that polls with immediates', () => {
  const source = `let isOver = false;
    setTimeout(() => { isOver = true; }, 50);
    while (!isOver) await new Promise(setImmediate);
    console.log('over');`;
  expect(outputsOf(source, { seeds: 2 })).toEqual(['over']);
});

test('busy-waiting on the clock makes timers overdue', () => {
  const source = `await sleep(10);
    const start = Date.now();
    setTimeout(() => console.log(Date.now() - start), 20);
    while (Date.now() < start + 50);`;
  expect(outputsOf(source, { seeds: 1 })).toEqual(['50']);
});

test('after a pause, timers run before reads, grouped by duration', () => {
  const folder = projectWith({
    'server.js': `${PRELUDE} net.createServer((socket) => setTimeout(() => socket.write('!'), 150)).listen(80);`,
    'a.js': `${PRELUDE} net.connect(80, 'server').on('data', () => console.log('read'));
      setTimeout(() => console.log('300 ms'), 300);
      setTimeout(() => console.log('320 ms'), 320);
      await sleep(50);
      setTimeout(() => console.log('300 ms, set later'), 300);`,
  });
  const programs = { server: 'server.js', a: { run: 'a.js', after: 'server' } };
  const pause = { kind: 'pause', program: 'a', at: 100, for: 1_000 };
  expect(simulate(folder, { programs }, [pause]).lines).toEqual(
    ['300 ms', '300 ms, set later', '320 ms', 'read'].map((line) => `a: ${line}`),
  );
});

test('the timers of a slow program do not starve its reads', () => {
  const folder = projectWith({
    'server.js': `${PRELUDE} net.createServer((socket) => setTimeout(() => socket.write('!'), 150)).listen(80);`,
    'a.js': `${PRELUDE} net.connect(80, 'server').on('data', () => console.log('read', performance.now() < 600));
      setInterval(() => console.log('tick'), 10);`,
  });
  const programs = { server: 'server.js', a: { run: 'a.js', after: 'server' } };
  const slow = { kind: 'slow', program: 'a', at: 100, for: 3_000, by: 100 };
  expect(simulate(folder, { programs }, [slow]).lines).toContain('a: read true');
});
