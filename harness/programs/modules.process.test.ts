import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { usageErrorText } from '../../impl/server/errorLines.ts';
import { projectWith, simulate } from '../dev/testing/programs.ts';
import { Deployment } from './deployment.ts';
import type { AnyProgramsDescription } from './description.ts';
import type { ProgramDescription } from './programDescription.ts';
import { stopWorld } from './worldThread.ts';

/** Runs programs to completion. Returns their output lines, followed by the violation's message, if any. */
function output(
  folder: string,
  programs: Readonly<Record<string, ProgramDescription>>,
  overrides: Partial<AnyProgramsDescription> = {},
): readonly string[] {
  const entries = Object.entries(programs).map(([name, each]) => [name, { exit: 'done', ...each }]);
  const { lines, violation } = simulate(folder, {
    programs: Object.fromEntries(entries),
    ...overrides,
  });
  return violation ? [...lines, violation.message] : lines;
}

test.for([
  [false, 'a: function function function function 1'],
  [undefined, 'a: function function function function 1'],
  [true, 'a: object undefined object function 1'],
])('`import * as` follows esModuleInterop: %s', ([esModuleInterop, expected]) => {
  const folder = projectWith({
    'package.json': '{}',
    'tsconfig.json': JSON.stringify({ compilerOptions: { module: 'commonjs', esModuleInterop } }),
    'class.js': 'module.exports = class { static one = 1; };',
    'instance.js': 'module.exports = new Map();',
    'node_modules/dual/package.json': '{"exports":{"import":"./a.mjs","require":"./a.js"}}',
    'node_modules/dual/a.js': 'module.exports = class {};',
    'node_modules/dual/a.mjs': "export { default } from './a.js';",
    'main.ts': `import * as Class from './class';
      import * as instance from './instance';
      import * as Dual from 'dual';
      import * as wrapped from './class';
      import byDefault from './class';
      export const create = () => new Dual();
      console.log(typeof Class, typeof instance.get, typeof Dual, typeof wrapped.default, byDefault.one);`,
  });
  expect(output(folder, { a: { run: 'main.ts' } })).toEqual([expected]);
});

test('translations of packages are cached, and never stale or damaged', () => {
  const folder = projectWith({
    'main.js': "import { word } from 'words'; console.log(word);",
    'node_modules/words/package.json': '{"type":"module"}',
    'node_modules/words/index.js': "export const word = 'first';",
  });
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const outputInNewThread = () => {
    stopWorld();
    return output(folder, { a: { run: 'main.js' } });
  };
  expect(outputInNewThread()).toEqual(['a: first']);
  const cache = join(folder, 'cache/ironfleet/translations');
  const [entry, ...others] = readdirSync(cache).map((name) => join(cache, name));
  const { mtimeMs } = statSync(entry);
  expect([outputInNewThread(), others]).toEqual([['a: first'], []]);
  expect(statSync(entry).mtimeMs).toBe(mtimeMs);
  writeFileSync(entry, readFileSync(entry, 'utf8').replace('"first"', '"wrong"'));
  expect(outputInNewThread()).toEqual(['a: first']);
  writeFileSync(join(folder, 'node_modules/words/index.js'), "export const word = 'other';");
  expect(outputInNewThread()).toEqual(['a: other']);
});

test('a patch in a module that is imported later does not cost a second run', () => {
  const folder = projectWith({
    'a.js':
      "setTimeout(() => import('./patch.js'), 100); setTimeout(() => console.log(Math.cbrt(8)), 300);",
    'patch.js': "Math.cbrt = () => 'patched';",
    'b.js': 'setTimeout(() => console.log(Math.cbrt(8)), 200);',
  });
  const createChecker = vi.spyOn(Deployment.prototype, 'createChecker');
  onTestFinished(() => createChecker.mockRestore());
  stopWorld();
  expect(output(folder, { a: { run: 'a.js' }, b: { run: 'b.js' } })).toEqual([
    'b: 2',
    'a: patched',
  ]);
  expect(createChecker).toHaveBeenCalledOnce();
});

test('a required module that fails after a top-level await ends its program', () => {
  const folder = projectWith({
    'main.cjs': "require('./late.js');",
    'late.js': "await 0; throw new Error('too late');",
  });
  expect(output(folder, { a: { run: 'main.cjs' } }).join()).toContain('too late');
});

test('a line of a template literal is no import', () => {
  const folder = projectWith({ 'main.js': 'console.log(`\nrequire("absent");\n`.trim());' });
  expect(output(folder, { a: { run: 'main.js' } })).toEqual(['a: require("absent");']);
});

test('each program has its own working folder, also during `prepare`', () => {
  const folder = projectWith({
    name: 'root',
    'api/name': 'api',
    'api/package.json': '{"type":"module"}',
    'api/main.js': "import fs from 'node:fs'; console.log(fs.readFileSync('name', 'utf8'));",
    'prepare.js': "import fs from 'node:fs'; fs.appendFileSync('name', '!');",
  });
  const run = 'api/main.js';
  expect(output(folder, { a: { run }, b: { run, cwd: 'api', prepare: 'prepare.js' } })).toEqual([
    'a: root',
    'b: api!',
  ]);
  expect(() => output(folder, { a: { run, cwd: 'name' } })).toThrow(/there is no folder .*name;/);
});

test('options apply in the same order as in Node: --env-file, --require, --import', () => {
  const folder = projectWith({
    'one.env': 'A=1\nB=1\nC=1',
    'two.env': 'B=2',
    'r 1.cjs': "console.log('r1', require.main, process.env.A + process.env.B + process.env.C);",
    'r2.cjs': "console.log('r2');",
    'i.ts': "await new Promise((done) => setTimeout(done, 5)); console.log('i' as string);",
    'main.js': 'console.log(process.execArgv.length);',
  });
  const env = { C: '0', NODE_OPTIONS: '--import=./i.ts --max_old_space_size=99 -r "./r 1.cjs"' };
  const execArgv = '--require ./r2.cjs --import tsx --env-file=one.env --env-file two.env';
  expect(output(folder, { a: { run: 'main.js', env, execArgv: execArgv.split(' ') } })).toEqual([
    'a: r1 undefined 120',
    'a: r2',
    'a: i',
    'a: 7',
  ]);
});

test.for([
  [{ execArgv: ['--frozen-intrinsics'] }, /`execArgv` of a: the option --frozen-intrinsics cannot/],
  [{ execArgv: ['--conditions=x'] }, /`execArgv` of a: the option --conditions=x cannot/],
  [{ execArgv: ['--import'] }, /--import needs a value/],
  [{ replace: { './a.js': 'a.js' } }, /names of packages/],
  [{ replace: { sharp: 'b.js' } }, /there is no file .*b.js/],
] as const)('rejects invalid options: %j', ([parts, message]) => {
  const folder = projectWith({ 'a.js': '' });
  expect(() => output(folder, { a: { run: 'a.js', ...parts } })).toThrow(message);
});

test('require hooks affect one program only, and see TypeScript imports compiled to CommonJS', () => {
  const folder = projectWith({
    'package.json': '{}',
    'node_modules/db/index.js': "exports.query = () => 'rows';",
    'agent.js': `const Module = require('module');
      const { _load, _resolveFilename, prototype: { require: load, _compile } } = Module;
      Module._resolveFilename = (id, ...rest) => _resolveFilename(id === '@db' ? 'db' : id, ...rest);
      Module._load = (id, parent) => (id === 'virtual' ? 7 : _load(id, parent));
      Module.prototype._compile = function (code, file) { _compile.call(this, code.replace('rows', 'ROWS'), file); };
      Module.prototype.require = function (id) {
        const exports = load.call(this, id);
        if (id !== '@db' || !require.cache[Module._resolveFilename(id, this)]) return exports;
        return { query: () => 'traced ' + exports.query() };
      };`,
    'a.ts': "import { query } from '@db'; console.log(query(), require('virtual'));",
    'b.js': "console.log(require('db').query(), require.resolve('fs'), require.main === module);",
  });
  const programs = { a: { run: 'a.ts', execArgv: ['-r', './agent.js'] }, b: { run: 'b.js' } };
  for (const _ of [1, 2])
    expect(output(folder, programs)).toEqual(['a: traced ROWS 7', 'b: rows fs true']);
});

test('hooks of module.register and --loader resolve and load the imports of one program', () => {
  const folder = projectWith({
    'hooks.js': `let word = 'default';
      export const initialize = (data) => { word = data ?? word; };
      export const resolve = (id, context, next) =>
        id === 'word' ? { url: 'word:', shortCircuit: true } : next(id, context);
      export async function load(url, context, next) {
        if (url === 'word:')
          return { format: 'module', shortCircuit: true, source: 'await 0; export default "' + word + '"' };
        const loaded = await next(url);
        return url.endsWith('db.ts') ? { ...loaded, source: String(loaded.source).replace('rows', 'ROWS') } : loaded;
      }`,
    'agent.js':
      "import { register } from 'module'; register('./hooks.js', import.meta.url, { data: 'data' });",
    'db.ts': "import { sep } from 'node:path'; export const query = (): string => sep + 'rows';",
    'a.js':
      "import { query } from './db.ts'; console.log(query(), (await import('word')).default);",
    'late.js': "import './agent.js'; await import('./a.js');",
    'b.js': "import { query } from './db.ts'; console.log(query());",
  });
  const programs = {
    a: { run: 'a.js', execArgv: ['--import', './agent.js'] },
    b: { run: 'b.js' },
    c: { run: 'a.js', env: { NODE_OPTIONS: '--experimental-loader=./hooks.js' } },
    d: { run: 'late.js' },
  };
  expect(output(folder, programs).toSorted()).toEqual([
    'a: /ROWS data',
    'b: /rows',
    'c: /ROWS default',
    'd: /ROWS data',
  ]);
});

describe('hooks of module.registerHooks', () => {
  const files = {
    'agent.cjs': `const Module = require('node:module');
      const { pathToFileURL } = require('node:url');
      const virtual = {
        'virtual:esm': { format: 'module', source: 'export default "an ES module"' },
        'virtual:cjs': { format: 'commonjs', source: 'module.exports = "CommonJS"' },
      };
      module.exports = Module.registerHooks({
        resolve(id, context, next) {
          if (id in virtual) return { url: id, shortCircuit: true };
          if (id === 'alias') return { url: pathToFileURL(__dirname + '/db.cjs').href, shortCircuit: true };
          if (id === 'mode') return next(context.conditions.includes('require') ? './db.cjs' : './db.js', context);
          return next(id, context);
        },
        load(url, context, next) {
          if (url in virtual) return { ...virtual[url], shortCircuit: true };
          if (url.endsWith('.txt')) return { format: 'commonjs', source: 'module.exports = "text"', shortCircuit: true };
          const loaded = next(url, context);
          return url.includes('/db.') ? { ...loaded, source: String(loaded.source).replace('rows', 'ROWS') } : loaded;
        },
      });`,
    'db.cjs': "exports.query = () => require('./prefix.cjs') + 'rows';",
    'db.js':
      "import prefix from './prefix.cjs'; export const query = () => prefix + 'rows of ESM';",
    'db.json': '{ "table": "rows" }',
    'prefix.cjs': "module.exports = '/';",
    'outer.js': "export { query } from 'mode';",
    'not code.txt': 'no JavaScript!',
    'other syntax.cjs': 'EXPORT 7',
  };
  const AGENT = "const hooks = require('./agent.cjs');";

  test.for([
    ['change a required file', 'cjs', `${AGENT} print(require('./db.cjs').query())`, '/ROWS'],
    [
      'leave one instance of it',
      'cjs',
      `${AGENT} print(require('alias') === require('./db.cjs'), require.resolve('alias') in require.cache)`,
      'true true',
    ],
    [
      'supply modules',
      'cjs',
      `${AGENT} print(require('virtual:cjs'), require('virtual:esm').default, require('./not code.txt'))`,
      'CommonJS an ES module text',
    ],
    [
      'see JSON and built-in modules',
      'cjs',
      `${AGENT} print(require('./db.json').table, require('path').posix.sep, require.resolve('fs'))`,
      'ROWS / fs',
    ],
    [
      'see the imports of a required ES module',
      'cjs',
      `${AGENT} print(require('./outer.js').query(), require('mode').query())`,
      '/ROWS of ESM /ROWS',
    ],
    [
      'run in reverse order, and before a patched `_compile`',
      'cjs',
      `${AGENT} const Module = require('node:module'), { _compile } = Module.prototype;
        Module.registerHooks({ load: (url, context, next) => {
          const loaded = next(url);
          return { ...loaded, source: String(loaded.source).replace('ROWS', 'ROWS 2') };
        } });
        Module.prototype._compile = function (code, file) { _compile.call(this, code.replace('S 2', 'S 2 3'), file); };
        print(require('./db.cjs').query())`,
      '/ROWS 2 3',
    ],
    [
      'pass on a file that only a patched `_compile` can read',
      'cjs',
      `${AGENT} const { prototype } = require('node:module'), { _compile } = prototype;
        prototype._compile = function (code, file) { _compile.call(this, code.replace('EXPORT', 'module.exports ='), file); };
        print(require('./other syntax.cjs'))`,
      '7',
    ],
    [
      'end with deregister',
      'cjs',
      `${AGENT} hooks.deregister(); print(require('./db.cjs').query())`,
      '/rows',
    ],
    [
      'see import()',
      'js',
      `import './agent.cjs';
        print((await import('./outer.js')).query(), (await import('alias')).query(), (await import('virtual:esm')).default)`,
      '/ROWS of ESM /ROWS an ES module',
    ],
    [
      'miss the static imports beside them',
      'js',
      "import './agent.cjs'; import { query } from './db.js'; print(query())",
      '/rows of ESM',
    ],
  ] as const)('%s, as in Node', ([, extension, code, expected]) => {
    const run = `main.${extension}`;
    const folder = projectWith({ ...files, [run]: code.replace('print', 'console.log') });
    expect(execFileSync(process.execPath, [run], { cwd: folder, encoding: 'utf8' }).trim()).toBe(
      expected,
    );
    expect(output(folder, { a: { run } })).toEqual([`a: ${expected}`]);
  });

  test('apply to one program, also to its TypeScript and beside asynchronous hooks', () => {
    const folder = projectWith({
      ...files,
      'async.js': `export async function load(url, context, next) {
          const loaded = await next(url);
          return url.endsWith('db.js') ? { ...loaded, source: String(loaded.source).replace('ESM', 'both') } : loaded;
        }`,
      'a.js': "import { query } from './db.js'; console.log(query());",
      'loose/package.json': '{}',
      'loose/b.ts': "import '../agent.cjs'; import { query } from 'alias'; console.log(query());",
    });
    const programs = {
      both: { run: 'a.js', execArgv: ['-r', './agent.cjs', '--loader', './async.js'] },
      loose: { run: 'loose/b.ts' },
      plain: { run: 'a.js' },
      preloaded: { run: 'a.js', execArgv: ['--import', './agent.cjs'] },
    };
    expect(output(folder, programs).toSorted()).toEqual([
      'both: /ROWS of both',
      'loose: /ROWS',
      'plain: /rows of ESM',
      'preloaded: /ROWS of ESM',
    ]);
  });
});

test('a supervisor does not restart a program whose --import fails', () => {
  const folder = projectWith({ 'a.js': '', 'agent.js': "throw new Error('no key');" });
  const a = { run: 'a.js', exit: 'restart', execArgv: ['--import', './agent.js'] } as const;
  expect(output(folder, { a })[0]).toMatch(/uncaught Error\n +Error: no key/);
});

test('an ES module has no CommonJS variables', () => {
  const folder = projectWith({
    'a.js': 'export const a = 1; console.log(typeof module, typeof exports, typeof require);',
  });
  expect(output(folder, { a: { run: 'a.js' } })).toEqual(['a: undefined undefined undefined']);
});

test('paths and baseUrl of tsconfig.json, through extends', () => {
  const folder = projectWith({
    'base.json':
      '{ /* shared */ "compilerOptions": { "baseUrl": "lib", "paths": { "@/*": ["no/*", "src/*"], }}}',
    'app/tsconfig.json': '{ "extends": "../base" }',
    'lib/src/one.ts': 'export default 1;',
    'lib/src/two/index.ts': 'export default 2;',
    'lib/three.ts': 'export default 3;',
    'app/main.ts': `import one from '@/one.js'; import three from 'three';
      console.log(one, (await import('@/two')).default, three);`,
  });
  expect(output(folder, { a: { run: 'app/main.ts' } })).toEqual(['a: 1 2 3']);
});

test('linked packages of a workspace are resolved and readable, and so are their links', () => {
  const reader = `import fs from 'node:fs';
    console.log(fs.readFileSync(new URL('package.json', import.meta.url), 'utf8'));`;
  const manifest = (name: string) => `{"name":"${name}","type":"module","exports":"./index.ts"}`;
  const folder = projectWith({
    'main.js': "import '@shop/mail';",
    '../mail/package.json': manifest('mail'),
    '../mail/index.ts': `import 'texts'; ${reader}`,
    '../texts/package.json': manifest('texts'),
    '../texts/index.ts': reader,
  });
  const links = { 'node_modules/@shop/mail': '../mail', '../mail/node_modules/texts': '../texts' };
  for (const [link, target] of Object.entries(links)) {
    mkdirSync(dirname(join(folder, link)), { recursive: true });
    symlinkSync(join(folder, target), join(folder, link));
  }
  expect(output(folder, { a: { run: 'main.js' } })).toEqual(
    ['texts', 'mail'].map((name) => `a: ${manifest(name)}`),
  );
});

test('a violation names the unsupported package, and `replace` substitutes it', () => {
  const folder = projectWith({
    'node_modules/images/index.js': "module.exports = () => require('@c/magick')();",
    'node_modules/@c/magick/index.js': "module.exports = () => require('cluster').fork();",
    'node_modules/fastify/index.js': "module.exports = () => require('cluster').fork();",
    'framework.js': "import fastify from 'fastify'; fastify();",
    'main.js': "import images from 'images'; console.log(images());",
    'fake.ts': "export default () => 'fake';",
    'slow.ts': "await 0; export default () => 'slow';",
    'shell.ts': "import real from 'cluster'; export const fork = () => typeof real.fork;",
  });
  const run = 'main.js';
  expect(output(folder, { a: { run } })[0]).toMatch(
    /fork, in the package @c\/magick, which images uses.*`replace: { '@c\/magick': /,
  );
  expect(output(folder, { a: { run: 'framework.js' } })[0]).toMatch(
    /package fastify\. Turn .* in `env`\.\n/,
  );
  const programs = {
    a: { run },
    b: { run, replace: { '@c/magick': 'fake.ts' } },
    c: { run, replace: { images: 'slow.ts' } },
  };
  expect(output(folder, programs, { replace: { 'node:cluster': 'shell.ts' } })).toEqual([
    'a: function',
    'b: fake',
    'c: slow',
  ]);
});

test('the error of a failed `prepare` keeps its line breaks', () => {
  const folder = projectWith({
    'a.js': "console.log('first'); throw new Error('second', { cause: 'third\\nfourth' });",
  });
  let printed = '';
  try {
    output(folder, { a: { run: 'a.js', prepare: 'a.js' } });
  } catch (error) {
    printed = usageErrorText('plain', (error as Error).message);
  }
  expect(printed).toMatch(/prepare a:\n {2}first\n {2}Error: second\n.*third\n {2}fourth\n/s);
});
