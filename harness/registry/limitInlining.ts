/** # V8's settings for a campaign */
import { setFlagsFromString } from 'node:v8';
import { moduleArchive } from '../campaign/threads/archive.ts';

/**
 * Inlining takes V8 more time than it saves, because a step calls many different functions. Call this when the modules
 * are loaded: V8 rejects code that was cached under other flags, even Node's own.
 */
export function limitInlining(): void {
  moduleArchive()?.saveCode();
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');
}
