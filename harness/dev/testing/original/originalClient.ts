/**
 * # The original IronFleet's RSL client
 *
 * Reproduces the original client with hand-encoded bytes. It shares only key generation with the implementation. It
 * connects to all replicas and sends a request to one, trying the next after a second without a reply. It accepts the
 * first reply with the request's sequence number, from any replica.
 *
 * Follows IronRSLClient/RSLClient.cs and Common/Native/IoFramework.cs of IronFleet.
 */
import type { ServiceIdentity } from '../../../../impl/identity/identity.ts';
import { connectToAll, framed, OriginalConnections, word } from './originalSockets.ts';

const REPLY = 6;
const RETRY_TIMEOUT_MS = 1_000;

/** Encodes a request in the original's wire format. */
export const requestBytes = (seqno: number, request: Uint8Array): Buffer =>
  Buffer.concat([word(0), word(seqno), framed(request)]);

/** A message, and the index of the replica that sent it. */
interface ReceivedMessage {
  readonly from: number;
  readonly bytes: Buffer;
}

export class OriginalClient extends OriginalConnections {
  /** All messages received, in order. */
  readonly received: ReceivedMessage[] = [];
  #seqno = 0;
  #primary = 0;

  static async connect(service: ServiceIdentity): Promise<OriginalClient> {
    return new OriginalClient(await connectToAll(service));
  }

  /** Sends `bytes` as one message to the replica with this index. */
  send(replica: number, bytes: Uint8Array): void {
    this.sockets[replica]?.write(framed(bytes));
  }

  /** Submits a request, retrying until a reply arrives. */
  async submit(request: Uint8Array): Promise<Buffer> {
    const seqno = this.#seqno++;
    const message = requestBytes(seqno, request);
    for (let index = this.received.length; ; this.#primary++) {
      this.#primary %= this.sockets.length;
      this.send(this.#primary, message);
      const deadline = performance.now() + RETRY_TIMEOUT_MS;
      while (performance.now() < deadline) {
        for (; index < this.received.length; index++) {
          const reply = this.#replyTo(seqno, this.received[index] as ReceivedMessage);
          if (reply !== undefined) return reply;
        }
        await this.waitForData(deadline - performance.now());
      }
    }
  }

  protected onMessage(from: number, bytes: Buffer): void {
    this.received.push({ from, bytes });
  }

  #replyTo(seqno: number, { bytes }: ReceivedMessage): Buffer | undefined {
    if (bytes.length < 24) throw new Error(`the packet is too short: ${bytes.length} bytes`);
    if (Number(bytes.readBigUInt64BE(0)) !== REPLY) throw new Error('the packet is not a reply');
    if (Number(bytes.readBigUInt64BE(8)) !== seqno) return undefined;
    if (Number(bytes.readBigUInt64BE(16)) + 24 !== bytes.length)
      throw new Error('the reply has the wrong length');
    return bytes.subarray(24);
  }
}
