/** # Decodes the mails that a server accepts on one SMTP connection */
import { LineReader } from './messageReaders.ts';

export interface Mail {
  /** The recipients of the envelope, so with blind copies. */
  readonly to: string[];
  subject: string;
}

const MAX_RECIPIENTS = 1_000;
const MAX_SUBJECT_LENGTH = 1_000;

export const SMTP_HELLO = /^(?:(?:EHLO|HELO|LHLO)\s|MAIL FROM:)/i;

export class SmtpDecoder {
  /** True once the client has sent a mail with BDAT, which is not decoded. */
  hasStopped = false;
  readonly #commands = new LineReader();
  readonly #replies = new LineReader();
  readonly #onMail: (mail: Mail) => void;
  #state: 'commands' | 'data requested' | 'headers' | 'subject' | 'body' = 'commands';
  #mail: Mail = { to: [], subject: '' };
  #unconfirmed: Mail | undefined;
  /** True if the latest reply is an error. */
  #isRejected = false;

  constructor(onMail: (mail: Mail) => void) {
    this.#onMail = onMail;
  }

  fromClient(bytes: Buffer): void {
    for (const line of this.#commands.read(bytes)) {
      if (this.hasStopped) return;
      if (this.#state === 'data requested') this.#state = this.#isRejected ? 'commands' : 'headers';
      if (this.#state === 'commands') this.#onCommand(line);
      else this.#onData(line);
    }
  }

  fromServer(bytes: Buffer): void {
    for (const line of this.#replies.read(bytes)) {
      this.#isRejected = /^[45]/.test(line);
      if (this.#unconfirmed && !this.#isRejected) this.#onMail(this.#unconfirmed);
      this.#unconfirmed = undefined;
    }
  }

  #onCommand(line: string): void {
    const { to } = this.#mail;
    const recipient = /^RCPT TO:\s*<?([^\s>]*)/i.exec(line)?.[1];
    if (recipient !== undefined && to.length < MAX_RECIPIENTS) to.push(recipient);
    else if (/^MAIL FROM:/i.test(line)) this.#mail = { to: [], subject: '' };
    else if (/^DATA\s*$/i.test(line)) this.#state = 'data requested';
    else if (/^BDAT /i.test(line)) this.hasStopped = true;
  }

  #onData(line: string): void {
    const mail = this.#mail;
    if (line === '.') {
      // A client that does not wait for replies.
      if (this.#unconfirmed) this.#onMail(this.#unconfirmed);
      this.#unconfirmed = mail;
      this.#state = 'commands';
    } else if (line === '' || this.#state === 'body') this.#state = 'body';
    else if (/^Subject:/i.test(line) || (this.#state === 'subject' && /^\s/.test(line))) {
      mail.subject = (mail.subject + line.replace(/^Subject:\s*/i, '')).slice(
        0,
        MAX_SUBJECT_LENGTH,
      );
      this.#state = 'subject';
    } else this.#state = 'headers';
  }
}
