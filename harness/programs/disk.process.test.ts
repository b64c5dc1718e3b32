/** Faults of disks, of power and signals, as programs see them. */
import { expect, test } from 'vitest';
import { projectWith, simulate } from '../testing/programs.ts';

const HEAD = `
  import fs from 'node:fs';
  process.chdir(process.env.HOME);
  const flush = (path) => fs.fsyncSync(fs.openSync(path));
  const isFirst = performance.timeOrigin === Date.UTC(2030, 0, 1);
  setInterval(() => {}, 1000);`;

/** What a program prints in behaviours with these seeds, each once. */
function seen(source, faults, seeds = 1, program = {}) {
  const folder = projectWith({ 'a.js': HEAD + source });
  const runs = Array.from({ length: seeds }, (_, seed) => {
    const all = faults.map((fault) => ({ program: 'a', at: 100, for: 100, ...fault }));
    const { lines, refusal } = simulate(
      folder,
      { programs: { a: { run: 'a.js', ...program } } },
      all,
      seed,
    );
    return [
      ...lines.map((line) => line.slice('a: '.length)),
      ...(refusal ? [refusal.clause] : []),
    ].join('; ');
  });
  return [...new Set(runs)].sort();
}

const CUT = [{ kind: 'powerCut' }];
const READ =
  "else console.log(fs.existsSync('f') ? fs.readFileSync('f', 'utf8') || 'empty' : 'none');";

test.for([
  ['nothing', '', ['empty', 'new', 'none']],
  ['the file', "flush('f');", ['new', 'none']],
  ['the folder', "flush('.');", ['empty', 'new']],
  ['both', "flush('f'); flush('.');", ['new']],
])('after a power cut, a new file of which %s was flushed', ([, flushes, found]) => {
  const all = seen(`if (isFirst) { fs.writeFileSync('f', 'new'); ${flushes} } ${READ}`, CUT, 40);
  // Its size may have reached the disk, and its bytes not.
  expect(all.filter((text) => text !== '\0\0\0')).toEqual(found);
});

const OLD = "fs.writeFileSync('f', 'old'); flush('f'); flush('.');";
const REPLACE = "fs.writeFileSync('g', 'new'); flush('g'); fs.renameSync('g', 'f');";

test('a rename is whole or undone, until its folder is flushed; a crash loses nothing', () => {
  const source = (more) => `if (isFirst) { ${OLD} ${REPLACE} ${more} } ${READ}`;
  expect(seen(source(''), CUT, 20)).toEqual(['new', 'old']);
  expect(seen(source("flush('.');"), CUT, 20)).toEqual(['new']);
  expect(seen(source(''), [{ kind: 'crash' }], 20)).toEqual(['new']);
});

test('a file that was moved out of a folder survives the flushed deletion of that folder', () => {
  const source = `if (isFirst) {
      fs.mkdirSync('from'); fs.mkdirSync('to'); fs.writeFileSync('from/f', ''); flush('from'); flush('.');
      fs.renameSync('from/f', 'to/f'); fs.rmdirSync('from'); flush('.');
    } else console.log(fs.existsSync('to/f'));`;
  expect(seen(source, CUT, 10)).toEqual(['true']);
});

test('a write is torn at sectors, in any order', () => {
  const source = `if (isFirst) {
      fs.writeFileSync('f', 'a'.repeat(1024)); flush('f'); flush('.');
      fs.writeSync(fs.openSync('f', 'r+'), 'b'.repeat(1024));
    } else console.log(fs.readFileSync('f', 'utf8').replace(/(.)\\1{511}/g, '$1'));`;
  expect(seen(source, CUT, 60)).toEqual(['aa', 'ab', 'ba', 'bb']);
});

test('a flush covers what was written before it began, once it has ended', () => {
  const source = `if (isFirst) {
      ${OLD} const fd = fs.openSync('f', 'r+');
      fs.writeSync(fd, 'one', 0); fs.fdatasync(fd, () => {}); fs.writeSync(fd, 'two', 0);
    } ${READ}`;
  expect(seen(source, CUT, 30)).toEqual(['one', 'two']);
  expect(seen(source, [{ kind: 'slowDisk', at: 0, by: 200 }, ...CUT], 30)).toEqual([
    'old',
    'one',
    'two',
  ]);
});

test('a program is killed between two writes of one step', () => {
  const source = `if (isFirst) setTimeout(() => { for (const part of 'abc') fs.appendFileSync('f', part); }, 200); ${READ}`;
  const found = [1, 2, 3, 4].flatMap((atWrite) => seen(source, [{ kind: 'crash', atWrite }]));
  expect(found).toEqual(['none', 'empty', 'a', 'ab']);
});

test('a full disk takes what fits into the last block, and a slow one holds the program up', () => {
  const full = `const fd = fs.openSync('f', 'w'); fs.writeSync(fd, 'a');
    const write = () => { try { return fs.writeSync(fd, Buffer.alloc(5000)); } catch ({ code }) { return code; } };
    setTimeout(() => console.log(write(), write(), fs.statfsSync('.').bavail), 150);
    setTimeout(() => console.log(write(), fs.statfsSync('.').bavail > 0), 250);`;
  expect(seen(full, [{ kind: 'fullDisk' }])).toEqual(['4095 ENOSPC 0; 5000 true']);
  const slow =
    "setTimeout(() => { flush('.'); setTimeout(() => console.log(performance.now()), 1); }, 150);";
  expect(seen(slow, [{ kind: 'slowDisk', by: 700 }])).toEqual(['850']);
});

test.for([
  ['ends at once without a handler', '', ['0; 200']],
  [
    'may end in good order',
    "process.on('SIGTERM', () => setTimeout(process.exit, 500));",
    ['0; 600'],
  ],
  ['is not started again while it runs', "process.on('SIGTERM', () => {});", ['0']],
  [
    'is refused if its handler throws',
    "process.on('SIGTERM', () => null.a);",
    ['0; a does not end with an uncaught TypeError'],
  ],
])('a program that is told to stop %s', ([, handler, found]) => {
  const source = `console.log(Date.now() - Date.UTC(2030, 0, 1)); ${handler}`;
  expect(seen(source, [{ kind: 'stop' }])).toEqual(found);
});

test('peers learn of a power cut only when the machine is back and they send', () => {
  const folder = projectWith({
    'echo.js': "import net from 'node:net'; net.createServer(() => {}).listen(7);",
    'user.js': `import net from 'node:net';
      const say = (what) => console.log(what, Math.floor(performance.now() / 100) * 100);
      const socket = net.connect(7, 'echo').on('error', ({ code }) => say(code)).on('end', () => say('end')).resume();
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
  const [keys, ...others] = seen(source, [], 2);
  expect([new Set(keys.match(/true 1024 \S{171}/g)).size, others]).toEqual([4, []]);
});
