/** # Mutants of the replica's message encoding and decoding */

import { PARSES_CORRECTLY, SENDS, SENDS_VALID_MESSAGES, STATE } from '../../clauses.ts';
import { bugsIn, type Edit, killedBy, patch, type ServiceMutant } from '../../mutant.ts';
import { BATCH, END_POINTS, MESSAGES } from './sourcePaths.ts';

const BALLOT = 'tuple({ seqno: u64, proposer: u64 });\nexport type Ballot';
const SWAPPED_BALLOT = 'tuple({ proposer: u64, seqno: u64 });\nexport type Ballot';

/** Swaps a ballot's fields in one direction of its codec. */
const swapsBallot = (direction: 'read' | 'write'): Edit => [
  BALLOT,
  `{
  ...tuple({ seqno: u64, proposer: u64 }),
  ${direction}: tuple({ proposer: u64, seqno: u64 }).${direction},
};
export type Ballot`,
];

const DECODER_SWITCH = "  switch (msg.type) {\n    case '1b':";
/** Decodes messages of this type as the given expression. */
const reads = (type: string, expression: string): Edit => [
  DECODER_SWITCH,
  `  switch (msg.type) {\n    case '${type}':\n      return ${expression};\n    case '1b':`,
];

const ENCODER_START = "  if (msg.type !== 'appStateSupply') return write(MESSAGE, msg);";
/** Encodes messages of this type as the given bytes. */
const writesBytes = (type: string, bytes: string): Edit => [
  ENCODER_START,
  `  if (msg.type === '${type}') return ${bytes};\n${ENCODER_START}`,
];
/** Encodes the given expression instead of a message of this type. */
const writes = (type: string, expression: string): Edit =>
  writesBytes(type, `write(MESSAGE, ${expression})`);

const SWAPPED_HEARTBEAT =
  '{ ...msg, suspicious: msg.checkpoint !== 0, checkpoint: msg.suspicious ? 1 : 0 }';

const MISREAD = killedBy(PARSES_CORRECTLY, {}, 'messages alone');

/** B0: the replica decodes bytes differently from the wire format. */
export const decoding: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, MISREAD, {
    'swaps a ballot’s number and proposer': [BALLOT, SWAPPED_BALLOT],
    'swaps a heartbeat’s suspicion and checkpoint': [
      'suspicious: FLAG, checkpoint: u64 }',
      'checkpoint: u64, suspicious: FLAG }',
    ],
    'swaps a ballot and an operation in proposals and votes': [
      ["'2a': { ballot: BALLOT, operation: u64,", "'2a': { operation: u64, ballot: BALLOT,"],
      ["'2b': { ballot: BALLOT, operation: u64,", "'2b': { operation: u64, ballot: BALLOT,"],
      [
        'const ballot = BALLOT.read(input);\n  const operation = u64.read(input);',
        'const operation = u64.read(input);\n  const ballot = BALLOT.read(input);',
      ],
    ],
    'swaps the ballot and the operation of a vote that is promised': [
      'votes: sortVotes(msg.votes)',
      `votes: sortVotes(
          msg.votes.map(([operation, { ballot: { seqno, proposer }, batch }]) => [
            proposer,
            { ballot: { seqno: operation, proposer: seqno }, batch },
          ]),
        )`,
    ],
    'decodes only 1 as suspicious': ['undefined : value !== 0', 'undefined : value === 1'],
    'accepts messages with trailing bytes': [
      'msg === undefined || input.at !== bytes.length',
      'msg === undefined',
    ],
    'reads a length as a number, and a number as a length': [
      "return { ...msg, type: 'reply' };",
      "return { type: 'reply', seqno: msg.reply, reply: msg.seqno };",
    ],
    'keeps the last of two votes for one operation': [
      'if (!first.has(operation)) first.set',
      'first.set',
    ],
    'reads a request without its first byte': reads(
      'request',
      '{ ...msg, request: msg.request.subarray(1) }',
    ),
    'swaps the case numbers of state requests and startingPhase2': [
      [
        '  appStateRequest: { ballot: BALLOT, operation: u64 },\n  appStateSupply: STATE,\n',
        '  startingPhase2: { ballot: BALLOT, logTruncationPoint: u64 },\n  appStateSupply: STATE,\n',
      ],
      [
        '  startingPhase2: { ballot: BALLOT, logTruncationPoint: u64 },\n  voteRequest',
        '  appStateRequest: { ballot: BALLOT, operation: u64 },\n  voteRequest',
      ],
    ],
    'reads one vote more than the original does': [
      'MAX_COMPATIBLE_VOTES = 7',
      'MAX_COMPATIBLE_VOTES = 8',
    ],
    'reads messages that the original does not know': [
      'FIRST_EXTENSION_CASE = 10',
      'FIRST_EXTENSION_CASE = 11',
    ],
    'reads no more votes than the original does': [
      'compatible && msg.votes.length',
      'msg.votes.length',
    ],
    'accepts cached replies with an unknown tag': [
      '[REPLY, REPLY_LENGTH][u64.read(input) ?? -1]?.read(input)',
      '(u64.read(input) === 0 ? REPLY : REPLY_LENGTH).read(input)',
    ],
  }),
  ...bugsIn(BATCH, MISREAD, {
    'swaps a client’s name and number in batches': [
      'const client = CLIENT.read(input);\n    const seqno = u64.read(input);',
      'const seqno = u64.read(input);\n    const client = CLIENT.read(input);',
    ],
    'reads batches of 101': ['MAX_BATCH_SIZE = 100', 'MAX_BATCH_SIZE = 101'],
    'reads batches of less than 100': ['MAX_BATCH_SIZE = 100', 'MAX_BATCH_SIZE = 99'],
  }),
  ...bugsIn('impl/framework/marshal.ts', MISREAD, {
    'accepts unsafe integers': ['    if (high > MAX_SAFE_HIGH) return undefined;\n', ''],
  }),
  ...bugsIn(END_POINTS, MISREAD, {
    'cuts names of clients': [
      'const id = toHex(bytes, from, to);',
      'const id = toHex(bytes, from, from + 1);',
    ],
    'confuses names that share a cache slot': [
      'if (cached[index] !== bytes[from + index]) return false;',
      'if (cached[index] === undefined) return false;',
    ],
  }),
];

const SENDER = 'impl/framework/chunkedTransfer.ts';
const RECEIVER = 'impl/framework/chunkedTransfer.ts';

const LOST = killedBy('a message in pieces arrives as it was sent', {}, 'chunked messages');

/** B0: the transport loses or duplicates part of a chunked message. */
export const chunking: readonly ServiceMutant[] = [
  ...bugsIn(SENDER, LOST, {
    'does not resend unconfirmed chunks after a connection breaks': [
      '      channel.writeFrames(this.#unconfirmed);\n',
      '',
    ],
    'resumes after the last written chunk, not the last confirmed one': [
      'this.#unconfirmed.splice(0, newlyConfirmed)',
      'this.#unconfirmed.splice(0)',
    ],
    'drops the part of a chunk that overflows its frame': [
      'isCut ? next.subarray(freeBytes) : undefined',
      'undefined',
    ],
  }),
  ...bugsIn(RECEIVER, LOST, {
    'treats a duplicate chunk as the next one': [
      'if (index === chunks.length &&',
      'if (index <= chunks.length &&',
    ],
    'has the header at the end': [
      ['bytes.set(header)', 'bytes.set(header, length - header.length)'],
      ['let offset = header.length', 'let offset = 0'],
    ],
  }),
  {
    name: 'accepts a chunk although an earlier one is missing',
    ...LOST,
    patches: [
      patch(SENDER, '      channel.writeFrames(this.#unconfirmed);\n', ''),
      patch(RECEIVER, 'if (index === chunks.length &&', 'if (index >= chunks.length &&'),
    ],
  },
];

const CHUNKED_IS_STABLE = 'a message in pieces is that of the step in which it was sent';

/** Source code that encodes a value, then decrements the count whose last byte is at `offset`. */
const withCountDecremented = (args: string, offset: number): string =>
  `write(${args}).map((byte, at) => (at === ${offset} && byte > 0 ? byte - 1 : byte))`;

/** B0: the replica sends invalid messages. */
export const encoding: readonly ServiceMutant[] = [
  ...bugsIn(
    MESSAGES,
    killedBy(SENDS_VALID_MESSAGES, { compatible: false, settings: { cachedBytes: 8 } }),
    {
      'writes lengths where complete replies are required': [
        'type: supplyWireType(metadata),\n    ballot',
        "type: supplyWireType(metadata).replace('WithReplies', 'WithWholeReplies'), ballot",
      ],
    },
  ),
  ...bugsIn(MESSAGES, killedBy(SENDS_VALID_MESSAGES), {
    'declares one vote fewer than it writes': writesBytes(
      '1b',
      withCountDecremented('MESSAGE, msg', 39),
    ),
  }),
  ...bugsIn(BATCH, killedBy(SENDS_VALID_MESSAGES), {
    'declares one request fewer than it writes': [
      'return write(REQUESTS, requests);',
      `return ${withCountDecremented('REQUESTS, requests', 7)};`,
    ],
  }),
  ...bugsIn(END_POINTS, killedBy(SENDS_VALID_MESSAGES), {
    'counts the digits of a name as its bytes': [
      'u64.write(endPointSize(id), bytes, offset)',
      'u64.write(id.length, bytes, offset)',
    ],
  }),
  ...bugsIn('impl/rsl/stateTransfer.ts', killedBy(SENDS_VALID_MESSAGES, { compatible: true }), {
    'writes messages that the original does not know': [
      'const replyCache = compatible ? undefined : [',
      'const replyCache = [',
    ],
  }),
  ...bugsIn('impl/rsl/stateTransfer.ts', killedBy(CHUNKED_IS_STABLE), {
    'puts newer replies into a chunked state': [
      'operation, replyCache, configurations };',
      `operation, configurations,
        get replyCache() { return compatible ? undefined : [...r.executor.replyCache]; },
      };`,
    ],
    'labels a chunked state with a newer operation number': [
      'marshalSupplyHeader(this.#metadata, ',
      `marshalSupplyHeader(
      { ...this.#metadata, operation: this.#replica.executor.operationsComplete },
      `,
    ],
  }),
  ...bugsIn('impl/rsl/stateTransfer.ts', killedBy(SENDS_VALID_MESSAGES), {
    'omits chunk lengths from the size of a chunked state': [
      '    this.#appBytes += value.length;\n',
      '',
    ],
  }),
];

/** B1: the replica sends valid messages with the wrong contents. */
export const wrongContents: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, killedBy(SENDS), {
    'writes a ballot the wrong way round': swapsBallot('write'),
    'writes a heartbeat the wrong way round': [
      '    const { report } = msg;\n',
      `    const { report } = msg;\n    msg = ${SWAPPED_HEARTBEAT};\n`,
    ],
    'writes startingPhase2 as a state request': writes(
      'startingPhase2',
      "{ type: 'appStateRequest', ballot: msg.ballot, operation: msg.logTruncationPoint }",
    ),
  }),
  ...bugsIn(MESSAGES, killedBy([SENDS, STATE]), {
    'treats any batch as the one that it knows': [
      '  if (!remainderEquals(input, batch)) return undefined;\n',
      '',
    ],
  }),
  // Any message may be wrong then.
  ...bugsIn(
    'impl/framework/allocate.ts',
    {
      ...killedBy([PARSES_CORRECTLY, SENDS_VALID_MESSAGES, CHUNKED_IS_STABLE, SENDS, STATE]),
      caughtBy: undefined,
    },
    {
      'writes the next messages over the last ones': [
        'pool.slab = new ArrayBuffer(SLAB_BYTES.value);\n    pool.used = 0;',
        'pool.used = 0;',
      ],
    },
  ),
  ...bugsIn('impl/rsl/clientRequests.ts', killedBy(STATE, { settings: { application: 'kv' } }), {
    'allocates a copy of a request, but does not fill it': ['  copy.set(request);\n', ''],
  }),
];
