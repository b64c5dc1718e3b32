/** # Native modules */
import { createHook } from 'node:async_hooks';
import { builtIn, internalBinding, running } from './seams.ts';

/** What Node itself calls asynchronous work has these names. Any other is that of a native module's thread. */
const { Providers } = internalBinding<{ Providers: object }>('async_wrap');
const OF_NODE = /^(?:Timeout|Immediate|TickObject|Microtask)$/;

const nativeThreads = createHook({
  init(_id, type, _trigger, resource) {
    const { program } = running;
    if (!program || type in Providers || OF_NODE.test(type) || 'runInAsyncScope' in resource)
      return;
    try {
      program.cannot(`a thread of a native module, for ${type}`);
    } catch {
      // A hook that throws would end the whole process.
    }
  },
});

/** A native module is loaded once, and shared by all programs. */
export function loadNative(file: string): Record<string, unknown> {
  const exports = builtIn<Record<string, unknown>>(file);
  nativeThreads.enable();
  return exports;
}
