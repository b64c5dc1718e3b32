/** # V8's settings for a process that runs proofs */
import { setFlagsFromString } from 'node:v8';

/**
 * The interpreter's functions all call each other, and inlining them takes a third of its processor time. This affects the
 * whole process, so the function `prove` leaves it out.
 */
export const tuneCompiler = (): void => setFlagsFromString('--no-turbo-inlining');
