/** # Replicas in memory whose links can be cut */
import { CounterService } from '../../../../impl/apps/counter.ts';
import { type FlowControl, NO_FLOW_CONTROL } from '../../../../impl/framework/io.ts';
import { DEFAULT, type Parameters } from '../../../../impl/rsl/parameters.ts';
import type { Replica } from '../../../../impl/rsl/replica.ts';
import { RunningReplicas } from './runningReplicas.ts';

/** A counter with default options. The first replica leads, and all links have been measured. */
export class PartitionedReplicas extends RunningReplicas {
  /** True if packets from one replica to another, by their indices, are lost. */
  isCut: (from: number, to: number) => boolean = () => false;
  /** The result of every replica's `flow.isListening`: false if clients no longer wait for their replies. */
  isListening: () => boolean = () => true;
  #seqno = 0;

  constructor(count: number, parameters: Partial<Parameters> = {}) {
    const flow: FlowControl = { ...NO_FLOW_CONTROL };
    super(count, { ...DEFAULT, ...parameters }, CounterService, () => ({ flow }));
    flow.isListening = () => this.isListening();
    this.isLost = ({ src, dst }) => {
      const from = this.ids.indexOf(src);
      const to = this.ids.indexOf(dst);
      return from >= 0 && to >= 0 && from !== to && this.isCut(from, to);
    };
    this.advance(1_000);
  }

  /** Cuts exactly the link between two replicas, in both directions. */
  cutLink(one: number, other: number): void {
    this.isCut = (from, to) => [one, other].includes(from) && [one, other].includes(to);
  }

  /** Cuts exactly the links of one replica. */
  isolate(replica: number): void {
    this.isCut = (from, to) => from === replica || to === replica;
  }

  heal(): void {
    this.isCut = () => false;
  }

  /** Sends one request to one replica. Returns the milliseconds until that replica replies, or infinity after `maxMs`. */
  write(index: number, maxMs = 10_000): number {
    const contact = this.ids[index] ?? '';
    const seqno = ++this.#seqno;
    this.send('01', contact, { type: 'request', seqno, request: new Uint8Array(8) });
    this.settle();
    for (let ms = 0; ms <= maxMs; ms++) {
      const replies = this.replies().filter(({ src }) => src === contact);
      if (replies.some(({ msg }) => msg.type === 'reply' && msg.seqno === seqno)) return ms;
      this.advance(1);
    }
    return Number.POSITIVE_INFINITY;
  }

  /** The indices of the replicas that consider themselves the leader. */
  get leaders(): readonly number[] {
    return [...this.hosts.keys()].filter((index) => (this.hosts[index] as Replica).leads);
  }
}
