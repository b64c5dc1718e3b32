/** # Mutants of what running replicas read and write. */

import { MEANS, READS, SENDS, STATE } from '../../../../testing/mutants/clauses.ts';
import {
  bugsIn,
  by,
  type Edit,
  patch,
  type ServiceMutant,
} from '../../../../testing/mutants/mutant.ts';
import { BATCH, END_POINTS, MESSAGES } from './terms.ts';

const BALLOT = 'tuple({ seqno: u64, proposer: u64 });\nexport type Ballot';
const SWAPPED_BALLOT = 'tuple({ proposer: u64, seqno: u64 });\nexport type Ballot';

/** One direction of a ballot's codec is that of a ballot with its fields swapped. */
const swapsBallot = (direction: 'read' | 'write'): Edit => [
  BALLOT,
  `{
  ...tuple({ seqno: u64, proposer: u64 }),
  ${direction}: tuple({ proposer: u64, seqno: u64 }).${direction},
};
export type Ballot`,
];

const READING = "  switch (msg.type) {\n    case '1b':";
/** A message of this type is taken for another, which an expression makes of it. */
const reads = (type: string, other: string): Edit => [
  READING,
  `  switch (msg.type) {\n    case '${type}':\n      return ${other};\n    case '1b':`,
];

const WRITING = "  if (msg.type !== 'appStateSupply') return write(MESSAGE, msg);";
/** Other bytes are written for a message of this type. */
const writesBytes = (type: string, bytes: string): Edit => [
  WRITING,
  `  if (msg.type === '${type}') return ${bytes};\n${WRITING}`,
];
/** Another message is written for one of this type. */
const writes = (type: string, other: string): Edit => writesBytes(type, `write(MESSAGE, ${other})`);

const SWAPPED_HEARTBEAT =
  '{ ...msg, suspicious: msg.checkpoint !== 0, checkpoint: msg.suspicious ? 1 : 0 }';

const MISREAD = by(READS, {}, 'messages alone');

/** B0: bytes mean something else to a replica than they do. */
export const reading: readonly ServiceMutant[] = [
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
      'votes: inOrder(msg.votes)',
      `votes: inOrder(
          msg.votes.map(([operation, { ballot: { seqno, proposer }, batch }]) => [
            proposer,
            { ballot: { seqno: operation, proposer: seqno }, batch },
          ]),
        )`,
    ],
    'takes only a 1 for suspicious': ['undefined : value !== 0', 'undefined : value === 1'],
    'reads messages with something after them': [
      'msg === undefined || input.at !== bytes.length',
      'msg === undefined',
    ],
    'reads a length as a number, and a number as a length': [
      "return { ...msg, type: 'reply' };",
      "return { type: 'reply', seqno: msg.reply, reply: msg.seqno };",
    ],
    'of two votes for one operation takes the last': [
      'if (!first.has(operation)) first.set',
      'first.set',
    ],
    'reads a request without its first byte': reads(
      'request',
      '{ ...msg, request: msg.request.subarray(1) }',
    ),
    'has state requests and startingPhase2 swapped, for itself and all others like it': [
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
    'reads messages that the original does not know': ['ADDITIONS = 10', 'ADDITIONS = 11'],
    'reads no more votes than the original does': [
      'compatible && msg.votes.length',
      'msg.votes.length',
    ],
    'reads replies that are neither whole nor a length': [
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
    'reads numbers that are no exact ones': [
      '    if (high > MAX_SAFE_HIGH) return undefined;\n',
      '',
    ],
  }),
  ...bugsIn(END_POINTS, MISREAD, {
    'cuts names of clients': [
      'const id = toHex(bytes, from, to);',
      'const id = toHex(bytes, from, from + 1);',
    ],
    'takes names for one another that lie in the same place': [
      'if (known[index] !== bytes[from + index]) return false;',
      'if (known[index] === undefined) return false;',
    ],
  }),
];

const SENDER = 'impl/framework/pieces.ts';
const RECEIVER = 'impl/framework/pieces.ts';

const LOST = by('a message in pieces arrives as it was sent', {}, 'messages in pieces');

/** B0: the transport loses a part of a message in pieces, or adds one. */
export const pieces: readonly ServiceMutant[] = [
  ...bugsIn(SENDER, LOST, {
    'does not send again what was on its way when a connection broke': [
      '      channel.writeFrames(this.#unconfirmed);\n',
      '',
    ],
    'goes on after what it has written, not after what was confirmed': [
      'this.#unconfirmed.splice(0, news)',
      'this.#unconfirmed.splice(0)',
    ],
    'loses what does not fit into the frame in which a piece begins': [
      'next.length > room ? next.subarray(room) : undefined',
      'undefined',
    ],
  }),
  ...bugsIn(RECEIVER, LOST, {
    'takes a piece that comes again for the next one': [
      'if (place === pieces.length &&',
      'if (place <= pieces.length &&',
    ],
    'has the header at the end': [
      ['bytes.set(header)', 'bytes.set(header, length - header.length)'],
      ['let at = header.length', 'let at = 0'],
    ],
  }),
  {
    name: 'takes a piece for the next one though one before it is missing',
    ...LOST,
    patches: [
      patch(SENDER, '      channel.writeFrames(this.#unconfirmed);\n', ''),
      patch(RECEIVER, 'if (place === pieces.length &&', 'if (place >= pieces.length &&'),
    ],
  },
];

const IN_PIECES = 'a message in pieces is that of the step in which it was sent';

/** Writes something with a count, of which this is the last byte, and says one less. */
const oneLess = (written: string, place: number): string =>
  `write(${written}).map((byte, at) => (at === ${place} && byte > 0 ? byte - 1 : byte))`;

/** B0: a replica writes what nobody can read. */
export const writing: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, by(MEANS, { compatible: false, settings: { cachedBytes: 8 } }), {
    'writes lengths where whole replies must be': [
      'type: formOf(told), ballot',
      "type: formOf(told).replace('WithReplies', 'WithWholeReplies'), ballot",
    ],
  }),
  ...bugsIn(MESSAGES, by(MEANS), {
    'says one vote fewer than it writes': writesBytes('1b', oneLess('MESSAGE, msg', 39)),
  }),
  ...bugsIn(BATCH, by(MEANS), {
    'says one request fewer than it writes': [
      'return write(REQUESTS, requests);',
      `return ${oneLess('REQUESTS, requests', 7)};`,
    ],
  }),
  ...bugsIn(END_POINTS, by(MEANS), {
    'counts the digits of a name as its bytes': [
      'u64.write(endPointSize(id), bytes, at)',
      'u64.write(id.length, bytes, at)',
    ],
  }),
  ...bugsIn('impl/rsl/stateTransfer.ts', by(MEANS, { compatible: true }), {
    'writes messages that the original does not know': [
      'const replyCache = compatible ? undefined : [',
      'const replyCache = [',
    ],
  }),
  ...bugsIn('impl/rsl/stateTransfer.ts', by(IN_PIECES), {
    'has the replies of now in a state in pieces that was sent before': [
      'operation, replyCache, configurations };',
      `operation, configurations,
        get replyCache() { return compatible ? undefined : [...r.executor.replyCache]; },
      };`,
    ],
    'says of a state in pieces how far it has come since': [
      'marshalSupplyHeader(this.#told, ',
      `marshalSupplyHeader(
      { ...this.#told, operation: this.#replica.executor.operationsComplete },
      `,
    ],
  }),
  ...bugsIn('impl/rsl/stateTransfer.ts', by(MEANS), {
    'writes a state in pieces without the length of its first piece': [
      '    this.#appBytes += value.length;\n',
      '',
    ],
  }),
];

/** B1: what a replica writes means something, but not what it is to say. */
export const saying: readonly ServiceMutant[] = [
  ...bugsIn(MESSAGES, by(SENDS), {
    'writes a ballot the wrong way round': swapsBallot('write'),
    'writes a heartbeat the wrong way round': writes('heartbeat', SWAPPED_HEARTBEAT),
    'writes startingPhase2 as a state request': writes(
      'startingPhase2',
      "{ type: 'appStateRequest', ballot: msg.ballot, operation: msg.logTruncationPoint }",
    ),
  }),
  ...bugsIn(MESSAGES, by([SENDS, STATE]), {
    'takes any batch for the one that it knows': [
      '  if (!isRest(input, batch)) return undefined;\n',
      '',
    ],
  }),
  // Any message may be wrong then.
  ...bugsIn(
    'impl/framework/allocate.ts',
    { ...by([READS, MEANS, IN_PIECES, SENDS, STATE]), refusedBy: undefined },
    {
      'writes the next messages over the last ones': [
        'slab = new ArrayBuffer(SLAB);\n    used = 0;',
        'used = 0;',
      ],
    },
  ),
  ...bugsIn('impl/rsl/clients.ts', by(STATE, { settings: { application: 'kv' } }), {
    'keeps room for a request, and not the request': ['  copy.set(request);\n', ''],
  }),
];
