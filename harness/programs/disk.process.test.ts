/** Disk faults, power cuts and signals, as programs see them. */
import { expect, test } from 'vitest';
import { projectWith, simulate } from '../dev/testing/programs.ts';

const PRELUDE = `
  import fs from 'node:fs';
  process.chdir(process.env.HOME);
  const flush = (path) => fs.fsyncSync(fs.openSync(path));
  const isFirst = performance.timeOrigin === Date.UTC(2030, 0, 1);
  setInterval(() => {}, 1000);`;

/** Runs a program with `seeds` different seeds, and returns its distinct outputs, sorted. */
function distinctOutputs(source, faults, seeds = 1, program = {}) {
  const folder = projectWith({ 'a.js': PRELUDE + source });
  const runs = Array.from({ length: seeds }, (_, seed) => {
    const all = faults.map((fault) => ({ program: 'a', at: 100, for: 100, ...fault }));
    const { lines, violation } = simulate(
      folder,
      { programs: { a: { run: 'a.js', ...program } } },
      all,
      seed,
    );
    return [
      ...lines.map((line) => line.slice('a: '.length)),
      ...(violation ? [violation.clause] : []),
    ].join('; ');
  });
  return [...new Set(runs)].sort();
}

const POWER_CUT = [{ kind: 'powerCut' }];
const READ =
  "else console.log(fs.existsSync('f') ? fs.readFileSync('f', 'utf8') || 'empty' : 'none');";

test.for([
  ['nothing', '', ['empty', 'new', 'none']],
  ['the file', "flush('f');", ['new', 'none']],
  ['the folder', "flush('.');", ['empty', 'new']],
  ['both', "flush('f'); flush('.');", ['new']],
])('a new file after a power cut, with %s flushed', ([, flushes, expected]) => {
  const all = distinctOutputs(
    `if (isFirst) { fs.writeFileSync('f', 'new'); ${flushes} } ${READ}`,
    POWER_CUT,
    40,
  );
  // The file's size may have reached the disk without its data.
  expect(all.filter((text) => text !== '\0\0\0')).toEqual(expected);
});

test.for([
  "await fs.promises.writeFile('f', 'new', { flush: true })",
  "await fs.promises.appendFile('f', 'new', { flush: true })",
  "await new Promise((done) => fs.writeFile('f', 'new', { flush: true }, done))",
  "await new Promise((done) => fs.appendFile('f', 'new', { flush: true }, done))",
  "fs.writeFileSync('f', Buffer.from('new'), { flush: true })",
])('the option flush makes the contents durable: %s', (write) => {
  const source = `if (isFirst) { ${write}; flush('.'); } ${READ}`;
  expect(distinctOutputs(source, POWER_CUT, 10)).toEqual(['new']);
});

const OLD = "fs.writeFileSync('f', 'old'); flush('f'); flush('.');";
const REPLACE = "fs.writeFileSync('g', 'new'); flush('g'); fs.renameSync('g', 'f');";

test('a rename is atomic, and can be undone until its folder is flushed; a crash loses nothing', () => {
  const source = (more) => `if (isFirst) { ${OLD} ${REPLACE} ${more} } ${READ}`;
  expect(distinctOutputs(source(''), POWER_CUT, 20)).toEqual(['new', 'old']);
  expect(distinctOutputs(source("flush('.');"), POWER_CUT, 20)).toEqual(['new']);
  expect(distinctOutputs(source(''), [{ kind: 'crash' }], 20)).toEqual(['new']);
});

test('a file that was moved out of a folder survives the flushed deletion of that folder', () => {
  const source = `if (isFirst) {
      fs.mkdirSync('from'); fs.mkdirSync('to'); fs.writeFileSync('from/f', ''); flush('from'); flush('.');
      fs.renameSync('from/f', 'to/f'); fs.rmdirSync('from'); flush('.');
    } else console.log(fs.existsSync('to/f'));`;
  expect(distinctOutputs(source, POWER_CUT, 10)).toEqual(['true']);
});

test('a write is torn at sector boundaries, and any subset of its sectors may persist', () => {
  const source = `if (isFirst) {
      fs.writeFileSync('f', 'a'.repeat(1024)); flush('f'); flush('.');
      fs.writeSync(fs.openSync('f', 'r+'), 'b'.repeat(1024));
    } else console.log(fs.readFileSync('f', 'utf8').replace(/(.)\\1{511}/g, '$1'));`;
  expect(distinctOutputs(source, POWER_CUT, 60)).toEqual(['aa', 'ab', 'ba', 'bb']);
});

test('a completed flush covers the writes made before it began', () => {
  const source = `if (isFirst) {
      ${OLD} const fd = fs.openSync('f', 'r+');
      fs.writeSync(fd, 'one', 0); fs.fdatasync(fd, () => {}); fs.writeSync(fd, 'two', 0);
    } ${READ}`;
  expect(distinctOutputs(source, POWER_CUT, 30)).toEqual(['one', 'two']);
  expect(distinctOutputs(source, [{ kind: 'slowDisk', at: 0, by: 200 }, ...POWER_CUT], 30)).toEqual(
    ['old', 'one', 'two'],
  );
});

test('a program is killed between two writes of one step', () => {
  const source = `if (isFirst) setTimeout(() => { for (const part of 'abc') fs.appendFileSync('f', part); }, 200); ${READ}`;
  const outputs = [1, 2, 3, 4].flatMap((atWrite) =>
    distinctOutputs(source, [{ kind: 'crash', atWrite }]),
  );
  expect(outputs).toEqual(['none', 'empty', 'a', 'ab']);
});

test('a full disk accepts what fits into the last block, and a slow disk blocks the program', () => {
  const full = `const fd = fs.openSync('f', 'w'); fs.writeSync(fd, 'a');
    const write = () => { try { return fs.writeSync(fd, Buffer.alloc(5000)); } catch ({ code }) { return code; } };
    setTimeout(() => console.log(write(), write(), fs.statfsSync('.').bavail), 150);
    setTimeout(() => console.log(write(), fs.statfsSync('.').bavail > 0), 250);`;
  expect(distinctOutputs(full, [{ kind: 'fullDisk' }])).toEqual(['4095 ENOSPC 0; 5000 true']);
  const slow =
    "setTimeout(() => { flush('.'); setTimeout(() => console.log(performance.now()), 1); }, 150);";
  expect(distinctOutputs(slow, [{ kind: 'slowDisk', by: 700 }])).toEqual(['850']);
});

test.for([
  ['exits immediately without a handler', '', ['0; 200']],
  [
    'may shut down gracefully',
    "process.on('SIGTERM', () => setTimeout(process.exit, 500));",
    ['0; 600'],
  ],
  ['is not restarted while it still runs', "process.on('SIGTERM', () => {});", ['0']],
  [
    'causes a violation if its handler throws',
    "process.on('SIGTERM', () => null.a);",
    ['0; a does not end with an uncaught TypeError'],
  ],
])('a program that receives SIGTERM %s', ([, handler, expected]) => {
  const source = `console.log(Date.now() - Date.UTC(2030, 0, 1)); ${handler}`;
  expect(distinctOutputs(source, [{ kind: 'stop' }])).toEqual(expected);
});

test('peers learn of a power cut only when the machine is back and they send', () => {
  const folder = projectWith({
    'echo.js': "import net from 'node:net'; net.createServer(() => {}).listen(7);",
    'user.js': `import net from 'node:net';
      const log = (what) => console.log(what, Math.floor(performance.now() / 100) * 100);
      const socket = net.connect(7, 'echo').on('error', ({ code }) => log(code)).on('end', () => log('end')).resume();
      setTimeout(() => socket.write('ping'), 500);`,
  });
  const programs = { echo: 'echo.js', user: { run: 'user.js', exit: 'done' } };
  const { lines } = simulate(folder, { programs }, [
    { kind: 'powerCut', program: 'echo', at: 100, for: 900 },
  ]);
  // The second retransmission is the first to find the machine running.
  expect(lines).toEqual(['user: ECONNRESET 1100']);
});

test('RSA keys are valid, all different, and the same in every run', () => {
  const source = `import crypto from 'node:crypto';
    for (const _ of [1, 2, 3, 4]) {
      const { publicKey, privateKey } = crypto.generateKeyPairSync('rsa', { modulusLength: 1024 });
      const isValid = crypto.verify('sha256', Buffer.of(1), publicKey, crypto.sign('sha256', Buffer.of(1), privateKey));
      console.log(isValid, publicKey.asymmetricKeyDetails.modulusLength, publicKey.export({ format: 'jwk' }).n);
    }`;
  const [keys, ...others] = distinctOutputs(source, [], 2);
  expect([new Set(keys.match(/true 1024 \S{171}/g)).size, others]).toEqual([4, []]);
});
