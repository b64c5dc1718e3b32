/**
 * # Merging traces into one behaviour
 *
 * Each host recorded its own steps in order. The real interleaving of different hosts is unknown and irrelevant: any
 * order in which each packet is received after it was sent is a behaviour of the system. This module produces one such
 * order, deterministically. It follows a host until that host waits for a packet, then moves to the next. So it keeps
 * only one step per trace in memory, plus a fingerprint of every packet sent.
 *
 * Clients have no traces, but usually wait for a reply before their next request. So a step that receives such a request
 * is postponed, as long as another host can take a step.
 *
 * A host may have kept running after it stopped recording. Steps that depend on its unrecorded sends are omitted; the
 * remaining steps are still a behaviour of the system.
 */
import { PacketKeys } from '../../refinement/framework/packetKeys.ts';
import { PacketSet } from '../../refinement/framework/packetSet.ts';
import type { Fingerprint } from '../../spec/framework/support/fingerprint.ts';
import type { TraceStep } from './reader.ts';

/** The steps of one host, in their order. */
export interface StepSource {
  /** Returns `undefined` if no step is available now. */
  next(): TraceStep | undefined;
  /** Valid after the last step: the reason why the host's later steps were not recorded, if any. */
  readonly early?: string | undefined;
  /** Whether the host may have recorded steps that cannot be read yet. */
  readonly isBehind?: boolean;
}

/** Orders the steps of sources that may still grow or be replaced. */
export class CausalOrder {
  readonly #sources: readonly StepSource[];
  readonly #packets: SentPackets;
  /** Each host's next step, if it is waiting for packets. */
  readonly #heads: (Head | undefined)[];
  /** The host currently being followed. */
  #host = 0;

  /** `payloads` may be shared with the checker. */
  constructor(sources: readonly StepSource[], payloads = new PayloadCache()) {
    this.#sources = sources;
    this.#packets = new SentPackets(payloads);
    this.#heads = sources.map(() => undefined);
  }

  /**
   * Returns a step whose received packets have all been sent, or `undefined` if there is none now. Prefers one that is
   * not early.
   */
  next(isEarly?: (step: TraceStep) => boolean): TraceStep | undefined {
    // Stop after a full round over the sources in which no new step was read.
    for (let blockedHosts = 0; blockedHosts < this.#sources.length; blockedHosts++) {
      const waiting = this.#heads[this.#host];
      const head = waiting ?? this.#packets.head(this.#sources[this.#host]?.next());
      if (head !== undefined && this.#packets.isReady(head) && !isEarly?.(head.step)) {
        this.#heads[this.#host] = undefined;
        this.#packets.send(head.step);
        return head.step;
      }
      this.#heads[this.#host] = head;
      if (head !== waiting) blockedHosts = -1;
      this.#host = (this.#host + 1) % this.#sources.length;
    }
    return isEarly && this.next();
  }

  /**
   * Follows the chain of waits from `host`, and returns the host at its end: `host` itself if it is not waiting.
   * Returns `undefined` for a cycle.
   */
  waitsFor(host: number): number | undefined {
    const visited = new Set<number>();
    for (let current = host; !visited.has(current);) {
      const src = this.#heads[current]?.waitsFor[0]?.src;
      if (src === undefined) return current;
      visited.add(current);
      current = src;
    }
    return undefined;
  }

  /**
   * Returns a blocked step whose packet no later step sends. If every awaited packet is sent later, the traces form a
   * cycle, and any blocked step is returned. Returns `undefined` if unrecorded steps may have sent all the missing
   * packets. Consumes all sources.
   */
  orphan(): TraceStep | undefined {
    const stuck = this.#heads.filter((head) => head !== undefined);
    const toKey = ({ hi, lo }: Fingerprint): string => `${hi} ${lo}`;
    const missing = new Map(
      stuck.flatMap(({ step, waitsFor: [first] }) =>
        first === undefined ? [] : [[toKey(first.key), { step, src: first.src }]],
      ),
    );
    const removeSendsOf = (step: TraceStep): void => {
      for (const key of this.#packets.sends(step)) missing.delete(toKey(key));
    };
    for (const { step } of stuck) removeSendsOf(step);
    for (const source of this.#sources) {
      for (let step = source.next(); step !== undefined; step = source.next()) removeSendsOf(step);
    }
    if (missing.size === 0) return stuck[0]?.step;
    const unsent = [...missing.values()].find(({ src }) => {
      const { early, isBehind } = this.#sources[src] ?? {};
      return early === undefined && !isBehind;
    });
    return unsent?.step;
  }
}

/** A host's next step, and the packets it receives that may not have been sent yet. */
interface Head {
  readonly step: TraceStep;
  readonly waitsFor: { readonly src: number; readonly key: Fingerprint }[];
}

/** The packets that hosts have sent each other so far. */
class SentPackets {
  readonly #payloads: PayloadCache;
  readonly #sent = new PacketSet();
  readonly #keys = new PacketKeys();

  constructor(payloads: PayloadCache) {
    this.#payloads = payloads;
  }

  /** Pairs a step with the packets that it receives from hosts. */
  head(step: TraceStep | undefined): Head | undefined {
    if (step === undefined) return undefined;
    const waitsFor: Head['waitsFor'] = [];
    for (const operation of step.io) {
      if (operation.op !== 'R' || typeof operation.src === 'string') continue;
      const { src, bytes } = operation;
      waitsFor.push({ src, key: this.#keyOf(src, step.host, bytes) });
    }
    return { step, waitsFor };
  }

  /** True if all packets that the step receives have been sent. */
  isReady({ waitsFor }: Head): boolean {
    for (let [first] = waitsFor; first !== undefined; [first] = waitsFor) {
      if (!this.#sent.has(first.key)) return false;
      waitsFor.shift();
    }
    return true;
  }

  send(step: TraceStep): void {
    for (const key of this.sends(step)) this.#sent.add(key);
  }

  sends({ host, io }: TraceStep): readonly Fingerprint[] {
    const keys: Fingerprint[] = [];
    for (const operation of io) {
      if (operation.op !== 'S' || typeof operation.dst === 'string') continue;
      keys.push(this.#keyOf(host, operation.dst, operation.bytes));
    }
    return keys;
  }

  #keyOf(src: number, dst: number, hex: string): Fingerprint {
    return this.#keys.of({ src: `${src}`, dst: `${dst}`, msg: this.#payloads.of(hex) });
  }
}

/** The cache is cleared when it reaches either limit. */
const MAX_CACHED_PAYLOADS = 512;
const MAX_CACHED_DIGITS = 0x20_0000;

/**
 * Caches decoded hexadecimal payloads. A payload is needed for each send, each receive and each check, and is decoded
 * only once if these are close together.
 */
export class PayloadCache {
  readonly #cache = new Map<string, Uint8Array>();
  #digits = 0;

  /** The caller must not modify the result. */
  of(hex: string): Uint8Array {
    const cached = this.#cache.get(hex);
    if (cached !== undefined) return cached;
    if (this.#cache.size === MAX_CACHED_PAYLOADS || this.#digits > MAX_CACHED_DIGITS) {
      this.#cache.clear();
      this.#digits = 0;
    }
    const bytes = new Uint8Array(Buffer.from(hex, 'hex'));
    this.#cache.set(hex, bytes);
    this.#digits += hex.length;
    return bytes;
  }
}
