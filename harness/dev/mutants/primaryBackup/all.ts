/**
 * # Mutants of primary-backup replication
 *
 * The B0 mutants show that the implementation and the checker share only the table of messages, not the bugs of their
 * codecs.
 */

import { MUTATIONS } from '../../../services/primaryBackup/mistakes.ts';
import { patch, protocolMutants, type SystemMutants } from '../mutant.ts';

const IMPL_CODEC = 'impl/framework/messageBytes.ts';
const CHECKER_READER = 'refinement/framework/messageReader.ts';
const HOST = 'impl/primaryBackup/host.ts';

const PARSES_WIRE_FORMAT = 'the implementation parses the bytes as the wire format defines';

export const mutants: SystemMutants['mutants'] = [
  {
    name: 'hosts write and read numbers little-endian',
    caughtBy: 'B0',
    clauses: [PARSES_WIRE_FORMAT],
    patches: [
      patch(IMPL_CODEC, 'scratch.setFloat64(0, value);', 'scratch.setFloat64(0, value, true);'),
      patch(IMPL_CODEC, '= scratch.getFloat64(0);', '= scratch.getFloat64(0, true);'),
    ],
  },
  {
    name: 'hosts number the messages in another order',
    caughtBy: 'B0',
    clauses: [PARSES_WIRE_FORMAT],
    patches: [
      patch(
        HOST,
        `  copied: { executed: 'number' },
  heartbeat: { number: 'number' },`,
        `  heartbeat: { number: 'number' },
  copied: { executed: 'number' },`,
      ),
    ],
  },
  {
    name: 'the checker drops the first character of a text',
    caughtBy: 'B0',
    clauses: [PARSES_WIRE_FORMAT],
    patches: [
      patch(
        CHECKER_READER,
        'return decodeURIComponent(escaped);',
        'return decodeURIComponent(escaped).slice(1);',
      ),
    ],
  },
  {
    name: 'the running primary answers before the backup has the request',
    caughtBy: 'B1',
    clauses: ['the host sends the packets that the protocol sends'],
    patches: [patch(HOST, '    if (this.isAlone) {\n', '    if (!this.isAlone) {\n')],
  },
  {
    name: 'the running backup forgets what it executed last',
    caughtBy: 'B1',
    clauses: ['the host reaches the state that the protocol reaches'],
    patches: [patch(HOST, '    this.last = last;\n', '')],
  },
  ...protocolMutants(MUTATIONS),
];
