/**
 * # Seeded random values in the Node processes of a step
 *
 * Seed scripts and ORMs make their own UUIDs. Node mixes memory addresses into its generator, so seeded bytes from the
 * operating system do not make those repeatable.
 */
import type * as Crypto from 'node:crypto';
import type * as Fs from 'node:fs';

/** Serialised with `toString`, so it must not refer to anything else in this module. */
function seed(crypto: typeof Crypto, fs: typeof Fs, device: string): void {
  let stream: Crypto.Cipheriv | undefined;
  const next = (size: number): Buffer => {
    stream ??= crypto.createCipheriv(
      'aes-256-ctr',
      fs.readFileSync(device).subarray(0, 32),
      Buffer.alloc(16),
    );
    return stream.update(Buffer.alloc(size));
  };
  const fraction = (): number => Number(next(8).readBigUInt64BE() >> 11n) / 2 ** 53;
  const overwrite = <Target extends ArrayBufferView | ArrayBuffer>(
    target: Target,
    offset = 0,
    size?: number,
  ): Target => {
    const bytes = ArrayBuffer.isView(target)
      ? Buffer.from(target.buffer, target.byteOffset, target.byteLength)
      : Buffer.from(target);
    const unit = 'BYTES_PER_ELEMENT' in target ? Number(target.BYTES_PER_ELEMENT) : 1;
    next(size === undefined ? bytes.length - offset * unit : size * unit).copy(
      bytes,
      offset * unit,
    );
    return target;
  };
  const randomUUID = (): string =>
    'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (digit) =>
      (digit === 'x' ? next(1).readUInt8() % 16 : 8 + (next(1).readUInt8() % 4)).toString(16),
    );
  // Each calls the original first, which validates the arguments.
  const { randomBytes, randomFillSync, randomInt } = crypto;
  Object.assign(crypto, {
    randomUUID,
    randomUUIDv7() {
      const time = Date.now().toString(16).padStart(12, '0');
      return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
    },
    randomBytes(size: number, callback?: (error: null, bytes: Buffer) => void) {
      const bytes = overwrite(randomBytes(size));
      return callback ? process.nextTick(callback, null, bytes) : bytes;
    },
    randomFillSync: (target: Buffer, offset?: number, size?: number) =>
      overwrite(randomFillSync(target, offset, size), offset, size),
    randomInt(...args: unknown[]) {
      const [first = 0, second] = args.filter((arg) => typeof arg === 'number');
      const [min, max] = second === undefined ? [0, first] : [first, second];
      randomInt(min, max);
      const value = min + Math.floor(fraction() * (max - min));
      const callback = args.at(-1);
      return typeof callback === 'function' ? process.nextTick(callback, undefined, value) : value;
    },
  });
  Object.assign(Object.getPrototypeOf(crypto.webcrypto), {
    randomUUID,
    getRandomValues: (target: ArrayBufferView) => overwrite(target),
  });
  Object.assign(Math, { random: fraction });
}

/** `redirect/random.c` provides this file. Each process that opens it reads the next seed. */
const DEVICE = '/dev/ironfleet-seed';

/** A CommonJS module for `--require`. It does nothing in a process that lacks the library. */
export const SEED_NODE = `
  const fs = require('node:fs');
  if (process.env.LD_PRELOAD) (${seed})(require('node:crypto'), fs, '${DEVICE}');`;
