/** Simulated processes share these modules, so state in one would survive a crash. It belongs in a `ProcessLocal`. */
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseAst } from 'vite';
import { expect, test } from 'vitest';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { STATELESS_FOLDERS } from './machines.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

/** State that no behaviour can observe, by reason. */
const HARMLESS = {
  'caches a pure function': `
    impl/framework/endPoints.ts:encodeCache impl/framework/endPoints.ts:decodeCache
    impl/framework/messageBytes.ts:CODECS spec/apps/keyValue.ts:SIZE_CACHE
    spec/framework/kind.ts:otherKinds impl/store/deadlineHold.ts:DEADLINES`,
  'is written before each use': `
    impl/framework/halves.ts:whole impl/framework/halves.ts:halves impl/framework/messageBytes.ts:scratch
    impl/resp/requestReader.ts:WHITESPACE impl/resp/requestReader.ts:WORD`,
  'is never modified': `
    impl/rsl/client/counterClient.ts:INCREMENT impl/store/gate.ts:REQUIRED_ROLES
    harness/servers/cluster/twins/replicaPart.ts:DURABLE_ACTIONS`,
  'is keyed by objects of one process': `
    impl/framework/allocate.ts:inUse harness/servers/cluster/scripts/script.ts:callCounts`,
  'is read only by a thread, which simulated processes do not start': `
    impl/storage/blockingCalls.ts:CURRENT_CALL impl/storage/blockingCalls.ts:lastId
    impl/server/blockedDiskThread.ts:lastCall impl/server/blockedDiskThread.ts:ticks`,
  'is used only by the check of traces': `
    spec/framework/sharedList.ts:TWINS spec/framework/sharedList.ts:isSharing
    spec/framework/sharedList.ts:nextId`,
  'belongs to the simulator': `
    impl/framework/probes.ts:listener impl/framework/probes.ts:probes impl/framework/probes.ts:knobs`,
};

const IMMUTABLE_CLASSES =
  /^new (?:Limit|Knob|Probe|Tap|ProcessLocal|RegExp|URL|Text(?:En|De)coder|\w+Reply|StoredActionNames|Uint8Array\(0\))/;
const MUTATING_METHODS = 'set\\w*|add|delete|clear|push|pop|shift|unshift|splice|fill|sort';

/** Returns the top-level variables and static fields that may change after the module has loaded. */
function stateIn(source) {
  const textOf = (node) => (node ? source.slice(node.start, node.end) : '');
  const isModified = (name) =>
    new RegExp(
      `(?<![\\w.#])${name}(?:\\.(?:${MUTATING_METHODS})\\(|(?:(?!\\.value)\\.\\w+|\\[[^\\]]+\\])+(?:\\+\\+|--| [-+|&?]*= ))`,
    ).test(source);
  const isMutable = ({ id, init }) =>
    init?.type === 'NewExpression'
    && !IMMUTABLE_CLASSES.test(textOf(init))
    && !/Readonly/.test(textOf(id.typeAnnotation));
  return parseAst(source, { lang: 'ts' })
    .body.map((statement) => statement.declaration ?? statement)
    .flatMap(({ type, kind, declarations, body }) => {
      if (type === 'ClassDeclaration')
        return body.body
          .filter((member) => member.type === 'PropertyDefinition' && member.static)
          .filter((field) => !field.readonly || isMutable({ id: field, init: field.value }))
          .map(({ key }) => key.name);
      if (type !== 'VariableDeclaration') return [];
      return declarations
        .filter((each) => kind !== 'const' || isMutable(each) || isModified(each.id.name))
        .map(({ id }) => id.name ?? textOf(id));
    });
}

/** The implementation, the scripts, and the shared modules that they import. */
function sharedModules() {
  const sourcesIn = (folder) =>
    readdirSync(ROOT + folder, { recursive: true })
      .map(withSlashes)
      .filter((file) => /^[\w/]+\.ts$/.test(file))
      .map((file) => `${folder}/${file}`);
  const files = new Set(['impl', 'harness/servers/cluster/scripts'].flatMap(sourcesIn));
  for (const file of files) {
    const source = readFileSync(ROOT + file, 'utf8');
    for (const [, path] of source.matchAll(/^(?:import|export) (?!type )[^;]*?'(\.[^']+\.ts)';/gm))
      files.add(posix.join(file, '..', path));
  }
  return [...files].filter((file) => STATELESS_FOLDERS.some((folder) => file.startsWith(folder)));
}

test('shared modules have no state', () => {
  const found = sharedModules().flatMap((file) =>
    stateIn(readFileSync(ROOT + file, 'utf8')).map((name) => `${file}:${name}`),
  );
  const harmless = Object.values(HARMLESS).flatMap((names) => names.trim().split(/\s+/));
  expect(found.sort()).toEqual(harmless.sort());
});

test.for([
  'let a = 0;',
  'export const a = new Set();',
  'const a = []; function f() { a.push(1); }',
  'const a = { b: 0 }; function f() { a.b++; }',
  'const a = {}; function f(key) { a[key] ??= 1; }',
  'class C { static a = 0; }',
  'class C { static readonly a = new Map(); }',
])('finds the state in %s', (source) => {
  expect(stateIn(source)).toEqual(['a']);
});
