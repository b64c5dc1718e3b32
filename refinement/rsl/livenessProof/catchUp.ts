/**
 * # Why every live replica executes and saves the operations that one of them has executed
 *
 * A replica that stayed behind would learn so from heartbeats, and keep requesting the missing state until it arrives.
 * The two lemmas are at the end. `proof.ts` explains how to read the lines.
 */
import type { Cause, Lines, Proof } from '../../framework/liveness/proof.ts';
import { implies } from '../../framework/proof/facts.ts';
import { executed, knownCheckpoint } from '../liveness.ts';
import {
  decidesAndExecutes,
  HEARTBEAT,
  isFixed,
  isView,
  noticesNoProgress,
  REPORTED_CHECKPOINTS,
  RETRY,
  type Rsl,
  saved,
} from './terms.ts';

const CHECKPOINT: Cause<Rsl> = { fair: 'takes checkpoints' };

const ifNeverSaved: Proof<Rsl> = {
  'some checkpoint of the replica is its last': {
    at: 'replica',
    settles: saved,
    upTo: (c) => c.target,
    as: 'lastSaved',
  },
  'the replica begins another checkpoint': {
    at: 'replica',
    eventually: (r) => r.pendingCheckpoint !== undefined,
    by: CHECKPOINT,
  },
  'that checkpoint stays pending': {
    at: 'replica',
    pick: 'pending',
    sort: 'number',
    among: (r) => [r.pendingCheckpoint?.operationsComplete ?? 0],
    suchThat: (r, c) => r.pendingCheckpoint?.operationsComplete === c.pending,
  },
  'the replica writes it again and again': {
    at: 'replica',
    to: 'replica',
    sends: (msg, c) => msg.type === 'checkpoint' && msg.operation === c.pending,
    by: CHECKPOINT,
  },
  'one write completes, which makes a later checkpoint': {
    at: 'replica',
    repeats: 'impossible',
    by: 'delivery',
  },
};

/** Refutes that the replica stops at `stuck`. It requests a state with `stuck + 1` or more executed operations. */
const ifStaysBehind: Proof<Rsl> = {
  'the replica stops executing at some operation': {
    at: 'replica',
    settles: executed,
    upTo: (c) => c.target,
    as: 'stuck',
  },
  'the source is another replica, and has executed that operation': {
    at: 'replica',
    hence: { constants: (c) => 0 <= c.stuck && c.stuck < c.target && c.replica !== c.source },
  },
  'the source reports its checkpoint in every heartbeat': {
    at: 'source',
    to: 'replica',
    sends: (msg, c) => msg.type === 'heartbeat' && msg.checkpoint >= c.target,
    by: HEARTBEAT,
  },
  'the replica learns that it is behind': {
    at: 'replica',
    eventually: (r, c) => knownCheckpoint(r, c.source) >= c.target,
    by: 'delivery',
    using: REPORTED_CHECKPOINTS,
  },
  'the replica notices that it makes no progress': noticesNoProgress('replica'),
  'every second retry requests a snapshot': {
    at: 'replica',
    repeats: ({ action }) => action === 'requestSnapshot',
    by: RETRY,
    // The number of retries that come first: a snapshot is requested when `tries` is odd.
    rank: (r) => (r.retry.tries % 2 === 1 ? 0 : 1),
  },
  'again and again, such a request goes to the source': {
    at: 'replica',
    to: 'source',
    sends: (msg, c) =>
      msg.type === 'appStateRequest' && isView(msg.ballot, c) && msg.operation === c.stuck + 1,
    by: { assumption: 'takes turns', peer: 'source' },
  },
  'a catch-up log lists executed operations in ascending order': {
    invariant: {
      state: (r) =>
        r.catchUp.log.every(
          (a, i) =>
            a.operation < executed(r)
            && r.catchUp.log.every((b, j) => implies(i < j, a.operation < b.operation)),
        ),
    },
  },
  'the source answers with a snapshot or with the missing operation': {
    at: 'source',
    to: 'replica',
    sends: (msg, c) =>
      (msg.type === 'appStateSupply'
        && msg.operation > c.stuck
        && msg.replyCache !== undefined
        && implies(!isFixed(c), msg.configurations !== undefined))
      || (msg.type === 'decisions' && msg.decisions[0]?.operation === c.stuck),
    by: 'delivery',
  },
  'a snapshot would be progress, so the replica receives the operation': {
    at: 'replica',
    eventually: (r, c) => r.catchUp.fetched[0]?.operation === c.stuck,
    by: 'delivery',
  },
  ...decidesAndExecutes('replica'),
};

export const saving: Proof<Rsl> = {
  'a live replica saves all operations that it has executed': {
    lemma: { replica: 'host', target: 'number' },
    premises: [{ at: 'replica', state: (r, c) => executed(r) >= c.target }],
    proof: {
      'the checkpoint of the replica reaches these operations': {
        at: 'replica',
        eventually: (r, c) => saved(r) >= c.target,
        otherwise: ifNeverSaved,
      },
    },
  },
};

/** The premises must ensure that the two replicas accept each other's messages. */
export const catchUp = (...premises: Lines<Rsl>['lemma']['premises']): Proof<Rsl> => ({
  'a live replica catches up with a fellow member, its source': {
    lemma: { replica: 'host', source: 'host', target: 'number' },
    premises: [{ at: 'source', state: (r, c) => executed(r) >= c.target }, ...premises],
    proof: {
      'the source saves its operations in a checkpoint': {
        apply: 'saves all',
        with: (c) => ({ replica: c.source, target: c.target }),
      },
      'the replica executes all operations of that checkpoint': {
        at: 'replica',
        eventually: (r, c) => executed(r) >= c.target,
        otherwise: ifStaysBehind,
      },
    },
  },
});
