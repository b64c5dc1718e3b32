/** # Mutants of the replica implementation: I/O order, scheduling and membership */

import type { CampaignOptions } from '../../../../campaign/generation/settings.ts';
import { PROGRESS, QUIESCENT } from '../../../../services/rsl/mistakes/builders.ts';
import { IDLE } from '../../../../simulator/idle.ts';
import { PARSES_CORRECTLY, REQUESTS_COMPLETE, SENDS, STATE } from '../../clauses.ts';
import { bugsIn, killedBy, patch, type ServiceMutant } from '../../mutant.ts';
import {
  ACCEPTOR,
  CONFIGURATION,
  FAILOVER,
  HEARTBEAT,
  IN_FLIGHT,
  LEARNER,
  MEMBERSHIP,
  PROPOSER,
  RECEIVING,
  REPLICA,
} from './sourcePaths.ts';

const ORDER = 'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*';

const OBSERVED_ORDER = `${ORDER}: this one did`;

/** B2: a step performs its I/O in the wrong order. */
export const order: readonly ServiceMutant[] = [
  ...bugsIn(RECEIVING, killedBy(ORDER), {
    'sends before it receives': [
      '  const packet = io.receive();\n',
      '  io.send(r.constants.me, Uint8Array.of());\n  const packet = io.receive();\n',
    ],
  }),
  ...bugsIn(REPLICA, killedBy(`${OBSERVED_ORDER} C C S S S`, { hosts: 3 }), {
    'reads the clock a second time for a batch': [
      'return proposeBatch(this, io, now);',
      'return proposeBatch(this, io);',
    ],
    'reads the clock a second time for a heartbeat': [
      ': sendHeartbeat(this, io, now);',
      ': sendHeartbeat(this, io);',
    ],
  }),
  ...bugsIn(REPLICA, killedBy(ORDER), {
    'reads the clock before it receives': [
      "if (wake === 'packet') return receive(this, io);",
      "if (wake === 'packet' && io.readClock() >= 0) return receive(this, io);",
    ],
  }),
  ...bugsIn(PROPOSER, killedBy(`${OBSERVED_ORDER} S S S C`, { hosts: 3 }), {
    'reads the clock after it has sent its 1a messages': [
      "  return 'startPhase1';\n",
      "  io.readClock();\n  return 'startPhase1';\n",
    ],
  }),
  ...bugsIn(HEARTBEAT, killedBy(`${OBSERVED_ORDER} C S S S C`, { hosts: 3 }), {
    'reads the clock after its heartbeat': [
      "  return 'sendHeartbeat';\n",
      "  r.nextHeartbeat = io.readClock() + parameters.heartbeatPeriod;\n  return 'sendHeartbeat';\n",
    ],
  }),
];

/** B1: the I/O order is legal, but the step does not match its action. */
export const clocks: readonly ServiceMutant[] = [
  ...bugsIn(RECEIVING, killedBy('only an idle step finds no packet'), {
    'receives again in the same step': [
      "    case '2b':\n",
      "    case '2b':\n      io.receive();\n",
    ],
  }),
  ...bugsIn(ACCEPTOR, killedBy('the action does not read the clock'), {
    'reads the clock where it votes': [
      "  if (!voteFor(r, msg)) return 'ignore';\n",
      "  if (!voteFor(r, msg)) return 'ignore';\n  io.readClock();\n",
    ],
  }),
  ...bugsIn(FAILOVER, killedBy('the action reads the clock'), {
    'does not read the clock where it changes its view': [
      'view, io.readClock());\n  return isSame(',
      'view, r.election.epochEnd);\n  return isSame(',
    ],
  }),
  ...bugsIn(REPLICA, killedBy('a host that is woken by a packet receives it'), {
    'does not receive packets before its first heartbeat': [
      "if (wake === 'packet') return receive(this, io);",
      "if (wake === 'packet' && this.nextHeartbeat > 0) return receive(this, io);",
    ],
  }),
  ...bugsIn(LEARNER, killedBy('the protocol has this action'), {
    'reports a wrong action name for a counted vote': ["? 'learn'", "? 'learnt'"],
  }),
];

const DEFAULT = { compatible: false } as const;

const PROPOSES = 'a leader proposes if it has executed all its proposals';

/**
 * Every step of these mutants refines the protocol, which does not specify when an action is taken. Only the liveness
 * check kills them.
 */
export const liveness: readonly ServiceMutant[] = [
  ...bugsIn(REPLICA, killedBy(PROGRESS), {
    'sleeps while there is something to do': [
      'return Number.NEGATIVE_INFINITY;',
      'return Number.POSITIVE_INFINITY;',
    ],
  }),
  {
    name: 'counts bytes of votes that it has forgotten all at once',
    clauses: [...PROGRESS, QUIESCENT, PROPOSES],
    patches: [patch(ACCEPTOR, '      this.voteBytes = 0;\n', '')],
  },
  {
    name: 'counts bytes of the proposals of a view that is over',
    clauses: [...PROGRESS, QUIESCENT, PROPOSES, REQUESTS_COMPLETE],
    options: DEFAULT,
    patches: [
      patch(
        PROPOSER,
        '    this.proposed.clear();\n    this.requestsInFlight = 0;\n    this.proposedBytes = 0;\n',
        '    this.proposed.clear();\n    this.requestsInFlight = 0;\n',
      ),
    ],
  },
  ...bugsIn(IN_FLIGHT, killedBy([...PROGRESS, IDLE, REQUESTS_COMPLETE, PROPOSES]), {
    'never releases a client whose requests were in flight': [
      [
        'this.#operations.get(client) ?? -1;\n      if (this.#blockingOperation >= complete) return true;',
        'this.#operations.has(client) ? Infinity : -1;\n      if (this.#blockingOperation >= complete) return true;',
      ],
      ['<= operation) this.#operations.delete(client);', '<= operation) continue;'],
    ],
  }),
];

const CHANGING_MEMBERS: CampaignOptions = {
  compatible: false,
  settings: { members: true, durable: false },
};
/** Membership changes, frequent leader changes and a small window. */
const UNSTABLE_MEMBERSHIP: CampaignOptions = {
  compatible: false,
  settings: { members: true, durable: false, viewTimeout: 5, heartbeat: 20, window: 2 },
};

/** B1: membership is handled differently from the protocol. */
export const membership: readonly ServiceMutant[] = [
  ...bugsIn(CONFIGURATION, killedBy([STATE, SENDS], CHANGING_MEMBERS), {
    'running members: a command is decoded with learners and voters swapped': [
      'COMMAND_HEADER = tuple({ after: u64, voters: REPLICA_INDICES, learners: REPLICA_INDICES })',
      'COMMAND_HEADER = tuple({ after: u64, learners: REPLICA_INDICES, voters: REPLICA_INDICES })',
    ],
  }),
  ...bugsIn(MEMBERSHIP, killedBy(STATE, UNSTABLE_MEMBERSHIP), {
    'running members: the next view may be that of a learner': [
      'const later = inForce.voters',
      'const later = [...inForce.voters, ...inForce.learners]',
    ],
  }),
];

/** B0: a configuration is decoded wrongly. */
export const membershipDecoding: readonly ServiceMutant[] = [
  ...bugsIn(CONFIGURATION, killedBy(PARSES_CORRECTLY, CHANGING_MEMBERS), {
    'running members: the number and start of a configuration are swapped': [
      '  number: u64,\n  from: u64,\n',
      '  from: u64,\n  number: u64,\n',
    ],
  }),
];
