/**
 * # Chunked transfers to and from one server
 *
 * `serverPeer.ts` sends and receives two kinds of messages in chunks. A *chunked* message, such as a snapshot, is serialised
 * while it is sent (`impl/framework/chunkedTransfer.ts`). A *long* one is already in memory (`../flow/longMessage.ts`).
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { isLong } from '../../framework/allocate.ts';
import {
  type ChunkFrame,
  type ChunkReceiver,
  ChunkSender,
} from '../../framework/chunkedTransfer.ts';
import type { ChunkedMessage } from '../../framework/io.ts';
import type { PeerConnection } from '../connection/connection.ts';
import type { Inboxes } from '../flow/inboxes.ts';
import { LongReceiver, LongSender } from '../flow/longMessage.ts';
import type { LongMessages } from '../flow/sendQueue.ts';
import type { TransportCounters, TransportLimits } from '../transportLimits.ts';
import type { Hello } from '../wire/hello.ts';
import { isRelayFrame } from '../wire/relayFrames.ts';

interface TransferContext {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly inboxes: Inboxes;
  readonly chunks: ChunkReceiver;
}

export class PeerTransfers implements LongMessages {
  /** True if the server accepts chunked messages, according to its last hello. */
  acceptsChunks = false;
  /** True if it accepts any long message in chunks. */
  takesLong = false;
  #takesRepeats = false;
  readonly #endPoint: EndPoint;
  readonly #context: TransferContext;
  readonly #chunkSender: ChunkSender;
  readonly #longSender: LongSender;
  readonly #longReceiver: LongReceiver;

  constructor(
    endPoint: EndPoint,
    context: TransferContext,
    writableConnection: () => PeerConnection | undefined,
  ) {
    this.#endPoint = endPoint;
    this.#context = context;
    this.#chunkSender = new ChunkSender(writableConnection);
    this.#longSender = new LongSender(writableConnection);
    const { inboxes, limits } = context;
    this.#longReceiver = new LongReceiver(endPoint, inboxes, limits.payloadBytes, (frame) =>
      writableConnection()?.tell(frame),
    );
  }

  /** True while a long message is in flight. */
  get isSendingLong(): boolean {
    return this.#longSender.isBusy;
  }

  onHello({ takesPieces: acceptsChunks, takesLong, takesRepeats }: Hello): void {
    this.acceptsChunks = acceptsChunks === true;
    this.takesLong = takesLong === true;
    this.#takesRepeats = takesRepeats === true;
  }

  /** Sends a chunked message, or drops it if another is in flight. */
  send(begin: () => ChunkedMessage): void {
    if (this.#chunkSender.isBusy) this.#context.counters.droppedQueueFull++;
    else this.#chunkSender.send(begin(), this.#takesRepeats);
  }

  /** Bytes of long messages behind the one in flight. */
  get queuedBytes(): number {
    return this.#longSender.queuedBytes;
  }

  accepts(message: Uint8Array): boolean {
    return this.takesLong && isLong(message) && !isRelayFrame(message);
  }

  hasBodyOf(message: Uint8Array): boolean {
    return this.#longSender.hasBodyOf(message);
  }

  sendLong(message: Uint8Array, onEnd?: () => void): void {
    this.#longSender.send(message, onEnd);
  }

  /** See {@link LongSender.sendAhead}. */
  sendAhead(bytes: Uint8Array, onDelivered: () => void): () => void {
    return this.#longSender.sendAhead(bytes, onDelivered);
  }

  /** A frame names only its transfer, so both senders see it. Each ignores the frames of other transfers. */
  onChunk(connection: PeerConnection, chunk: ChunkFrame): void {
    this.#chunkSender.onReply(chunk);
    this.#longSender.onReply(chunk);
    if (chunk.kind === 'confirm') return;
    if (this.#longReceiver.accepts(chunk)) {
      this.#longReceiver.receive(chunk);
      return;
    }
    const reply = this.#context.chunks.receive(this.#endPoint, chunk);
    if (reply !== undefined) connection.tell(reply);
  }

  /** Resumes the transfers on another connection. */
  resume(): void {
    this.#chunkSender.resume();
    this.#longSender.resume();
  }

  /** Abandons the outgoing transfers. */
  end(): void {
    this.#chunkSender.end();
    this.#longSender.end();
  }

  /** Abandons the transfers in both directions. */
  close(): void {
    this.end();
    this.#longReceiver.discard();
  }
}
