/** # Mutants of what running hosts of the hash table read and write. */

import {
  PARSES_CORRECTLY,
  SENDS,
  SENDS_VALID_MESSAGES,
} from '../../../../testing/mutants/clauses.ts';
import {
  bugsIn,
  type Edit,
  killedBy,
  type ServiceMutant,
} from '../../../../testing/mutants/mutant.ts';
import { ORIGINAL } from '../../mistakes/terms.ts';
import { BYTE_STRINGS, MARSHAL, MESSAGES, PROCESSING } from './terms.ts';

/** Reads the keys of gets in another way; `key` is that of the message. */
const readsKeys = (read: string, as: string): Edit => [
  'get: { key: u64Exact },',
  `get: {
    key: {
      ...u64Exact,
      read(input) {
        const key = ${read};
        return key === undefined ? undefined : ${as};
      },
    },
  },`,
];

/** Writes another number of elements than there are. */
const counts = (field: string, codec: string, count: string): Edit => [
  `${field}: ${codec},`,
  `${field}: {
      ...${codec},
      write(all, bytes, at) {
        const end = ${codec}.write(all, bytes, at);
        u64.write(${count}, bytes, at);
        return end;
      },
    },`,
];

const RANGE = 'tuple({ low: BOUND, high: BOUND })';
const SWAPPED = 'tuple({ high: BOUND, low: BOUND })';

const MISREAD = killedBy(PARSES_CORRECTLY, {}, 'messages alone');

/** B0: bytes mean something else to a host than they do. */
export const reading: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, MISREAD, {
    'rounds keys to doubles': readsKeys(
      'u64Exact.read(input)',
      'BigInt.asUintN(64, BigInt(Number(key)))',
    ),
    'takes the lower half of a key for the higher one': readsKeys(
      'u64Exact.read(input)',
      'BigInt.asUintN(64, key << 32n) | (key >> 32n)',
    ),
    'reads no keys that are no exact numbers': readsKeys('u64.read(input)', 'BigInt(key)'),
    'reads what lies behind all keys as what lies before them': [
      'number === 0n ? KEY_ZERO : KEY_INF',
      'number === 42n ? KEY_ZERO : KEY_INF',
    ],
    'swaps the bounds of ranges, for itself and all others like it': [RANGE, SWAPPED],
    'swaps sets and replies, for itself and all others like it': [
      '  ...REQUESTS,\n  reply: { key: u64Exact, value: MAYBE_VALUE },\n',
      '  get: REQUESTS.get,\n  reply: { key: u64Exact, value: MAYBE_VALUE },\n  set: REQUESTS.set,\n',
    ],
    'reads values without their last byte': [
      'return readBytes(input.bytes, input.at - length, input.at);',
      'return readBytes(input.bytes, input.at - length, input.at - Math.min(length, 1));',
    ],
    'reads what lies behind all keys only as the original writes it': [
      'return number === 0n ? KEY_ZERO : KEY_INF;',
      'if (number === 0n) return KEY_ZERO;\n  return number === 42n ? KEY_INF : undefined;',
    ],
    'reads bounds of any case': [' || isNoKey > 1) return undefined;', ') return undefined;'],
    'reads a request of any type but a get as a set': [
      "return place === 1 ? { type: 'set', key, value: MAYBE_VALUE.read(input) } : undefined;",
      "return { type: 'set', key, value: MAYBE_VALUE.read(input) };",
    ],
    'accepts messages with trailing bytes': [
      'return input.at === bytes.length ? value : undefined;',
      'return value;',
    ],
    'reads no more entries than the original does': [
      'entries: ENTRIES }',
      'entries: { ...ENTRIES, read: array(ENTRY, 2).read } }',
    ],
    'reads what the original does not know': [
      'if (!compatible || msg === undefined) return',
      'return',
    ],
    'takes the place of a reason for one more than it is': [
      'REASONS[u64.read(input) ?? REASONS.length]',
      'REASONS[(u64.read(input) ?? 8) - 1]',
    ],
  }),
  ...bugsIn(MARSHAL, MISREAD, {
    'takes any number but 0 for nothing': [
      'if (value === undefined && absent !== 1)',
      'if (value === undefined && (absent ?? 0) === 0)',
    ],
  }),
  ...bugsIn(BYTE_STRINGS, MISREAD, {
    'reads values as if each byte were a letter': [
      'text += String.fromCharCode(bytes[index] as number);',
      'text += String.fromCharCode((bytes[index] as number) & 127);',
    ],
  }),
];

/** B0: what a host says means something else, or nothing. */
export const writing: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, killedBy(SENDS_VALID_MESSAGES, { compatible: false }), {
    'promises one sample more than it tells of': counts(
      'samples',
      'array(u64Exact, MAX_SAMPLES)',
      'all.length + 1',
    ),
  }),
  ...bugsIn(MESSAGES, killedBy(SENDS_VALID_MESSAGES), {
    'writes one entry too few of a delegation': [
      ['entries: ENTRIES }', 'entries: ENTRIES, }'],
      counts('entries', 'ENTRIES', 'Math.max(all.length - 1, 0)'),
    ],
  }),
  ...bugsIn(MESSAGES, killedBy([SENDS_VALID_MESSAGES, PARSES_CORRECTLY], { compatible: false }), {
    'swaps what was accepted and what was acknowledged in numbers, for itself and all others like it':
      ['numbers: { accepted: u64, acked: u64 },', 'numbers: { acked: u64, accepted: u64 },'],
  }),
  ...bugsIn(PROCESSING, killedBy(SENDS_VALID_MESSAGES, ORIGINAL), {
    'says why not, though the original says nothing': [
      "if (h.constants.parameters.compatible || !h.mayTell(src)) return 'discard';\n  h.tell(io, src, { type: 'refusal'",
      "if (!h.mayTell(src)) return 'discard';\n  h.tell(io, src, { type: 'refusal'",
    ],
  }),
];

/** B1: what a host says means something, though not what it should. */
export const saying: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, killedBy(SENDS), {
    'writes what lies behind all keys as what lies before them': [
      'const INFINITE = 42;',
      'const INFINITE = 0;',
    ],
  }),
  ...bugsIn(MESSAGES, killedBy(SENDS, { settings: { durable: false } }), {
    'writes the bounds of ranges the wrong way round': [
      RANGE,
      `{ ...${RANGE}, write: ${SWAPPED}.write }`,
    ],
  }),
];
