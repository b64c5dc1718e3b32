import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { projectWith, simulate } from '../dev/testing/programs.ts';

const IMPORTS = `
  import hooks from 'node:async_hooks'; import channels from 'node:diagnostics_channel'; import dns from 'node:dns';
  import events from 'node:events'; import fs from 'node:fs'; import http from 'node:http'; import net from 'node:net';
  import os from 'node:os'; import stream from 'node:stream'; import util from 'node:util'; import v8 from 'node:v8';
  const mark = (real) => Object.assign(function (...args) { return real.apply(this, args); }, { isMarked: true });
  const calls = (work) => { globalThis.calls = 0; work(); return globalThis.calls > 0; };
  const count = () => void globalThis.calls++;`;

const patchByAssignment = (name: string): [string, string] => [
  `${name} = mark(${name})`,
  `${name}.isMarked`,
];

/** A patch, and an expression that is true where it applies. */
const PATCHES: readonly (readonly [string, string])[] = [
  ...[
    ...['http.Server.prototype.emit', 'events.prototype.on', 'fs.promises.readFile', 'fs.statSync'],
    ...['Promise.prototype.then', 'Array.prototype.push', 'JSON.parse', 'URL.prototype.toJSON'],
    ...['globalThis.fetch', 'globalThis.setImmediate', 'globalThis.Blob', 'process.nextTick'],
    'TextEncoder.prototype.encode',
  ].map(patchByAssignment),
  ['globalThis.Promise = class extends Promise { static own = true; }', 'Promise.own'],
  ['Object.defineProperty(fs, Symbol.for("queue"), { value: true })', 'fs[Symbol.for("queue")]'],
  ['String.prototype[Symbol()] = 1', 'Object.getOwnPropertySymbols(String.prototype).length > 1'],
  ['delete Math.hypot', '!Math.hypot'],
  ['Error.prepareStackTrace = () => "own"', 'new Error().stack === "own"'],
  ['events.defaultMaxListeners = 3', 'new events().getMaxListeners() === 3'],
  ['util.inspect.defaultOptions.depth = 7', 'util.inspect.defaultOptions.depth === 7'],
  ['dns.setDefaultResultOrder("ipv4first")', 'dns.getDefaultResultOrder() === "ipv4first"'],
  ['net.setDefaultAutoSelectFamily(false)', '!net.getDefaultAutoSelectFamily()'],
  ['stream.setDefaultHighWaterMark(true, 3)', 'stream.getDefaultHighWaterMark(true) === 3'],
  ['channels.subscribe("own", count)', 'calls(() => channels.channel("own").publish())'],
  ['hooks.createHook({ init: count }).enable()', 'calls(() => new hooks.AsyncResource("own"))'],
  ['v8.promiseHooks.onSettled(count)', 'calls(() => Promise.resolve())'],
  ['performance.mark("own")', 'performance.getEntriesByName("own").length'],
  ['process.umask(0o77)', 'process.umask() === 0o77'],
];

test.for([
  ['later, in a timer', 'setTimeout(patch, 100)'],
  ['at its start', 'patch()'],
])(
  'patches that a program makes %s do not leak to other programs or survive a restart',
  ([, when]) => {
    const folder = projectWith({
      'a.js': `${IMPORTS}
      const patch = () => { ${PATCHES.map(([patch]) => patch).join(';\n')} };
      const [isPatched, seen] = [process.argv[2] === 'patch' && !fs.existsSync('ran'), () => [${PATCHES.map(([, seen]) => seen)}]];
      fs.writeFileSync('ran', '');
      if (isPatched) ${when};
      setTimeout(() => console.log(seen().map((each) => +Boolean(each)).join('')), 200);
      setInterval(() => {}, 70);`,
    });
    const programs = { a: { run: 'a.js', args: ['patch'] }, b: 'a.js' };
    const [all, none] = ['1', '0'].map((digit) => digit.repeat(PATCHES.length));
    for (const _ of [1, 2]) {
      const crash = { kind: 'crash', program: 'a', at: 500, for: 100 } as const;
      const { lines, violation } = simulate(folder, { programs }, [crash]);
      expect([lines.toSorted(), violation]).toEqual([
        [`a: ${none}`, `a: ${all}`, `b: ${none}`],
        undefined,
      ]);
    }
  },
);

test.for([
  ['Object.freeze(Object.prototype)', /freeze on Object\.prototype.*hardening.*a\.js:\d/s],
  ['Array.prototype.shift = null', /replaced Array\.prototype\.shift/],
  ['globalThis.Promise = null; await fetch("http://a")', /replaced globalThis\.Promise/],
  ['v8.getHeapSnapshot()', /uses v8\.getHeapSnapshot.*a\.js:\d/s],
  ['process.report.writeReport()', /called process\.report\.writeReport, which was ignored/],
  ['process.binding("spawn_sync")', /uses process\.binding\('spawn_sync'\)/],
  ['new (await import("node:inspector")).Session().connect()', /uses inspector\.Session\.connect/],
] as const)('the violation names the unsupported operation: %s', ([source, message]) => {
  const folder = projectWith({ 'a.js': `${IMPORTS}\n${source}` });
  expect(simulate(folder, { programs: { a: 'a.js' } }).violation?.message).toMatch(message);
});

test.for([
  'setTimeout(() => { throw Error("x"); }, 5);',
  'setTimeout(() => Promise.reject(Error("x")), 5);',
  'process.on("uncaughtException", () => { throw Error("y"); }); setTimeout(() => { throw Error("x"); }, 5);',
  'process.on("uncaughtException", () => console.log("caught")); setTimeout(() => {}, 5); throw Error("x");',
  'process.on("exit", () => process.exit(4)); setTimeout(() => process.exit(3), 5);',
  'const { emit } = process; process.emit = (name, ...rest) => name === "uncaughtException" ? process.exit(2) : emit.call(process, name, ...rest); setTimeout(() => { throw Error("x"); }, 5);',
  'setTimeout(() => process.reallyExit(3), 5);',
])('`exit` is emitted as in Node: %s', (source) => {
  const folder = projectWith({
    'a.js': `process.on('exit', (code) => console.log('exit', code, process.exitCode)); ${source}`,
  });
  const { stdout } = spawnSync(process.execPath, ['a.js'], { cwd: folder, encoding: 'utf8' });
  const { lines } = simulate(folder, { programs: { a: 'a.js' } });
  expect(lines.map((line) => `${line.slice(3)}\n`).join('')).toBe(stdout);
});

test('every program sees the same Linux', () => {
  const folder = projectWith({
    'a.js': `${IMPORTS}
      console.log(process.platform, os.type(), os.release(), os.tmpdir(), os.userInfo().username, process.getuid());
      console.log(process.report.getReport().header.host);
      try { process.setuid(0); } catch ({ code }) { console.log(code); }`,
  });
  expect(simulate(folder, { programs: { a: { run: 'a.js', exit: 'done' } } }).lines).toEqual([
    'a: linux Linux 6.1.0 /tmp node 1000',
    'a: a',
    'a: EPERM',
  ]);
});

test('the simulator is not affected when a program patches `fs` or `Promise`', () => {
  const folder = projectWith({
    'a.cjs': `
      const fs = require('node:fs');
      fs.readFileSync = fs.realpathSync = () => { throw new Error('patched'); };
      globalThis.Promise = class {};
      fs.promises.stat('.').then(() => console.log(require('./b.ts').value));`,
    'b.ts': 'export const value: number = 1;',
  });
  const { lines } = simulate(folder, { programs: { a: { run: 'a.cjs', exit: 'done' } } });
  expect(lines).toEqual(['a: 1']);
});
