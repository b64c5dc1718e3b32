/** # The child of `otherProcess.ts`: runs a user's service on a file's events, and writes its outputs back */
import { readFileSync, writeFileSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { asDeployed } from '../services/apps/userClass/classCampaign.ts';
import { LONG_STEP_MS, OPPOSITE } from '../services/apps/userClass/environment.ts';
import { type Sequence, transcriptOrViolation } from '../services/apps/userClass/transcript.ts';
import { importSystem } from './module.ts';

/** 400 days and 5 hours, which change each part of a date. Backwards, so that the compiler's cache does not expire. */
const CLOCK_SHIFT_MS = -(400 * 24 + 5) * 3_600_000;

/** During a sequence the clock jumps at each read. A module that has saved `Date.now` bypasses the simulated clock. */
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
