/**
 * # The edits that connect simulated programs to `scripts/probes.ts`
 *
 * The world applies them when it loads a module, so real servers pay nothing for them. An edit whose pattern does not
 * match is skipped, and its coverage goal stays unmet.
 */
import { posix } from 'node:path';
import type { SourceEdit } from '../../programs/worldMessages.ts';
import { isOption, LIMITS, type Limit } from './limits.ts';

export const PROBES = 'import.meta.probes';

export const edit = (module: string, pattern: string, replacement: string): SourceEdit => ({
  file: posix.join('/impl', `${module}.js`),
  pattern,
  replacement,
});

export const literal = (code: string): string => code.replace(/[.+*?()[\]]/g, '\\$&');

/** Evaluates `call` just before the variable with which `code` ends. That cannot change the precedence of operators. */
function probe(module: string, code: string, call: string): SourceEdit {
  const start = code.search(/[\w.#]+$/);
  const before = literal(code.slice(0, start));
  const variable = literal(code.slice(start));
  return edit(module, `(?<=${before})${variable}(?![\\w.(])`, `(${PROBES}.${call}, $&)`);
}

function editsOf([name, limit]: readonly [string, Limit]): readonly SourceEdit[] {
  const { module, constant, code, condition = code, declaredIn = module } = limit;
  const goal = probe(module, code, `reach('${name}', ${condition})`);
  if (isOption(limit)) return [goal];
  const value = `${PROBES}.limits.${name} ?? $1`;
  // Modules that behaviours share must follow the limits of the current one.
  const lower = /^[A-Z]/.test(constant)
    ? edit(
        declaredIn,
        `const ${constant} = ([^;]+);`,
        `let ${constant} = $1; import.meta.configure(() => { ${constant} = ${value}; });`,
      )
    : edit(
        declaredIn,
        `\\b${constant}: ((?:[1-9A-Z]|0x)[\\w *]*)`,
        `get ${constant}() { return ${value}; }`,
      );
  return [lower, goal];
}

export const EDITS: readonly SourceEdit[] = [
  ...Object.entries(LIMITS).flatMap(editsOf),
  // A full outbox waits for 'drain', which a socket emits only above its own high-water mark.
  edit(
    'client/serverLink',
    literal('writer.write(messages);'),
    `$& const { socket } = this.#connection ?? {}; if (${PROBES}.limits.highWaterMark && socket?.writable) `
      + `socket.write('', () => socket.emit('drain'));`,
  ),
  probe('framework/hostRunner', 'if (action', "mark('takes ' + action)"),
  probe('rsl/pollFrames', 'writeUInt32BE(id', "mark('writes a poll frame')"),
  probe('storage/durableStore', 'new SnapshotWriter(this.#disk', "mark('begins a snapshot')"),
  probe('apps/store', 'else if (this.version', 'onWrite?.(this.version, key, value)'),
  // The search for longer primes takes seconds.
  edit('identity/certificate', 'keyBits = 4096', 'keyBits = 2048'),
  // Hashing a password takes as long as hundreds of requests.
  edit('store/users', 'N: 16_384', 'N: 2'),
  edit('rsl/executor', literal('app.handleRequest('), `${PROBES}.execute(r.service, app, `),
];
