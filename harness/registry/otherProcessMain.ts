/** # The child of `otherProcess.ts`: runs a user's service on a file's events, and writes its outputs back */
import { readFileSync, writeFileSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { asDeployed } from '../services/apps/userClass/classCampaign.ts';
import { ClassViolation } from '../services/apps/userClass/guardedClass.ts';
import {
  repliesIn,
  type Sequence,
  type Transcript,
  transcriptOf,
} from '../services/apps/userClass/transcript.ts';
import { importSystem } from './module.ts';

/** 400 days and 5 hours, which change each part of a date. Backwards, so that the compiler's cache does not expire. */
const CLOCK_SHIFT_MS = -(400 * 24 + 5) * 3_600_000;

function shiftClock(): void {
  const { now } = Date;
  const shifted = () => now() + CLOCK_SHIFT_MS;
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

/** A violation replaces the reply, so that the transcripts differ there. */
function transcriptOrViolation(events: Sequence): Transcript {
  try {
    return transcriptOf(subject, events);
  } catch (error) {
    if (!(error instanceof ClassViolation)) throw error;
    const { step } = subject;
    const before = step === 0 ? [] : repliesIn(transcriptOrViolation(events.slice(0, step - 1)));
    return [...before, { step, kind: 'reply', bytes: error.evidence.cause ?? error.clause }];
  }
}

const sequences: readonly Sequence[] = deserialize(readFileSync(file));
writeFileSync(file, serialize(sequences.map(transcriptOrViolation)));
process.exit(0);
