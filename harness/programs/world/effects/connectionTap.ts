/**
 * # Decodes a connection between two Node programs, so that `effectRecorder.ts` can report its messages
 *
 * What programs send during concurrent requests is compared with a serial run. The client's first bytes determine the
 * protocol. In an unknown protocol, messages with side effects cannot be distinguished from reads and handshakes, of
 * which a correct program sends more under concurrency. So lines and WebSocket messages are counted only if the
 * connection is older than the requests, and only one end sends.
 */
import { MAX_TABLE_ROWS, TOO_LARGE_REASON } from '../../databases/wire/contents.ts';
import { isBinary, utf8Of } from '../../databases/wire/text.ts';
import { isTls } from '../core/tlsRecord.ts';
import { LineReader, WebSocketReader } from './messageReaders.ts';
import { type Mail, SMTP_HELLO, SmtpDecoder } from './smtp.ts';

export type ConnectionEnd = 'client' | 'server';

/** Returns the number of the current step, or `undefined` before the concurrent requests. */
type StepClock = () => number | undefined;

const HTTP_REQUEST = /^[A-Z-]+ (?:[/*]|https?:)/;
const UPGRADE = /^HTTP\/1\.1 101/;
const END_OF_HEADERS = '\r\n\r\n';

export class ConnectionTap {
  protocol: 'HTTP' | 'SMTP' | 'WebSocket' | 'lines' | 'binary' | undefined;
  readonly mails: Mail[] = [];
  /** The step of each line or WebSocket message. */
  readonly messageSteps: number[] = [];
  /** How often the client has written during the requests. */
  clientWrites = 0;
  /** The ends that have sent something during the requests. */
  readonly #senders = new Set<ConnectionEnd>();
  readonly #currentStep: StepClock;
  readonly #isOpenedDuringRequests: boolean;
  readonly #lines = new LineReader();
  readonly #frames = { client: new WebSocketReader(), server: new WebSocketReader() };
  readonly #smtp = new SmtpDecoder((mail) => {
    if (this.mails.length <= MAX_TABLE_ROWS) this.mails.push(mail);
  });
  #isEncrypted = false;

  constructor(clock: StepClock) {
    this.#currentStep = clock;
    this.#isOpenedDuringRequests = clock() !== undefined;
  }

  get isUsed(): boolean {
    return this.#senders.size > 0;
  }

  /** Why the traffic cannot be compared, or `undefined` if `mails` and `messageSteps` represent all of it. */
  get omissionReason(): string | undefined {
    const { protocol, mails, messageSteps } = this;
    if (mails.length + messageSteps.length > MAX_TABLE_ROWS) return TOO_LARGE_REASON;
    if (protocol === 'SMTP' && !this.#smtp.hasStopped) return undefined;
    const isOneWay = !this.#isOpenedDuringRequests && this.#senders.size === 1;
    const hasMessages = protocol !== 'binary' && messageSteps.length > 0;
    return isOneWay && hasMessages ? undefined : 'unknown protocol';
  }

  /** Called with the bytes on the wire. */
  onWrite(from: ConnectionEnd, bytes: Buffer): void {
    const mayStartTls = this.protocol === undefined || this.protocol === 'SMTP';
    this.#isEncrypted ||= isTls(bytes) && mayStartTls;
    if (!this.#isEncrypted) this.#onPlaintext(from, bytes);
    else if (this.protocol === undefined) this.#addSender(from);
  }

  /** Called with what a program writes to a TLS socket, which may precede the handshake. */
  onTlsWrite(from: ConnectionEnd, bytes: Buffer): void {
    this.#isEncrypted = true;
    this.#onPlaintext(from, bytes);
  }

  #onPlaintext(from: ConnectionEnd, bytes: Buffer): void {
    if (bytes.length === 0) return;
    if (from === 'client' && this.#currentStep() !== undefined) this.clientWrites++;
    if (this.protocol === 'WebSocket') {
      this.#addMessages(from, this.#frames[from].count(bytes));
      return;
    }
    this.#addSender(from);
    const start = utf8Of(bytes);
    if (from === 'client') this.protocol ??= protocolOf(start);
    if (this.protocol === 'SMTP') {
      if (from === 'client') this.#smtp.fromClient(bytes);
      else this.#smtp.fromServer(bytes);
    } else if (this.protocol !== 'HTTP') this.#onText(from, bytes, start);
    else if (from === 'server' && UPGRADE.test(start)) this.#onUpgrade(bytes, start);
  }

  #onText(from: ConnectionEnd, bytes: Buffer, start: string): void {
    if (isBinary(start)) this.protocol = 'binary';
    if (this.protocol === 'binary' || this.#isOpenedDuringRequests) return;
    if (this.#currentStep() === undefined) return;
    for (const _ of this.#lines.read(bytes)) {
      if (this.messageSteps.length > MAX_TABLE_ROWS) return;
      this.#addMessages(from, 1);
    }
  }

  #onUpgrade(bytes: Buffer, start: string): void {
    const end = bytes.indexOf(END_OF_HEADERS);
    this.protocol = end >= 0 && /websocket/i.test(start) ? 'WebSocket' : 'binary';
    this.#onPlaintext('server', bytes.subarray(end + END_OF_HEADERS.length));
  }

  #addSender(from: ConnectionEnd): void {
    if (this.#currentStep() !== undefined) this.#senders.add(from);
  }

  #addMessages(from: ConnectionEnd, count: number): void {
    const step = this.#currentStep();
    if (step === undefined || count === 0) return;
    this.#senders.add(from);
    for (let index = 0; index < count && this.messageSteps.length <= MAX_TABLE_ROWS; index++)
      this.messageSteps.push(step);
  }
}

function protocolOf(start: string): ConnectionTap['protocol'] {
  if (SMTP_HELLO.test(start)) return 'SMTP';
  return HTTP_REQUEST.test(start) ? 'HTTP' : 'lines';
}
