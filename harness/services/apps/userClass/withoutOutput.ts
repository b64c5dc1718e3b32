/** # Dropping what a service logs, which would be thousands of lines */
import fs from 'node:fs';
import { createRequire, syncBuiltinESMExports } from 'node:module';

export function withoutOutput<Result>(run: () => Result): Result {
  const undo: (() => void)[] = [];
  const replace = (owner: object, name: string, replacement: unknown): void => {
    const real: unknown = Reflect.get(owner, name);
    Reflect.set(owner, name, replacement);
    undo.push(() => Reflect.set(owner, name, real));
  };
  // A test runner's console has streams of its own.
  const consoleStreams = ['_stdout', '_stderr'].map((name) => Object(Reflect.get(console, name)));
  for (const stream of new Set([process.stdout, process.stderr, ...consoleStreams]))
    replace(stream, 'write', () => true);
  // Loggers such as pino write to the file descriptors.
  for (const name of ['write', 'writeSync'] as const) {
    const real = fs[name];
    replace(fs, name, (fd: number, data: string | Uint8Array, ...rest: unknown[]) => {
      if (fd !== 1 && fd !== 2) return Reflect.apply(real, fs, [fd, data, ...rest]);
      const callback = rest.at(-1);
      const length = Buffer.byteLength(data);
      return typeof callback === 'function' ? callback(null, length) : length;
    });
  }
  // The transports of pino write from another thread.
  for (const [path, module] of Object.entries(createRequire(import.meta.url).cache))
    if (/\bthread-stream.index\.js$/.test(path))
      replace(Object(module?.exports.prototype), 'write', () => true);
  syncBuiltinESMExports();
  try {
    return run();
  } finally {
    for (const restore of undo) restore();
    syncBuiltinESMExports();
  }
}
