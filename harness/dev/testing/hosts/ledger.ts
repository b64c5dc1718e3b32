/** A durable host that keeps every record, for testing what a durable store recovers. */
import type { DurableHost } from '../../../../impl/framework/durable.ts';

export class Ledger implements DurableHost {
  records: string[] = [];
  /** The number of completed recoveries. */
  restarts = 0;

  /** Returns a snapshot of the current state, three records to a chunk. */
  chunks(): Iterator<Uint8Array> {
    const chunks: Uint8Array[] = [];
    for (let start = 0; start < this.records.length; start += 3) {
      chunks.push(Buffer.from(JSON.stringify(this.records.slice(start, start + 3))));
    }
    return chunks.values();
  }

  restore(chunks: Iterable<Uint8Array>): void {
    this.records = [...chunks].flatMap((chunk) => JSON.parse(Buffer.from(chunk).toString()));
  }

  redo(record: Uint8Array): void {
    this.records.push(Buffer.from(record).toString());
  }

  restarted(): void {
    this.restarts++;
  }

  recordOf({ bytes }: { readonly bytes: Uint8Array }): readonly Uint8Array[] | undefined {
    return bytes.length === 0 ? undefined : [bytes];
  }

  step(): string {
    return 'idle';
  }

  nextDeadline(): number {
    return Number.POSITIVE_INFINITY;
  }

  snapshot(): unknown {
    return this.records;
  }
}
