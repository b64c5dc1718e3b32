/** # Mutants of the lock's implementation: wire format, I/O order and durability */

import { RECOVERS } from '../clauses.ts';
import { bugsIn, killedBy, type ServiceMutant } from '../mutant.ts';

const HOST = 'impl/lock/host.ts';

/** B2: a step performs its I/O in the wrong order. */
export const order: readonly ServiceMutant[] = [
  ...bugsIn(
    HOST,
    killedBy(
      'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*: this one did S R',
    ),
    {
      'sends locked before it has received the transfer': [
        `    const packet = io.receive();
    if (packet === undefined) return 'idle';`,
        `    if (this.held) io.send(this.#successor, marshal({ type: 'locked', epoch: this.epoch }));
    const packet = io.receive();
    if (packet === undefined) return 'idle';`,
      ],
    },
  ),
  ...bugsIn(
    HOST,
    killedBy(
      'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*: this one did C S C',
    ),
    {
      'reads the clock after it has sent': [
        `    this.offeredAt = now;
    io.send(this.#successor, marshal({ type: 'transfer', epoch: this.epoch + 1 }));`,
        `    io.send(this.#successor, marshal({ type: 'transfer', epoch: this.epoch + 1 }));
    this.offeredAt = io.readClock();`,
      ],
    },
  ),
  ...bugsIn(
    HOST,
    killedBy('a step receives, then reads the clock at most once, then sends: R* (C|T)? S*'),
    {
      'reads the clock twice': [
        '    this.#heldSince ??= now;',
        '    this.#heldSince ??= io.readClock();',
      ],
    },
  ),
  ...bugsIn(
    HOST,
    killedBy(
      'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*: this one did C R',
    ),
    {
      'receives after it has read the clock': [
        `    const packet = io.receive();
    if (packet === undefined) return 'idle';`,
        `    io.readClock();
    const packet = io.receive();
    if (packet === undefined) return 'idle';`,
      ],
    },
  ),
];

const MARSHAL = 'impl/framework/marshal.ts';

/** B0: the bytes do not match the wire format. */
export const wire: readonly ServiceMutant[] = [
  ...bugsIn(MARSHAL, killedBy('a host sends only valid messages'), {
    'integers are written little-endian': [
      `    const middle = writeU32(Math.floor(value / 2 ** 32), bytes, offset);
    return writeU32(value >>> 0, bytes, middle);`,
      `    for (let index = 0; index < 8; index++) bytes[offset + index] = Math.floor(value / 256 ** index);
    return offset + 8;`,
    ],
  }),
  ...bugsIn(MARSHAL, killedBy('the implementation parses the bytes as the wire format defines'), {
    'bytes left over after a message are accepted': [
      'return input.at === bytes.length ? value : undefined;',
      'return value;',
    ],
    'a truncated message is accepted': [
      [
        `    if (bytes.length - offset < 8) return undefined;
    const high = readU32(bytes, offset);`,
        '    const high = readU32(bytes, offset);',
      ],
      ['return input.at === bytes.length ? value : undefined;', 'return value;'],
    ],
    'the upper half of an integer is not read': [
      'return high * 2 ** 32 + readU32(bytes, offset + 4);',
      'return readU32(bytes, offset + 4);',
    ],
  }),
  ...bugsIn(
    'impl/lock/messages.ts',
    killedBy('the implementation parses the bytes as the wire format defines'),
    {
      'transfer and locked swap their case numbers': [
        `  transfer: { epoch: u64 },
  locked: { epoch: u64 },`,
        `  locked: { epoch: u64 },
  transfer: { epoch: u64 },`,
      ],
    },
  ),
  ...bugsIn(
    'impl/network/wire/frame.ts',
    killedBy('a frame is the length of its payload, then the payload'),
    {
      'the length of a frame counts its header': [
        '  writeWord(into, offset + 4, length);',
        '  writeWord(into, offset + 4, length + HEADER_BYTES);',
      ],
      'a frame that arrives in two chunks loses a byte': [
        'const payload = this.#partial.subarray(HEADER_BYTES);',
        'const payload = this.#partial.subarray(HEADER_BYTES + 1);',
      ],
    },
  ),
];

const REMEMBER_GRANT = '    this.#persist(false, this.epoch);\n';
const GRANT_SENDS =
  "    this.offeredAt = this.#options.compatible ? undefined : now;\n    io.send(this.#successor, marshal({ type: 'transfer', epoch: this.epoch + 1 }));\n";

/**
 * B5: the recovered state differs from the result of the protocol's restart step, or the host reveals state that is not
 * yet durable.
 */
export const durable: readonly ServiceMutant[] = [
  ...bugsIn(HOST, killedBy(RECOVERS), {
    'does not persist that it has granted the lock': [REMEMBER_GRANT, ''],
    'does not persist that it has accepted the lock': ['      this.#persist(true, epoch);\n', ''],
    'continues when a record could not be written': [
      '    storage.write([record]);\n',
      '    try {\n      storage.write([record]);\n    } catch {}\n',
    ],
    'saves a snapshot of the state before the step': [
      'storage.save([record].values())',
      'storage.save([writeRecord(this)].values())',
    ],
  }),
  ...bugsIn(HOST, killedBy('a step sends nothing before its record is on disk'), {
    'persists a grant after it has sent the transfer': [
      [REMEMBER_GRANT, ''],
      [GRANT_SENDS, GRANT_SENDS + REMEMBER_GRANT],
    ],
  }),
  ...bugsIn(HOST, killedBy('a step changes nothing before its record is on disk'), {
    'releases the lock before the grant is persisted': [
      REMEMBER_GRANT,
      `    this.held = false;\n${REMEMBER_GRANT}`,
    ],
  }),
];

/** Killed at B5, with large epochs only. */
export const large: readonly ServiceMutant[] = bugsIn(
  'impl/lock/record.ts',
  killedBy(RECOVERS, {}, 'lone hosts'),
  {
    'large: recovers 32 bits of its epoch': [
      'epoch: parsed.epoch }',
      'epoch: parsed.epoch >>> 0 }',
    ],
  },
);

/** The lock goes around in time, but a host exceeds the bound of a fair group. */
export const unfair: readonly ServiceMutant[] = [
  ...bugsIn(HOST, killedBy('a host repeats an unanswered offer'), {
    'unfair: oversleeps its retry timer': [
      'return this.offeredAt + this.#options.retryPeriod;',
      'return this.offeredAt + 2 * this.#options.retryPeriod;',
    ],
  }),
];
