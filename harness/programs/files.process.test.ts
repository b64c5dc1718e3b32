/** Compares the simulated file system with Linux and, after a power cut, with a model of the guarantees of `fsync`. */
import { execFileSync } from 'node:child_process';
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith, simulate } from '../dev/testing/programs.ts';

const ONCE = { programs: { a: { run: 'a.js', exit: 'done' } } };
const PRELUDE = `import fs from 'node:fs';
  const attempt = (call) => { try { return call(); } catch (error) { return error.code; } };`;

/**
 * Makes random changes, and keeps a model where no fault reaches it. The model has the values that each name has had
 * since its folder was flushed, the contents of flushed files, and the inodes that had a flushed path and were not deleted.
 */
const RANDOM_CHANGES = `${PRELUDE}
  process.chdir('work');
  const pick = (list) => list[crypto.getRandomValues(new Uint32Array(1))[0] % list.length];
  const ino = (path) => fs.statSync(path, { throwIfNoEntry: false })?.ino ?? 0;
  const NAMES = ['a', 'b'];
  const slots = (folder = '.') => NAMES.flatMap((name) => {
    const path = folder + '/' + name, stat = fs.statSync(path, { throwIfNoEntry: false });
    const slot = { path, key: ino(folder) + name, ino: stat?.ino ?? 0, isFile: stat?.isFile() };
    return [slot, ...(stat?.isDirectory() ? slots(path) : [])];
  });
  const values = {}, contents = {}, durable = new Set();
  const flush = (path) => {
    fs.fsyncSync(fs.openSync(path));
    if (fs.statSync(path).isFile()) contents[ino(path)] = fs.readFileSync(path, 'utf8');
    else for (const name of NAMES) values[ino(path) + name] = [ino(path + '/' + name)];
  };
  const write = (path, flag) => {
    delete contents[ino(path)];
    fs.writeFileSync(path, pick('xyz').repeat(pick([1, 600, 1500])), { flag });
  };
  const move = (path, other) => fs.renameSync(path, other);
  const flushFolder = (path) => flush(path.slice(0, -2));
  const CHANGES = [
    ...[move, move, move, move, flush, flushFolder, (path) => fs.mkdirSync(path), (path) => write(path, pick(['w', 'a', 'r+']))],
    ...[(path) => fs.unlinkSync(path), ...Array(4).fill((path) => fs.rmdirSync(path))],
  ];
  const markDurable = (folder) => {
    for (const name of NAMES) {
      const path = folder + '/' + name, all = values[ino(folder) + name];
      if (all?.length === 1 && all[0] !== 0) { durable.add(all[0]); markDurable(path); }
    }
  };
  if (fs.existsSync('/mnt/records/model')) {
    const model = JSON.parse(fs.readFileSync('/mnt/records/model', 'utf8')), found = slots();
    for (const { path, key, ino, isFile } of found) {
      if (!model.values[key].includes(ino)) console.log('undone', path);
      if (ino !== 0 && found.filter((each) => each.ino === ino).length > 1) console.log('twice', path);
      if (isFile && ino in model.contents && model.contents[ino] !== fs.readFileSync(path, 'utf8')) console.log('changed', path);
    }
    if (model.durable.some((ino) => !found.some((each) => each.ino === ino))) console.log('lost');
    console.log(JSON.stringify(found) === model.last ? 'all kept' : 'some undone');
  } else {
    for (const path of ['a', 'b', 'b/b']) fs.mkdirSync(path);
    for (const path of ['a/a', 'b/b/a']) write(path, 'w');
    for (const path of ['.', 'a', 'b', 'b/b', 'a/a', 'b/b/a']) flush(path);
    let all = slots();
    for (let left = 7; left > 0; ) {
      const change = left === 1 ? flushFolder : pick(CHANGES);
      if (attempt(() => change(pick(all).path, pick(all).path)) === undefined) left--;
      all = slots();
      for (const { key, ino } of all) if (!(values[key] ??= [0]).includes(ino)) values[key].push(ino);
      for (const ino of durable) if (!all.some((each) => each.ino === ino)) durable.delete(ino);
      markDurable('.');
    }
    fs.writeFileSync('/mnt/records/model', JSON.stringify({ values, contents, durable: [...durable], last: JSON.stringify(all) }));
  }
  setInterval(() => {}, 10_000);`;

test('a power cut after random changes undoes nothing that was flushed', () => {
  const folder = projectWith({ 'a.js': RANDOM_CHANGES, 'work/.keep': '' });
  const cut = [{ kind: 'powerCut', program: 'a', at: 100, for: 100 }];
  const outcomes = Array.from({ length: 150 }, (_, seed) => {
    const { lines, violation } = simulate(folder, { programs: { a: 'a.js' } }, cut, seed);
    return violation?.details.join() ?? lines.join();
  });
  expect(new Set(outcomes)).toEqual(new Set(['a: all kept', 'a: some undone']));
});

const CALLS = `import fs from 'node:fs';
  fs.mkdirSync('work/d/e', { recursive: true }); process.chdir('work'); process.umask(0o027);
  fs.writeFileSync('f', 'text'); fs.symlinkSync('d/e', 'link'); fs.symlinkSync('loop', 'loop'); fs.symlinkSync('new', 'dangling');
  const mode = (path) => fs.statSync(path).mode.toString(8);
  for (const call of [
    () => [mode('f'), fs.mkdirSync('m'), mode('m'), fs.chmodSync('f', 0o604), fs.copyFileSync('f', 'copy'), mode('copy')],
    () => [fs.linkSync('f', 'g'), fs.statSync('f').nlink, fs.unlinkSync('g'), fs.statSync('f').nlink],
    () => [fs.utimesSync('f', 1.5, 2.25), fs.statSync('f').atimeMs, fs.statSync('f').mtimeMs],
    () => [fs.readlinkSync('link'), fs.lstatSync('link').isSymbolicLink(), fs.readdirSync('link/..'), fs.realpathSync('link').slice(-8)],
    () => [fs.writeFileSync('dangling', 'a'), fs.readFileSync('new', 'utf8'), fs.rmSync('link'), fs.readdirSync('d', 'hex')],
    () => [fs.copyFileSync('f', 'f'), fs.readFileSync('f', 'utf8'), fs.statSync('f/g', { throwIfNoEntry: false })],
    () => [fs.appendFileSync('/dev/null', 'a'), fs.readFileSync('/dev/null', 'utf8'), fs.statSync('/dev/null').isCharacterDevice()],
    () => fs.readSync(fs.openSync('/dev/zero'), Buffer.alloc(9)),
    () => fs.statSync('loop'), () => fs.statSync('f/'), () => fs.statSync(''), () => fs.statSync('x'.repeat(256)),
    () => fs.renameSync('none', 'g'), () => fs.renameSync('d', 'd/e/f'), () => fs.renameSync('f', 'd'), () => fs.linkSync('f', 'd'),
    () => fs.readdirSync('f'), () => fs.readFileSync('d', 'utf8'), () => fs.mkdirSync('f/g', { recursive: true }),
    () => fs.accessSync('f', fs.constants.X_OK), () => fs.accessSync('f', 8), () => fs.fsyncSync('3'), () => fs.closeSync(999),
    () => fs.ftruncateSync(fs.openSync('f')), () => fs.writeSync(fs.openSync('f'), 'a'), () => fs.copyFileSync('f', 'copy', 1),
    async () => { for await (const chunk of (await fs.promises.open('f')).readableWebStream()) return Buffer.from(chunk).toString(); },
  ]) {
    try { console.log(JSON.stringify(await call())); } catch ({ code, syscall, path, dest, message }) {
      console.log(code, syscall, path, dest, syscall && message);
    }
  }`;

test.runIf(process.platform === 'linux')(
  'file system calls have the same results and errors as on Linux',
  () => {
    const folder = projectWith({ 'a.js': CALLS });
    const { lines, violation } = simulate(folder, ONCE);
    const real = execFileSync(process.execPath, ['--no-warnings', 'a.js'], { cwd: folder });
    expect(violation?.details).toBeUndefined();
    expect(lines.map((line) => line.slice('a: '.length))).toEqual(`${real}`.trimEnd().split('\n'));
  },
);

test('the owner permission bits are enforced', () => {
  const folder = projectWith({
    'a.js': `${PRELUDE} fs.mkdirSync('d', 0o500); fs.mkdirSync('e', 0o200); fs.writeFileSync('f', 'a', { mode: 0o400 });
      const calls = [['writeFile', 'f', 'b'], ['readFile', 'f'], ['mkdir', 'd/d'], ['readdir', 'e'], ['stat', 'e/f']];
      console.log(calls.map(([name, ...args]) => attempt(() => fs[name + 'Sync'](...args))).join());`,
  });
  expect(simulate(folder, ONCE).lines).toEqual(['a: EACCES,a,EACCES,EACCES,EACCES']);
});

test('system files look like a plain Linux, and /dev/urandom is seeded', () => {
  const folder = projectWith({
    'a.js': `${PRELUDE}
      const read = (path) => attempt(() => fs.readFileSync(path, 'utf8').trim());
      console.log(read('/etc/hostname'), read('/etc/debian_version'), read('/usr/bin/env'), /C Library|musl/.test(read('/usr/bin/ldd')));
      const bytes = Buffer.alloc(8);
      fs.readSync(fs.openSync('/dev/urandom'), bytes);
      fs.writeFileSync('/dev/stderr', bytes.toString('hex') + '\\n');`,
  });
  const [first, again, other] = [1, 1, 2].map((seed) => simulate(folder, ONCE, [], seed).lines);
  expect(first).toEqual(['a: a ENOENT ENOENT true', expect.stringMatching(/^a: \w{16}$/)]);
  expect(again).toEqual(first);
  expect(other).not.toEqual(first);
});

test.for([
  'fs.writeSync(fs.openSync("new", "w"), "a", 2 ** 31)',
  '{ fs.writeFileSync("new", ""); fs.truncateSync("new", 2 ** 31); fs.appendFileSync("new", "a"); }',
  'fs.copyFileSync("big", "new")',
  'fs.appendFileSync("big", "a")',
])('a 2 GB project file can be read in parts, and %s is a violation', (call) => {
  const folder = projectWith({
    big: 'start',
    'a.js': `${PRELUDE} const bytes = Buffer.alloc(5), fd = fs.openSync('big');
      console.log(fs.readSync(fd, bytes), String(bytes), fs.readSync(fd, bytes, 0, 5, 2 ** 31 - 2));
      attempt(() => ${call});`,
  });
  truncateSync(join(folder, 'big'), 2 ** 31);
  const { lines, violation } = simulate(folder, ONCE);
  expect(lines).toEqual(['a: 5 start 2']);
  expect(violation?.clause).toBe('a writes no more than a simulated disk holds');
  expect(violation?.details.join()).toMatch(/1 GiB.*project\/(?:new|big).*smaller data.*a\.js:4/);
});
