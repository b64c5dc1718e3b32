/**
 * # The key-value store that runs
 *
 * A map from texts to texts, which gets, sets and deletes. Anything else that it is asked, and a
 * key or a value that is too long, is an invalid request and changes nothing. At rest it is its
 * entries, in the order of the keys' UTF-16 code units.
 *
 * Follows src/IronRSLKVServer/{Service,KVMessages}.cs of IronFleet; departs from it in that it
 * survives requests that end within a length, answers none with more than a reply may have, and
 * cannot be restored from a part of a state.
 */
import { isUtf8 } from 'node:buffer';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { KeyValueLimits } from '../../spec/apps/keyValue.ts';
import { allocatePadded } from '../framework/allocate.ts';
import { Entries, PIECE_BYTES, servicesOf } from './entries.ts';
import {
  bufferOf,
  bytesOf,
  endOfField,
  LENGTH,
  type Value,
  valueIn,
  writeField,
} from './fields.ts';
import type { Service, ServiceClass } from './service.ts';
import { finish } from './snapshots.ts';

const REQUEST = { get: 1, set: 2, delete: 3 } as const;

const emptyReply = (type: number): Uint8Array => Uint8Array.of(0, 0, 0, type);

/** Replies of four bytes. Nobody changes a reply that he was given, so each is made once. */
const GET_UNFOUND = emptyReply(2);
const SET_SUCCESS = emptyReply(3);
const SET_FAILURE = emptyReply(4);
const DELETE_FOUND = emptyReply(5);
const DELETE_UNFOUND = emptyReply(6);
const INVALID_REQUEST = emptyReply(7);

const GET_FOUND = 1;

/** What a reply has before a value. */
const GET_FOUND_HEADER = 8;

/** Texts are measured in UTF-16 code units, of which UTF-8 has never more than bytes. */
const ORIGINAL_LIMITS: KeyValueLimits = {
  keys: 100_000_000,
  keyLength: 0x10_0000,
  valueLength: 0x800_0000,
  reply: MAX_REPLY_BYTES,
};

export class KeyValueService implements Service {
  static readonly serviceName = 'KV';

  readonly #limits: KeyValueLimits;
  readonly #entries: Entries;

  constructor(limits: KeyValueLimits = ORIGINAL_LIMITS, pieceBytes = PIECE_BYTES) {
    this.#limits = limits;
    const { keys, stateBytes } = limits;
    this.#entries = new Entries({ keysAs: 'utf8', keys, stateBytes, pieceBytes });
  }

  static initialize(): KeyValueService {
    return new KeyValueService();
  }

  static deserialize(state: Uint8Array): KeyValueService {
    return KeyValueService.within().deserialize(state);
  }

  static deserializeInSteps(state: Uint8Array): Iterator<unknown, KeyValueService> {
    return new KeyValueService().restoreInSteps([state]);
  }

  static restore(pieces: Iterable<Uint8Array>): KeyValueService {
    return finish(new KeyValueService().restoreInSteps(pieces));
  }

  /** Key-value stores with other limits than the original's, and snapshots in such pieces. */
  static within(limits = ORIGINAL_LIMITS, pieceBytes = PIECE_BYTES): ServiceClass<KeyValueService> {
    return servicesOf(
      KeyValueService.serviceName,
      (stateBytes) =>
        new KeyValueService(
          stateBytes === undefined ? limits : { ...limits, stateBytes },
          pieceBytes,
        ),
    );
  }

  /** Key-value stores with a budget in bytes. */
  static limitedTo(stateBytes: number): ServiceClass<KeyValueService> {
    return KeyValueService.within({ ...ORIGINAL_LIMITS, stateBytes });
  }

  get usedBytes(): number {
    return this.#entries.bytes;
  }

  get requestsRefused(): number {
    return this.#entries.refused;
  }

  serialize(): Uint8Array {
    return this.#entries.serialize();
  }

  snapshot(): Iterator<Uint8Array> {
    return this.#entries.snapshot();
  }

  /** Becomes the store of exactly these entries. Throws where they are no store's. */
  *restoreInSteps(pieces: Iterable<Uint8Array>): Generator<void, this> {
    const { keyLength, valueLength } = this.#limits;
    yield* this.#entries.restore(pieces, (key, value) => {
      if (!isUtf8(key) || !isUtf8(value)) return 'is not UTF-8';
      const isTooLong = isLonger(key, keyLength) || isLonger(value, valueLength);
      return isTooLong ? 'is too long' : undefined;
    });
    return this;
  }

  handleRequest(request: Uint8Array): Uint8Array {
    const bytes = bufferOf(request);
    const keyEnd = endOfField(bytes, LENGTH);
    if (keyEnd === undefined) return INVALID_REQUEST;
    const type = bytes.readInt32BE(0);
    if (type === REQUEST.set) return this.#set(bytes, keyEnd);
    if (keyEnd !== bytes.length) return INVALID_REQUEST;
    const key = bytes.toString('utf8', 2 * LENGTH, keyEnd);
    if (key.length > this.#limits.keyLength) return INVALID_REQUEST;
    if (type === REQUEST.get) return this.#get(key);
    if (type !== REQUEST.delete) return INVALID_REQUEST;
    return this.#entries.delete(key) ? DELETE_FOUND : DELETE_UNFOUND;
  }

  reads(request: Uint8Array): boolean {
    const bytes = bufferOf(request);
    return endOfField(bytes, LENGTH) === bytes.length && bytes.readInt32BE(0) === REQUEST.get;
  }

  #get(key: string): Uint8Array {
    const value = this.#entries.get(key);
    if (value === undefined) return GET_UNFOUND;
    const size = GET_FOUND_HEADER + value.length;
    // A value that was no UTF-8 has grown when it was read.
    if (size > this.#limits.reply) return INVALID_REQUEST;
    const reply = allocatePadded(size);
    reply.writeInt32BE(GET_FOUND, 0);
    writeField(value, 'latin1', reply, LENGTH);
    return reply;
  }

  /** A set whose key ends here. */
  #set(bytes: Buffer, keyEnd: number): Uint8Array {
    if (endOfField(bytes, keyEnd) !== bytes.length) return INVALID_REQUEST;
    const key = bytes.toString('utf8', 2 * LENGTH, keyEnd);
    const value = readUtf8(bytes, keyEnd + LENGTH);
    const { keyLength, valueLength } = this.#limits;
    const isTooLong =
      key.length > keyLength
      || (value.length > valueLength && isLonger(bytesOf(value), valueLength));
    if (isTooLong) return INVALID_REQUEST;
    return this.#entries.put(key, value) ? SET_SUCCESS : SET_FAILURE;
  }
}

/** The text at the end of these bytes, as its UTF-8. What is not UTF-8 is read as U+FFFD. */
function readUtf8(bytes: Buffer, start: number): Value {
  const written = bytes.subarray(start);
  return valueIn(isUtf8(written) ? written : Buffer.from(written.toString('utf8')));
}

/** Whether a text in UTF-8 has more UTF-16 code units. It has never more of them than bytes. */
const isLonger = (text: Buffer, units: number): boolean =>
  text.length > units && text.toString('utf8').length > units;
