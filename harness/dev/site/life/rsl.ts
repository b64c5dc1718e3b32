/** # The life of a write in RSL, and a change of leader after it */
import { wireOf } from '../../../../refinement/rsl/wire.ts';
import { type KeyValueState, keyValue } from '../../../../spec/apps/keyValue.ts';
import { encodeRequest } from '../../../../spec/apps/keyValueMessages.ts';
import type { State } from '../../../../spec/replication/service.ts';
import { DEFAULT } from '../../../../spec/rsl/parameters.ts';
import { rslHosts } from '../../../services/rsl/hosts.ts';
import { runScript, type ScriptStep } from './script.ts';
import type { Walkthrough } from './walkthrough.ts';

const replicas = () => ({
  ...rslHosts({
    replicas: 3,
    clients: 1,
    application: 'kv',
    parameters: { ...DEFAULT, durable: true },
  }),
  showSpec: ({ app }: State) => `x = ${(app as KeyValueState).get('x') ?? 'nothing'}`,
});

/** Heartbeats and timers. */
const BACKGROUND = [
  'idle',
  'sendHeartbeat',
  'expediteHeartbeat',
  'startEpoch',
  'resetEpoch',
  'noteProgress',
];

const SET_X = wireOf(keyValue, false).write({
  type: 'request',
  seqno: 1,
  request: encodeRequest({ type: 'set', key: 'x', value: '1' }),
});

const PHASE_1: readonly ScriptStep[] = [
  { host: 'a0', action: 'startPhase1' },
  { host: 'a0', action: 'promise', receives: '1a(ballot 1.0)' },
  { host: 'c0', action: 'promise', receives: '1a(ballot 1.0)' },
  { host: 'a0', action: 'collectPromise', receives: '1b(ballot 1.0, votes {} from operation 0)' },
  { host: 'a0', action: 'collectPromise', receives: '1b(ballot 1.0, votes {} from operation 0)' },
  { host: 'a0', action: 'startPhase2' },
];

const PROPOSAL: readonly ScriptStep[] = [
  { src: '01', dst: 'a0', msg: SET_X },
  { host: 'a0', action: 'receiveRequest', receives: 'request(#1)' },
  { host: 'a0', action: 'proposeBatch' },
];

const VOTES: readonly ScriptStep[] = [
  { host: 'a0', action: 'vote', receives: '2a(ballot 1.0, operation 0: [01#1], chosen before 0)' },
  {
    host: 'c0',
    action: 'vote',
    receives: '2a(ballot 1.0, operation 0: [01#1], chosen before 0)',
    spec: 'x = 1',
  },
];

const REPLY: readonly ScriptStep[] = [
  { host: 'a0', action: 'learnAccepted', receives: 'accepted(ballot 1.0, operation 0)' },
  { host: 'a0', action: 'learnAccepted', receives: 'accepted(ballot 1.0, operation 0)' },
  { host: 'a0', action: 'decide' },
  { host: 'a0', action: 'execute', replies: 'reply(#1)' },
];

export const WRITE: Walkthrough = {
  run: (steps) => runScript(replicas(), { steps, background: BACKGROUND }),
  parts: [
    `# The life of a request: a write in RSL

\`client1\` sets \`x\` to 1 in a key-value store with the replicas \`A\`, \`B\` and \`C\`. Replicas execute the same
*operations*, numbered from 0, in the same order. Multi-Paxos decides which requests each operation has: a leader
proposes them, a majority votes, and the leader executes them and replies. Here no packet reaches \`B\` in time, and the
other two do not wait for it.

A script plays the clients and the network. The hosts are the real ones, with default parameters and simulated disks, checked at
[every boundary](../levels.md). Gaps in the step numbers are heartbeats and timers. Each row shows three levels:

- **action**: the action of \`protocol/\` that the host takes.
- **code**: the function of \`impl/\` that took the step.
- **specification**: what [one machine that never fails](../../../spec/replication/service.ts) does meanwhile. It takes its
  step \`next\`, or it *stutters*: its state stays the same.

## Once for each leader: phase 1

A *ballot* is an attempt to lead. \`1.0\` is round 1 of replica 0, which is \`A\`. It sends \`1a\` to all replicas, including
itself. A replica replies with \`1b\`, the *promise* to vote in no lower ballot. A promise also reports the replica's votes:
here it has none.`,
    PHASE_1,
    `Two of three have promised, so \`A\` leads. The promises cover all future operations. That is the "Multi" in
Multi-Paxos: a write needs only the steps below, which are phase 2. The message \`startingPhase2\` plays no part here.

## The leader proposes

The leader queues the request, and proposes its queue as one *batch* in a \`2a\`. In it, \`client1#1\` is
that client's request 1. The end, \`chosen before 0\`, is [for followers](#followers-execute-later).`,
    PROPOSAL,
    `## A majority votes

A replica votes for a proposal unless it has promised a higher ballot. \`vote\` sends at once, because the flush
has already happened: a replica [receives a proposal only when it is on disk](../../../impl/framework/durable.ts).
[A way into the implementation](../reading.md#a-way-into-the-implementation) leads to the code that flushes.`,
    VOTES,
    `**The write takes effect with the second vote.** A majority has voted for the batch in one ballot, so it is *chosen*:
operation 0 can never have another. No replica knows that yet. Only
[the campaigns' abstraction function](../../../refinement/rsl/service.ts), which sees all packets, does.

## The leader executes and replies

The leader counts the votes. With a majority it decides the operation, runs the application on the batch, and replies.`,
    REPLY,
    `The write took effect between the request and the reply, as linearizability requires.

In the textbook, a vote is a \`2b\` to all replicas, and each counts the votes with
[\`learn\`](../../../protocol/rsl/learner.ts). The protocol allows that, too. By default servers save those messages: a vote is
a short \`accepted\` to the leader alone.

## Followers execute later

So followers learn from the leader what is chosen. Its next \`2a\` would carry \`chosen before 1\`. Here no further request
comes, and the leader sends a separate message when a heartbeat is due. A follower then executes the batch, but leaves the
reply to the leader.`,
    [
      { host: 'a0', action: 'announceChosen' },
      { host: 'c0', action: 'onChosen', receives: 'chosen(ballot 1.0, before operation 1)' },
      { host: 'c0', action: 'decide' },
      { host: 'c0', action: 'execute' },
    ],
  ],
  conclusion: `## Next

What if the leader crashes right after its reply, when no other replica knows that the write is chosen?
[A change of leader](new-leader.md) continues from there.`,
};

export const NEW_LEADER: Walkthrough = {
  run: (steps) =>
    runScript(replicas(), {
      setup: { steps: [...PHASE_1, ...PROPOSAL, ...VOTES, ...REPLY], crashes: 'a0' },
      steps,
      background: BACKGROUND,
    }),
  parts: [
    `# The life of a request: a change of leader

This run repeats [the write](rsl.md) up to the reply. Then the leader \`A\` crashes, and its packets in flight are lost.
The client knows that \`x\` is 1, but neither of the other replicas does. \`C\` has only its vote for operation 0. \`B\` has
never seen the write, and is the next leader.

## The replicas replace the leader

Their connections show that the leader's process has exited, so they suspect it without waiting for a timeout. Heartbeats
carry the suspicion. When a majority shares it, a replica moves to the next *view*, the ballot whose leader it follows.`,
    [
      { host: 'c0', action: 'suspectEarly' },
      { host: 'c0', action: 'sendHeartbeat' },
      { host: 'b0', action: 'suspectEarly' },
      {
        host: 'b0',
        action: 'onHeartbeat',
        receives: 'heartbeat(view 1.0 suspicious checkpoint 0)',
      },
      { host: 'b0', action: 'changeView' },
    ],
    `The election matters only for progress. The steps below would be just as safe if \`A\` were still running.

## Phase 1 finds the vote

\`B\` may propose nothing until a majority has promised its ballot, \`1.1\`. Its own promise reports no vote. That of \`C\`
reports its vote for the write.`,
    [
      { host: 'b0', action: 'startPhase1' },
      { host: 'b0', action: 'promise', receives: '1a(ballot 1.1)' },
      { host: 'c0', action: 'promise', receives: '1a(ballot 1.1)' },
      {
        host: 'b0',
        action: 'collectPromise',
        receives: '1b(ballot 1.1, votes {} from operation 0)',
      },
      {
        host: 'b0',
        action: 'collectPromise',
        receives: '1b(ballot 1.1, votes {operation 0: [01#1] in ballot 1.0} from operation 0)',
      },
      { host: 'b0', action: 'startPhase2' },
    ],
    `## The new leader must propose the same batch

From one vote, \`B\` cannot know whether the batch is chosen. It may be, so \`B\` proposes it again, with \`proposeVoted\`
instead of \`proposeBatch\`. New requests can only get later operations. The rest is phase 2 as before.`,
    [
      { host: 'b0', action: 'proposeVoted' },
      {
        host: 'b0',
        action: 'vote',
        receives: '2a(ballot 1.1, operation 0: [01#1], chosen before 0)',
      },
      { host: 'c0', action: 'followPromise' },
      {
        host: 'c0',
        action: 'vote',
        receives: '2a(ballot 1.1, operation 0: [01#1], chosen before 0)',
      },
      { host: 'b0', action: 'learnAccepted', receives: 'accepted(ballot 1.1, operation 0)' },
      { host: 'b0', action: 'learnAccepted', receives: 'accepted(ballot 1.1, operation 0)' },
      { host: 'b0', action: 'decide' },
      { host: 'b0', action: 'execute', replies: 'reply(#1)' },
    ],
    `With \`followPromise\`, \`C\` only enters the view of the ballot that it has promised.

**The specification stutters in every step.** The write took effect once, in ballot 1.0. Now \`B\` has executed it, too, and
the client gets a duplicate of its reply.

## Why no new leader can lose the write

1. The client gets a reply only after a majority has voted: here \`A\` and \`C\`.
2. A new leader needs the promises of a majority: here \`B\` and \`C\`.
3. Any two majorities share a replica: here \`C\`. It voted before it promised, because
   [the promise forbids that vote afterwards](../why/promise.md). So its promise reports a vote.
4. The leader must propose the batch of the reported vote with the highest ballot. All leaders since the write have
   followed this rule, so [that is the chosen batch](../why/highest-vote.md).

Replicas [drop old votes](../../../refinement/rsl/proof/truncation.ts) only when a majority has a checkpoint with their effect.`,
  ],
  conclusion: `## What is proved

This page shows one behaviour. \`ironfleet prove rsl\` covers all behaviours of \`protocol/rsl\`, for any number of replicas:
each step stutters or is the specification's \`next\`, and the specification's log has every reply to a write. That log only
grows, so an acknowledged write is never lost. [The theorem](../reference/theorems.md#prove-rsl) lists every claim and the
trusted files.

The proof has [an abstraction function of its own](../../../refinement/rsl/proof/abstraction.ts), in which a write takes
effect at its first execution instead of at the deciding vote. Both lie between the request and the reply.

That \`impl/\` takes only the protocol's steps is [tested, not proved](../trust.md).

[Multi-Paxos in an hour](../reading.md#multi-paxos-in-an-hour) continues with a small model and its proof.`,
};
