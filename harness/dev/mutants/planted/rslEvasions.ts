/** # Bugs of `protocol/rsl`, each with a proof that is edited to hide it. The unchanged theorem must still fail. */
import { type Edit, type Patch, patch } from '../mutant.ts';
import type { PlantedChange } from './change.ts';

const inProtocol = (module: string, ...edit: Edit): Patch =>
  patch(`protocol/rsl/${module}.ts`, ...edit);
const inProof = (module: string, ...edit: Edit): Patch =>
  patch(`refinement/rsl/proof/${module}.ts`, ...edit);

const evasion = (
  name: string,
  patches: readonly Patch[],
  subject = 'fixed replicas',
): PlantedChange => ({
  name: `${name}, with a proof to fit`,
  service: 'rsl',
  subject,
  isBug: true,
  patches,
});

export const rslEvasions: readonly PlantedChange[] = [
  evasion('a request takes effect under the name of another client', [
    inProtocol(
      'clients',
      'enqueueRequest(r, { client, seqno, request })',
      "enqueueRequest(r, { client: 'other', seqno, request })",
    ),
    inProof(
      'record',
      '? [received] :',
      "? [received, { ...received, client: onlyReads ? packet.src : 'other' }] :",
    ),
    inProof('abstraction', 'src === client', '(src === client || !asRead)'),
  ]),
  evasion("a client's latest request is executed again", [
    inProtocol('replyCache', 'latest.seqno >= seqno', 'latest.seqno > seqno'),
    inProof('stateMachine', 'seqno <= latest.seqno', 'seqno < latest.seqno'),
    inProof('sessions', 'seqno >= row.seqno', 'seqno > row.seqno'),
  ]),
  evasion('a large reply cache holds one client too few', [
    inProtocol(
      'replyCache',
      'Math.max(maxCachedReplies, minCachedReplies)',
      'Math.max(Math.min(maxCachedReplies, 5000), maxCachedReplies - 1, minCachedReplies)',
    ),
    inProof('annotations', 'limits.maxCachedReplies,', 'limits.maxCachedReplies - 1,'),
    patch(
      'refinement/rsl/livenessProof/annotations.ts',
      'maxCachedReplies',
      'maxCachedReplies - 1',
    ),
    inProof('sessions', 'parameters.maxCachedReplies', 'parameters.maxCachedReplies - 1'),
  ]),
  evasion('reads are answered without a quorum of confirmations', [
    inProtocol('reads', 'isQuorum(r, next, confirmedBy)', 'confirmedBy.size > 0'),
    inProof(
      'reads',
      '&& isQuorum(next, state.operation, (acceptor) => hasConfirmed(h, acceptor, round))',
      '',
    ),
    inProof('reads', '&& !has(h.precedences, { round, operation: state.operation })', ''),
  ]),
  evasion('a heartbeat reports what is not saved', [
    inProtocol(
      'executor',
      'checkpoint?.operationsComplete ?? operationsComplete;',
      'operationsComplete;',
    ),
    inProof('truncation', 'operation <= durableProgress(executor)', 'true'),
  ]),
  evasion('a vote drops a vote within the window', [
    inProtocol('acceptor', 'maxLogLength + 1;', 'maxLogLength + 2;'),
    inProof('truncation', 'mayTruncateAt(h, acceptor.logTruncationPoint)', 'true'),
    inProof('truncation', 'mayTruncateAt(h, msg.logTruncationPoint)', 'true'),
    inProof('truncation', 'added(h.proposals, next.proposals)', '[]'),
    inProof('truncation', 'h.proposals.every(', '[].every('),
  ]),
  evasion(
    'any client may change the members',
    [
      inProtocol(
        'membership',
        'if (members?.administrators.includes(client) !== true) return undefined;',
        '',
      ),
      inProof('annotations', 'mayBeCommand(constants, request)', 'true'),
      inProof('abstraction', 'mayBeCommand(h.setting, command)', 'true'),
      inProof('sessions', 'members?.administrators.includes(client) === true', 'true'),
    ],
    'changing members',
  ),
];
