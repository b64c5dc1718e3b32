/**
 * # Hand-written mutants of the steps of hash table hosts
 *
 * These insert or replace code, or need blocks so small that a few keys fill several. All other mutants of steps are
 * generated: see `harness/dev/mutants/generatedMutants.ts`.
 */
import { PACKET_WRONGLY_IGNORED, RECOVERS, SENDS, STATE, unless } from '../../clauses.ts';
import { bugsIn, killedBy, patch, type ServiceMutant } from '../../mutant.ts';
import { BLOCKS, DEFAULT_MODE, MOVING, PEER, PROCESSING, RECEIVING, TABLE } from './sourcePaths.ts';

const MANY_KEYS = { settings: { keys: 40 } } as const;

/** Killed at B1. */
export const steps: readonly ServiceMutant[] = [
  ...bugsIn('impl/sht/batchedRequests.ts', killedBy(SENDS), {
    'batch: repeats the first part of a long answer in the second': ['      contents = [];\n', ''],
    'batch: numbers a part of a long answer after it has queued the next reply': [
      ['    peer.enqueue(dst, content);\n', ''],
      ['    if (bytes > MAX', '    peer.enqueue(dst, content);\n    if (bytes > MAX'],
    ],
  }),
  ...bugsIn(PROCESSING, killedBy([STATE, SENDS], DEFAULT_MODE), {
    'batch: answers a set with its value': [
      '  return DONE;\n',
      "  return { type: 'reply', key, value };\n",
    ],
  }),
  ...bugsIn(
    MOVING,
    killedBy([
      unless('the request must be refused'),
      unless('the order is valid'),
      unless('no other action processes it'),
      SENDS,
    ]),
    {
      'does not resolve an alias in a shard command': [
        'const recipient = constants.resolveAlias(command.recipient);',
        'const { recipient } = command;',
      ],
    },
  ),
  ...bugsIn(PROCESSING, killedBy(STATE, DEFAULT_MODE, 'arbitrary states'), {
    'declines a shard command but queues it': [
      'return isDeclined(h, pending, content) ?',
      'if (isDeclined(h, pending, content)) acceptCommand(h, io, content);\n      return isDeclined(h, pending, content) ?',
    ],
  }),
  ...bugsIn(PROCESSING, killedBy(unless('no other action processes it'), { hosts: 2 }), {
    'discards values that are longer than it accepts from clients': [
      'h.constants.hosts.has(src) ? adopt(h, content)',
      'h.constants.hosts.has(src) && [...content.entries].every(([, value]) => value.length <= h.constants.parameters.maxValueBytes) ? adopt(h, content)',
    ],
  }),
  ...bugsIn(PROCESSING, killedBy(SENDS, { ...DEFAULT_MODE, settings: { keys: 12 } }), {
    'ignores the requested number of sample keys': [
      'Math.min(sampleCount, MAX_SAMPLES, size)',
      'Math.min(MAX_SAMPLES, size)',
    ],
  }),
  ...bugsIn(TABLE, killedBy(STATE), {
    'table: counts a key again that it sets again': [
      '      this.#replace(value);\n',
      '      this.#replace(value);\n      this.#size++;\n',
    ],
  }),
  {
    name: 'table: clears the last block of a range and not the first',
    clauses: [STATE],
    options: MANY_KEYS,
    patches: [
      patch(TABLE, '      this.#trim(first, from, this.#blockAt(first).values.length);\n', ''),
    ],
  },
  {
    name: 'table: joins blocks and forgets the second one',
    // Recovery joins blocks too.
    caughtBy: undefined,
    clauses: [STATE, SENDS, RECOVERS],
    options: MANY_KEYS,
    patches: [patch(TABLE, '      writable.values.push(valueAt(right, index));\n', ';\n')],
  },
  {
    name: 'table: indexes packed entries off by one',
    clauses: [STATE, SENDS],
    options: MANY_KEYS,
    patches: [
      patch(BLOCKS, 'block.packed = { entries, from,', 'block.packed = { entries, from: from + 1,'),
    ],
  },
  ...bugsIn(PEER, killedBy(SENDS, { settings: { resent: 1, clients: 4 } }), {
    'ignores the limit on resent messages': [
      'const count = Math.min(limit, this.unacked.length);',
      'const count = this.unacked.length;',
    ],
  }),
  ...bugsIn(RECEIVING, killedBy(STATE, DEFAULT_MODE), {
    'skips a message when it reports its sequence numbers': [
      '      const { accepted, acked } = h.peers.get(src) ?? h.stranger(src);\n',
      `      const { accepted, acked } = h.peers.get(src) ?? h.stranger(src);
      const peer = h.peers.get(src);
      if (peer !== undefined) peer.accepted++;\n`,
    ],
  }),
  ...bugsIn(RECEIVING, killedBy([PACKET_WRONGLY_IGNORED, unless('it acknowledges nothing new')]), {
    'makes no use of acknowledgements': [
      'return handleAck(h, src, msg.seqno);',
      "return 'ignore';",
    ],
  }),
];
