/** # V8's settings for a campaign */
import { setFlagsFromString } from 'node:v8';

/** Inlining takes V8 more time than it saves, because a step calls many different functions. */
export const limitInlining = (): void =>
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');
