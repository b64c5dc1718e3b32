/** # Mutants of the hash table's message decoding and encoding */

import { ORIGINAL } from '../../../../services/sht/mistakes/builders.ts';
import { PARSES_CORRECTLY, SENDS, SENDS_VALID_MESSAGES } from '../../clauses.ts';
import { bugsIn, type Edit, killedBy, type ServiceMutant } from '../../mutant.ts';
import { BYTE_STRINGS, MARSHAL, MESSAGES, PROCESSING } from './sourcePaths.ts';

/** Replaces the decoder for the key of a get. The expression `result` may refer to the decoded `key`. */
const readsKeys = (read: string, result: string): Edit => [
  'get: { key: u64Exact },',
  `get: {
    key: {
      ...u64Exact,
      read(input) {
        const key = ${read};
        return key === undefined ? undefined : ${result};
      },
    },
  },`,
];

/** Writes a wrong element count for an array. */
const writesCount = (field: string, codec: string, count: string): Edit => [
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

/** B0: a host decodes bytes wrongly. */
export const decoding: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, MISREAD, {
    'rounds keys to doubles': readsKeys(
      'u64Exact.read(input)',
      'BigInt.asUintN(64, BigInt(Number(key)))',
    ),
    'swaps the halves of a key': readsKeys(
      'u64Exact.read(input)',
      'BigInt.asUintN(64, key << 32n) | (key >> 32n)',
    ),
    'rejects keys that are not safe integers': readsKeys('u64.read(input)', 'BigInt(key)'),
    'swaps the infinite bounds when it reads them': [
      'number === 0n ? KEY_ZERO : KEY_INF',
      'number === 42n ? KEY_ZERO : KEY_INF',
    ],
    'swaps the bounds of ranges in both encoding and decoding': [RANGE, SWAPPED],
    'swaps sets and replies in both encoding and decoding': [
      '  ...REQUESTS,\n  reply: { key: u64Exact, value: MAYBE_VALUE },\n',
      '  get: REQUESTS.get,\n  reply: { key: u64Exact, value: MAYBE_VALUE },\n  set: REQUESTS.set,\n',
    ],
    'reads values without their last byte': [
      'return readBytes(input.bytes, input.at - length, input.at);',
      'return readBytes(input.bytes, input.at - length, input.at - Math.min(length, 1));',
    ],
    'reads the infinite upper bound only as the original writes it': [
      'return number === 0n ? KEY_ZERO : KEY_INF;',
      'if (number === 0n) return KEY_ZERO;\n  return number === 42n ? KEY_INF : undefined;',
    ],
    'accepts bounds with any tag': [' || tag > 1) return undefined;', ') return undefined;'],
    'reads a request of any type but a get as a set': [
      "return tag === 1 ? { type: 'set', key, value: MAYBE_VALUE.read(input) } : undefined;",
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
    'accepts new message types in compatible mode': [
      'if (!compatible || msg === undefined) return',
      'return',
    ],
    'reads the index of a reason off by one': [
      'REASONS[u64.read(input) ?? REASONS.length]',
      'REASONS[(u64.read(input) ?? 8) - 1]',
    ],
  }),
  ...bugsIn(MARSHAL, MISREAD, {
    'reads any nonzero tag as an absent value': [
      'if (value === undefined && absent !== 1)',
      'if (value === undefined && (absent ?? 0) === 0)',
    ],
  }),
  ...bugsIn(BYTE_STRINGS, MISREAD, {
    'drops the high bit of each byte of a value': [
      'text += String.fromCharCode(bytes[index] as number);',
      'text += String.fromCharCode((bytes[index] as number) & 127);',
    ],
  }),
];

/** B0: a host sends bytes that decode differently, or not at all. */
export const encoding: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, killedBy(SENDS_VALID_MESSAGES, { compatible: false }), {
    'writes a sample count that is one too high': writesCount(
      'samples',
      'array(u64Exact, MAX_SAMPLES)',
      'all.length + 1',
    ),
  }),
  ...bugsIn(MESSAGES, killedBy(SENDS_VALID_MESSAGES, { settings: { durable: false } }), {
    'writes one entry too few of a delegation': [
      ['entries: ENTRIES }', 'entries: ENTRIES, }'],
      writesCount('entries', 'ENTRIES', 'Math.max(all.length - 1, 0)'),
    ],
  }),
  ...bugsIn(MESSAGES, killedBy([SENDS_VALID_MESSAGES, PARSES_CORRECTLY], { compatible: false }), {
    'swaps accepted and acked in both encoding and decoding': [
      'numbers: { accepted: u64, acked: u64 },',
      'numbers: { acked: u64, accepted: u64 },',
    ],
  }),
  ...bugsIn(PROCESSING, killedBy(SENDS_VALID_MESSAGES, ORIGINAL), {
    'sends a rejection in compatible mode': [
      "if (h.constants.parameters.compatible || !h.mayTell(src)) return 'discard';\n  h.tell(io, src, { type: 'refusal'",
      "if (!h.mayTell(src)) return 'discard';\n  h.tell(io, src, { type: 'refusal'",
    ],
  }),
];

/** B1: a host sends a valid message with the wrong contents. */
export const wrongContents: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, killedBy(SENDS), {
    'writes the infinite upper bound as the lower one': [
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
