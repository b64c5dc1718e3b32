/**
 * # What campaigns and workers tell each other
 *
 * All campaigns announce themselves on one channel, about once a second. Each hears its workers on a
 * channel of its own. Only the batches that are waiting are kept in Redis. Every client of that
 * Redis can write there, so everything that is read is checked.
 */
import { z } from 'zod';
import { fromJson, toJson } from '../../impl/framework/json.ts';
import { type BatchResult, emptyTally } from '../search/campaign/batch.ts';
import type { BatchJob } from '../search/campaign/batchRunner.ts';
import { failureSchema } from '../search/campaign/failure.ts';
import { plan } from '../simulation/plan.ts';
import { LEVELS } from '../simulation/simulatedLevel.ts';

const text = z.string().max(1_000);
const number = z.int().min(0);

const subject = z.object({
  /** What is tested: a built-in system, or a module by its path from the folder of the command. */
  system: text,
  /** The digest of the module; nothing if the system is built in. */
  module: text.optional(),
  /** The version of ironfleet, and the digest of its code. */
  version: text,
  program: text,
});
export type Subject = z.infer<typeof subject>;

const announcement = subject.extend({
  campaign: z.uuid(),
  /** When it is stopping, only refused behaviours are still shrunk. */
  state: z.enum(['running', 'stopping', 'stopped', 'over']),
});
export type Announcement = z.infer<typeof announcement>;

const count = z.number().min(0).or(z.nan());

/** Of the same program, so that only what is damaged or forged looks otherwise. */
const batchResult = z.object({
  tally: z
    .looseObject(
      Object.fromEntries(
        Object.entries(emptyTally()).map(([name, value]) => [
          name,
          typeof value === 'number' ? count : z.record(z.string(), count),
        ]),
      ),
    )
    .extend({ exercised: z.record(z.string(), z.record(z.string(), count)).optional() }),
  failure: failureSchema.optional(),
  others: z.array(failureSchema).optional(),
  reached: z
    .array(z.object({ shape: z.object({ config: z.unknown(), plan }), cells: z.array(z.int()) }))
    .optional(),
});

/** How a worker is doing at the moment. */
const status = z.object({
  threads: number,
  behaviours: number,
  steps: number,
  /** How many events a refused behaviour still has that is being shrunk. */
  shrinking: number.optional(),
});
export type Status = z.infer<typeof status>;

const fromWorker = z.object({
  worker: text,
  says: z.union([
    status,
    /** Why it does not take part. */
    z.object({ objection: text }),
    z.object({
      batch: number,
      result: z.custom<BatchResult>((value) => batchResult.safeParse(value).success),
    }),
    z.object({ batch: number, error: text }),
  ]),
});
export type FromWorker = z.infer<typeof fromWorker>;

const job = z.object({
  batch: number,
  order: z.custom<BatchJob>((value) => batchOrder.safeParse(value).success),
});
export type Job = z.infer<typeof job>;

const batchOrder = z.looseObject({
  system: z.string(),
  level: z.enum(LEVELS),
  options: z.looseObject({}),
  seed: z.int(),
  runs: z.int().min(1).max(1_000_000),
  repeatsFirst: z.boolean().optional(),
});

export const write = (message: Announcement | FromWorker | Job): string =>
  JSON.stringify(toJson(message));

/** Gives nothing where a text is no such message. */
const reader =
  <Message>(schema: z.ZodType<Message>) =>
  (written: unknown): Message | undefined => {
    try {
      return schema.safeParse(fromJson(JSON.parse(String(written)))).data;
    } catch {
      return undefined;
    }
  };

export const readAnnouncement = reader(announcement);
export const readFromWorker = reader(fromWorker);
export const readJob = reader(job);
