/**
 * # V8's flags for tests and mutants
 *
 * These run much code for a few seconds each, and keep all cores busy. By default, V8 then spends more time on
 * optimizing than it gains.
 */
export const SHORT_RUN_FLAGS = ['--max-inlined-bytecode-size-cumulative=200'];
