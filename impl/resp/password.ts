/**
 * # The password of Redis clients
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { stripBomAndNewline } from '../commandLine/typedPassword.ts';

export class Password {
  /** A password that came from a file counts with its byte-order mark and line end, and without them. */
  readonly #hashes: readonly Uint8Array[];

  constructor(password: string) {
    this.#hashes = [password, stripBomAndNewline(password) || password].map(hashOf);
  }

  /** Takes as long whatever is given. */
  is(given: Uint8Array): boolean {
    const hash = hashOf(given);
    return this.#hashes.map((each) => timingSafeEqual(hash, each)).includes(true);
  }
}

const hashOf = (text: string | Uint8Array): Uint8Array =>
  createHash('sha256').update(text).digest();
