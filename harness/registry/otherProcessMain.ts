/**
 * # The child process of `otherProcess.ts`
 *
 * Runs a user's service class with another date and environment, so that the parent can detect nondeterminism. The file
 * holds *sequences*, which are lists of requests and other events. It is overwritten with a *transcript* of each: the
 * replies and the final state.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { asDeployed } from '../services/apps/userClass/classCampaign.ts';
import { LONG_STEP_MS, OPPOSITE } from '../services/apps/userClass/environment.ts';
import { type Sequence, transcriptOrViolation } from '../services/apps/userClass/transcript.ts';
import { TEMPORAL_CLOCKS, temporalAt, temporalNowOf } from '../simulator/temporalNow.ts';
import { importSystem } from './module.ts';

/** 400 days and 5 hours, which change each part of a date. Backwards, so that the compiler's cache does not expire. */
const CLOCK_SHIFT_MS = -(400 * 24 + 5) * 3_600_000;

/**
 * The number of clock reads in this sequence; undefined while the module loads. Each read advances the clock by over a
 * year. That exposes a module that has saved `Date.now` at load time, and so bypasses the simulated clock.
 */
let stepsTaken: number | undefined;
const MAX_STEPS = 5_000;

function shiftClock(): void {
  const { now } = Date;
  const shifted = () =>
    now()
    + CLOCK_SHIFT_MS
    + (stepsTaken === undefined ? 0 : Math.min(stepsTaken++, MAX_STEPS) * LONG_STEP_MS);
  Date.now = shifted;
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, type) =>
      Reflect.construct(target, args.length === 0 ? [shifted()] : args, type),
  });
  for (const name of TEMPORAL_CLOCKS) {
    Reflect.set(temporalNowOf(globalThis), name, (...args: unknown[]) =>
      temporalAt(name, shifted(), args),
    );
  }
  // Without an argument, these format the current time.
  const { prototype } = Intl.DateTimeFormat;
  const { formatToParts } = prototype;
  const getFormat = Object.getOwnPropertyDescriptor(prototype, 'format')?.get;
  prototype.formatToParts = function (date = shifted()) {
    return formatToParts.call(this, date);
  };
  Object.defineProperty(prototype, 'format', {
    get() {
      return (date = shifted()) => getFormat?.call(this)(date);
    },
  });
}

const [module = '', file = ''] = process.argv.slice(2);
shiftClock();
const { userClass } = await importSystem(module);
if (userClass === undefined) process.exit(2);
const subject = asDeployed(userClass);

const sequences: readonly Sequence[] = deserialize(readFileSync(file));
const transcripts = sequences.map((events) => {
  stepsTaken = 0;
  subject.environment.use(OPPOSITE);
  return transcriptOrViolation(subject, events);
});
writeFileSync(file, serialize(transcripts));
process.exit(0);
