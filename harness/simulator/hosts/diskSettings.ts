/** # How the disks of durable hosts differ between behaviours */
import { z } from '../../../impl/zod.ts';
import type { Random } from '../random.ts';

export const diskSettings = z.strictObject({
  /** The length of the log at which a snapshot is due. */
  snapshotAfterBytes: z.int().min(1).optional(),
  /** How much of a snapshot one disk operation writes. */
  chunkBytes: z.int().min(1).optional(),
  /** If hosts may crash: the probability, per step, that one of the host's next disk operations stops it. */
  failureRate: z.number().min(0).max(1).optional(),
  /** For each host, the factor on its disk's latency until the faults end. */
  latencyFactors: z.array(z.number().min(0).max(1_000)).readonly().optional(),
});

export type DiskSettings = Readonly<z.infer<typeof diskSettings>>;

/** Candidates, from a snapshot after every few records to hardly any snapshot. */
const SNAPSHOT_AFTER_BYTES = [300, 300, 1_500, 6_000];

/** With small chunks, writing a snapshot lasts for many steps; with large ones, for hardly any. */
const CHUNK_BYTES = [64, 4_096, 4_096];

/** Candidates for `failureRate`. The adversary's other crashes come at random times, and seldom hit a busy disk. */
const FAILURE_RATES = [0, 0, 0.005, 0.03];

/** Values for `latencyFactors`. */
const FAST = 0.2;
const SLOW = 3;
/** The probability that one disk is far slower than the others, so that its host lags while they go on. */
const UNEVEN_RATE = 0.6;

export function randomDiskSettings(random: Random, hosts: number): DiskSettings {
  const common = {
    snapshotAfterBytes: random.pick(SNAPSHOT_AFTER_BYTES),
    chunkBytes: random.pick(CHUNK_BYTES),
    failureRate: random.pick(FAILURE_RATES),
  };
  if (!random.happens(UNEVEN_RATE)) return common;
  const slow = random.below(hosts);
  const latencyFactors = Array.from({ length: hosts }, (_, host) => (host === slow ? SLOW : FAST));
  return { ...common, latencyFactors };
}
