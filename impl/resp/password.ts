/**
 * # The password of Redis clients
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { stripBomAndNewline } from '../support/typedPassword.ts';

export class Password {
  /** A password read from a file is accepted both with and without its byte-order mark and line ending. */
  readonly #hashes: readonly Uint8Array[];

  constructor(password: string) {
    this.#hashes = [password, stripBomAndNewline(password) || password].map(hashOf);
  }

  /** Compares in constant time. */
  matches(candidate: Uint8Array): boolean {
    const hash = hashOf(candidate);
    return this.#hashes.map((each) => timingSafeEqual(hash, each)).includes(true);
  }
}

const hashOf = (text: string | Uint8Array): Uint8Array =>
  createHash('sha256').update(text).digest();
