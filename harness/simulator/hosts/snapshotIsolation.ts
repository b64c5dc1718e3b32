/**
 * # A snapshot does not change while it is written
 *
 * A snapshot is a lazy iterator that shares memory with its host, so the host must copy on write. Only the first change
 * after a snapshot has begun tests that, and real snapshots are rare. So this check begins two snapshots before a step.
 * It reads one at once and the other after the step, and requires the same bytes.
 */
import type { SnapshotChunk } from '../../../impl/framework/durable.ts';
import { RecoveryViolation, type StepLocation } from '../../../refinement/framework/violation.ts';

export const ISOLATED = 'a step does not change a snapshot that began before it';

/** After a check, the next `snapshot size / BYTES_PER_STEP` steps are not checked. That bounds the cost per step. */
const BYTES_PER_STEP = 4_000;

function bytesOf(chunks: Iterator<SnapshotChunk>): Buffer {
  const parts: Uint8Array[] = [];
  for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) {
    if (ArrayBuffer.isView(chunk.value)) parts.push(chunk.value);
    else parts.push(...chunk.value);
  }
  return Buffer.concat(parts);
}

export class SnapshotIsolation<Impl> {
  readonly #snapshotOf: (host: Impl) => Iterator<SnapshotChunk>;
  #stepsToSkip = 0;

  constructor(snapshotOf: (host: Impl) => Iterator<SnapshotChunk>) {
    this.#snapshotOf = snapshotOf;
  }

  /** Call before a step. Returns the check to call after it, if one is due. */
  begin(host: Impl): ((location: StepLocation) => void) | undefined {
    if (this.#stepsToSkip-- > 0) return undefined;
    const expected = bytesOf(this.#snapshotOf(host));
    const unread = this.#snapshotOf(host);
    this.#stepsToSkip = Math.floor(expected.length / BYTES_PER_STEP);
    return (location) => {
      const actual = bytesOf(unread);
      if (actual.equals(expected)) return;
      const sizes = `${expected.length} bytes if it is read before the step, and ${actual.length} after it`;
      throw new RecoveryViolation(location, { failed: ISOLATED }).withDetails([
        `    snapshot  ${sizes}`,
      ]);
    };
  }
}
