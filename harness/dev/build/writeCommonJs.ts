/**
 * # CommonJS entry points
 *
 * Node and bundlers can require ES modules: they choose the conditions `module-sync` and `module` in package.json. Jest
 * has its own `require`, which cannot. So each build writes a CommonJS module for each entry point, which loads the ES
 * module with Node's `require`. Like Node's own modules, the package then lives outside the test file's realm.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';

const ROOT = new URL('../../../../', import.meta.url);

/** Jest replaces `process` and `node:module` in its realm. The exports are copied, so that a test can spy on them. */
const loaderOf = (path: string): string => `'use strict';
const nodeProcess = require('node:vm').runInThisContext('process');
const nodeRequire = nodeProcess.getBuiltinModule('node:module').createRequire(__filename);
Object.defineProperty(exports, '__esModule', { value: true });
Object.assign(exports, nodeRequire('${path}'));
`;

const typesOf = (path: string): string =>
  `// @ts-ignore: with \`module: node16\`, TypeScript does not know that an ES module can be required.
export * from '${path}';
`;

const { exports } = JSON.parse(readFileSync(new URL('package.json', ROOT), 'utf8'));
for (const entry of Object.values<{ require?: string; default: string }>(exports)) {
  if (entry.require === undefined) continue;
  const file = new URL(entry.require, ROOT);
  const path = posix.relative(posix.dirname(entry.require), entry.default);
  mkdirSync(new URL('.', file), { recursive: true });
  writeFileSync(file, loaderOf(path));
  writeFileSync(new URL(entry.require.replace(/cjs$/, 'd.cts'), ROOT), typesOf(path));
}
