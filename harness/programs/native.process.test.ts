import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith, simulate } from '../dev/testing/programs.ts';
import { redirectFiles } from './world/native/sqliteSql.ts';

/** A native addon in C. It declares the Node-API functions itself, so that no headers have to be installed. */
const ADDON = `
typedef void *P;
int napi_create_string_utf8(), napi_create_async_work(), napi_queue_async_work(), napi_get_cb_info(), napi_create_reference(),
  napi_get_reference_value(), napi_get_global(), napi_call_function(), napi_create_promise(), napi_resolve_deferred(),
  napi_create_function(), napi_set_named_property(), usleep(unsigned);
static P text(P env) { P value; napi_create_string_utf8(env, "hashed", 6L, &value); return value; }
static void work(P env, P data) { usleep(2000); }
static void start(P env, P complete, P data) {
  P job;
  napi_create_async_work(env, (P)0, text(env), work, complete, data, &job);
  napi_queue_async_work(env, job);
}
static void call(P env, int status, P data) {
  P callback, self, value = text(env);
  napi_get_reference_value(env, data, &callback);
  napi_get_global(env, &self);
  napi_call_function(env, self, callback, 1L, &value, (P)0);
}
static void resolve(P env, int status, P data) { napi_resolve_deferred(env, data, text(env)); }
static void ignore(P env, int status, P data) {}
static P withCallback(P env, P info) {
  P callback, kept;
  long count = 1;
  napi_get_cb_info(env, info, &count, &callback, (P)0, (P)0);
  napi_create_reference(env, callback, 1, &kept);
  start(env, call, kept);
  return 0;
}
static P withPromise(P env, P info) {
  P deferred, promise;
  napi_create_promise(env, &deferred, &promise);
  start(env, resolve, deferred);
  return promise;
}
static P withNeither(P env, P info) { start(env, ignore, 0); return 0; }
static P crash(P env, P info) { return *(volatile P *)0; }
#define EXPORT(name) napi_create_function(env, (P)0, 0L, name, (P)0, &value); napi_set_named_property(env, exports, #name, value);
P napi_register_module_v1(P env, P exports) {
  P value;
  EXPORT(withCallback) EXPORT(withPromise) EXPORT(withNeither) EXPORT(crash)
  return exports;
}`;

function projectWithAddon(files: Readonly<Record<string, string>>): string {
  const cwd = projectWith({ 'addon.c': ADDON, ...files });
  execFileSync('cc', ['-std=gnu99', '-shared', '-fPIC', '-o', 'addon.node', 'addon.c'], { cwd });
  return cwd;
}

const once = (run: string) => ({ programs: { app: { run, exit: 'done' as const } } });

test('a program that kills its thread causes a violation, and the next behaviour still runs', () => {
  const folder = projectWith({
    'a.cjs': `console.log('before'); setTimeout(() => process.reallyExit(7), 10);`,
    'b.cjs': `console.log('after');`,
  });
  const { violation, lines } = simulate(folder, once('a.cjs'));
  expect(lines).toEqual(['app: before']);
  expect(violation?.clause).toMatch(/^app /);
  expect(simulate(folder, once('b.cjs')).lines).toEqual(['app: after']);
});

test('the seed determines the order of native jobs, even if the addon is loaded late', () => {
  const folder = projectWithAddon({
    'a.cjs': `console.log('start');
      setTimeout(() => {
        const addon = require('./addon.node');
        addon.withCallback((value) => console.log('callback', value));
        addon.withPromise().then((value) => console.log('promise', value));
        setTimeout(() => console.log('timer'), 1);
      }, 600);`,
  });
  const orders = () =>
    Array.from({ length: 30 }, (_, seed) => simulate(folder, once('a.cjs'), [], seed).lines);
  const first = orders();
  expect(orders()).toEqual(first);
  for (const lines of first) {
    const all = ['callback hashed', 'promise hashed', 'start', 'timer'];
    expect(lines.toSorted()).toEqual(all.map((line) => `app: ${line}`));
  }
  expect(new Set(first.map((lines) => lines[1])).size).toBe(3);
});

test.each([
  ['crash', 'app does not crash its process', /SIGSEGV.*crash of addon\.node.*a\.cjs:2/s],
  ['withNeither', 'app uses only what can be simulated', /a thread of a native.*a\.cjs:2/s],
])('the native call %s is a violation that names the program and line', (name, clause, detail) => {
  const folder = projectWithAddon({
    'a.cjs': `console.log('before');\nsetTimeout(() => require('./addon.node').${name}(), 10);`,
    'idle.cjs': 'setInterval(() => {}, 3);',
  });
  const { violation, lines } = simulate(folder, { programs: { idle: 'idle.cjs', app: 'a.cjs' } });
  expect(lines).toEqual(['app: before']);
  expect(violation?.clause).toBe(clause);
  expect(violation?.message).toMatch(detail);
});

test.each([
  [`attach 'a;b' as x; select 'attach'`, `attach  F('a;b')  as x; select 'attach'`],
  ['ATTACH DATABASE cast(? AS text) AS x', 'ATTACH DATABASE  F(cast(? AS text))  AS x'],
  [`/* ; */ attach "it's" as x`, `/* ; */ attach  F('it''s')  as x`],
  [`vacuum; vacuum main into 'a' || :b -- c`, `vacuum; vacuum main into  F('a' || :b)  -- c`],
])('the file of %s is redirected', (sql, expected) => {
  expect(redirectFiles(sql)).toBe(expected.replace('F(', 'ironfleet_path('));
});

test('SQLite keeps what was committed across a crash, and changes no real file', () => {
  const folder = projectWith({
    'app.db': '',
    'a.js': `import { DatabaseSync } from 'node:sqlite';
        const db = new DatabaseSync('app.db');
        db.exec("create table if not exists t (at default current_timestamp); insert into t default values");
        db.exec("attach '" + process.cwd() + "/other.db' as o; create table if not exists o.u (a)");
        console.log(db.prepare('select group_concat(at) as times from t').get().times);
        db.exec('begin; delete from t');
        setInterval(() => {}, 1000);`,
  });
  const programs = { app: { run: 'a.js', crashes: true } };
  const crash = { kind: 'crash', program: 'app', at: 1_000, for: 100 } as const;
  expect(simulate(folder, { programs }, [crash]).lines).toEqual([
    'app: 2030-01-01 00:00:00',
    'app: 2030-01-01 00:00:00,2030-01-01 00:00:01',
  ]);
  expect(readFileSync(join(folder, 'app.db'), 'utf8')).toBe('');
  expect(existsSync(join(folder, 'other.db'))).toBe(false);
});
