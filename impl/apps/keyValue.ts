/**
 * # Key-value service
 *
 * A map from strings to strings with get, set and delete. Any other request, or one whose key or value is too long, is
 * invalid and changes nothing. The state is serialised as its entries, ordered by the keys' UTF-16 code units.
 *
 * Follows src/IronRSLKVServer/{Service,KVMessages}.cs of IronFleet, except that it survives requests truncated within a
 * length field, never exceeds the maximum reply size, and rejects a truncated state.
 */
import { isUtf8 } from 'node:buffer';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { KeyValueLimits } from '../../spec/apps/keyValue.ts';
import { allocatePadded } from '../framework/allocate.ts';
import { CHUNK_BYTES, defineServiceClass, EntryMap } from './entryMap.ts';
import {
  bufferOf,
  bytesOf,
  endOfField,
  LENGTH_BYTES,
  readInt32,
  type StoredValue,
  toStoredValue,
  writeField,
} from './fields.ts';
import type { Service, ServiceClass } from './service.ts';
import { runToCompletion } from './snapshots.ts';

const REQUEST = { get: 1, set: 2, delete: 3 } as const;

const emptyReply = (type: number): Uint8Array => Uint8Array.of(0, 0, 0, type);

/** Four-byte replies. Callers never modify a reply, so these are shared. */
const GET_NOT_FOUND = emptyReply(2);
const SET_SUCCESS = emptyReply(3);
const SET_FAILURE = emptyReply(4);
const DELETE_FOUND = emptyReply(5);
const DELETE_NOT_FOUND = emptyReply(6);
const INVALID_REQUEST = emptyReply(7);

const GET_FOUND = 1;

/** The number of bytes before the value in a reply. */
const GET_FOUND_HEADER = 8;

/** Strings are measured in UTF-16 code units. A string never has more code units than UTF-8 bytes. */
const ORIGINAL_LIMITS: KeyValueLimits = {
  keys: 100_000_000,
  keyLength: 0x10_0000,
  valueLength: 0x800_0000,
  reply: MAX_REPLY_BYTES,
};

/**
 * IronFleet's original key-value service, `IronRSLKV`. Its client is {@link KvClient}.
 * @example await defineServer(KeyValueService);
 */
export class KeyValueService implements Service {
  /** The service type without `IronRSL`. */
  static readonly serviceName = 'KV';

  readonly #limits: KeyValueLimits;
  readonly #entries: EntryMap;

  /** Creates an empty map. `chunkBytes` is the size of a snapshot's chunks. */
  constructor(limits: KeyValueLimits = ORIGINAL_LIMITS, chunkBytes = CHUNK_BYTES.value) {
    this.#limits = limits;
    const { keys, stateBytes } = limits;
    this.#entries = new EntryMap({ keysAs: 'utf8', keys, stateBytes, chunkBytes });
  }

  /** Returns an empty map with the default limits. */
  static initialize(): KeyValueService {
    return new KeyValueService();
  }

  /** Restores the map from a serialised state. Throws if that is malformed. */
  static deserialize(state: Uint8Array): KeyValueService {
    return KeyValueService.within().deserialize(state);
  }

  /** Like `deserialize`, but incremental: the last step returns the service. */
  static deserializeInSteps(state: Uint8Array): Iterator<unknown, KeyValueService> {
    return new KeyValueService().restoreInSteps([state]);
  }

  /** Restores the map from the chunks of a snapshot. */
  static restore(chunks: Iterable<Uint8Array>): KeyValueService {
    return runToCompletion(new KeyValueService().restoreInSteps(chunks));
  }

  /** Returns a service class with custom limits and snapshot chunk size. */
  static within(limits = ORIGINAL_LIMITS, chunkBytes?: number): ServiceClass<KeyValueService> {
    return defineServiceClass(
      KeyValueService.serviceName,
      (stateBytes) =>
        new KeyValueService(
          stateBytes === undefined ? limits : { ...limits, stateBytes },
          chunkBytes,
        ),
    );
  }

  /** Returns a service class with a budget in bytes. */
  static limitedTo(stateBytes: number): ServiceClass<KeyValueService> {
    return KeyValueService.within({ ...ORIGINAL_LIMITS, stateBytes });
  }

  /** The bytes of the budget in use. */
  get usedBytes(): number {
    return this.#entries.bytes;
  }

  /** The number of requests rejected for exceeding the budget. */
  get requestsRefused(): number {
    return this.#entries.rejected;
  }

  /** Returns all entries, in the order of their keys. */
  serialize(): Uint8Array {
    return this.#entries.serialize();
  }

  /** Returns the current entries in chunks, which later requests do not affect. */
  snapshot(): Iterator<Uint8Array> {
    return this.#entries.snapshot();
  }

  /** Loads a serialised state. Throws if it is malformed. */
  *restoreInSteps(chunks: Iterable<Uint8Array>): Generator<void, this> {
    const { keyLength, valueLength } = this.#limits;
    yield* this.#entries.restore(chunks, (key, value) => {
      if (!isUtf8(key) || !isUtf8(value)) return 'is not UTF-8';
      const isTooLong = exceedsLength(key, keyLength) || exceedsLength(value, valueLength);
      return isTooLong ? 'is too long' : undefined;
    });
    return this;
  }

  /** Executes a get, a set or a delete. Any other request changes nothing. */
  handleRequest(request: Uint8Array): Uint8Array {
    const bytes = bufferOf(request);
    const keyEnd = endOfField(bytes, LENGTH_BYTES);
    if (keyEnd === undefined) return INVALID_REQUEST;
    const type = bytes.readInt32BE(0);
    if (type === REQUEST.set) return this.#set(bytes, keyEnd);
    if (keyEnd !== bytes.length) return INVALID_REQUEST;
    const key = bytes.toString('utf8', 2 * LENGTH_BYTES, keyEnd);
    if (key.length > this.#limits.keyLength) return INVALID_REQUEST;
    if (type === REQUEST.get) return this.#get(key);
    if (type !== REQUEST.delete) return INVALID_REQUEST;
    return this.#entries.delete(key) ? DELETE_FOUND : DELETE_NOT_FOUND;
  }

  /** Returns true for a get. */
  reads(request: Uint8Array): boolean {
    const bytes = bufferOf(request);
    return endOfField(bytes, LENGTH_BYTES) === bytes.length && bytes.readInt32BE(0) === REQUEST.get;
  }

  /** @internal Only a get has a long reply. */
  estimateReply(request: Uint8Array): number {
    if (readInt32(request, 0) !== REQUEST.get) return 0;
    return this.#entries.lengthOf(bufferOf(request).toString('utf8', 2 * LENGTH_BYTES)) ?? 0;
  }

  #get(key: string): Uint8Array {
    const value = this.#entries.get(key);
    if (value === undefined) return GET_NOT_FOUND;
    const size = GET_FOUND_HEADER + value.length;
    // A value with invalid UTF-8 grew when it was decoded.
    if (size > this.#limits.reply) return INVALID_REQUEST;
    const reply = allocatePadded(size);
    reply.writeInt32BE(GET_FOUND, 0);
    writeField(value, 'latin1', reply, LENGTH_BYTES);
    return reply;
  }

  /** Handles a set request whose key ends at offset `keyEnd`. */
  #set(bytes: Buffer, keyEnd: number): Uint8Array {
    if (endOfField(bytes, keyEnd) !== bytes.length) return INVALID_REQUEST;
    const key = bytes.toString('utf8', 2 * LENGTH_BYTES, keyEnd);
    const value = readUtf8(bytes, keyEnd + LENGTH_BYTES);
    const { keyLength, valueLength } = this.#limits;
    const isTooLong =
      key.length > keyLength
      || (value.length > valueLength && exceedsLength(bytesOf(value), valueLength));
    if (isTooLong) return INVALID_REQUEST;
    return this.#entries.put(key, value) ? SET_SUCCESS : SET_FAILURE;
  }
}

/** Returns the bytes from `start` as valid UTF-8. Invalid sequences become U+FFFD. */
function readUtf8(bytes: Buffer, start: number): StoredValue {
  const raw = bytes.subarray(start);
  return toStoredValue(isUtf8(raw) ? raw : Buffer.from(raw.toString('utf8')));
}

/** True if the UTF-8 text has more than `maxUnits` UTF-16 code units. Its byte length is an upper bound. */
const exceedsLength = (text: Buffer, maxUnits: number): boolean =>
  text.length > maxUnits && text.toString('utf8').length > maxUnits;
