/**
 * # Symmetry reduction for replicas
 *
 * Replicas are not fully symmetric: a ballot names its proposer, ballots are ordered, and replica 0 leads first. Two
 * kinds of renaming are sound, each for certain instances. `symmetryCheck.ts` checks the conditions.
 *
 * **Acceptors.** If no log is truncated, no replica restarts and votes go to all, an acceptor is independent of the
 * other roles of its replica: a proposer reaches all acceptors over the network, including its own. So acceptors can be
 * permuted while the other roles stay. Every reference to an acceptor is renamed too: in collected promises and counted
 * votes, as the destination of a 1a or 2a, and as the source of a 1b or 2b.
 *
 * **Followers.** Replicas that lead in none of an instance's ballots, and have the same actions, can be permuted with
 * their entire state. If no replica leads, this applies to all.
 *
 * The invariants must be symmetric too. Those of RSL are: they quantify over acceptors or replicas, and refer to a
 * particular one only as the proposer of a ballot.
 */
import type { Acceptor } from '../../../../protocol/rsl/acceptor.ts';
import type { Ballot } from '../../../../protocol/rsl/ballot.ts';
import type { Constants } from '../../../../protocol/rsl/configuration.ts';
import type { Election } from '../../../../protocol/rsl/election.ts';
import type { Learner } from '../../../../protocol/rsl/learner.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Proposer } from '../../../../protocol/rsl/proposerState.ts';
import type { Reads } from '../../../../protocol/rsl/reads.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import {
  permutations,
  type RenamedField,
  type Symmetry,
} from '../../../explorer/hosts/symmetry.ts';

/** Maps each replica index to its new index. */
export type Renaming = readonly number[];

/** All permutations of the indexes from `first` on, starting with the identity. */
export function renamingsFrom(first: number, replicas: number): readonly Renaming[] {
  const indexes = [...Array(replicas).keys()];
  const fixed = indexes.slice(0, first);
  return permutations(indexes.slice(first)).map((order) => [...fixed, ...order]);
}

/** Permutes only the acceptors. */
export const acceptorSymmetry = (
  replicas: readonly EndPoint[],
  renamings: readonly Renaming[],
): Symmetry<Message> => ({
  size: renamings.length,
  field: (renaming, index, name, value) => {
    const to = renamings[renaming] as Renaming;
    const moved = name === 'acceptor' ? (to[index] as number) : index;
    return { place: moved, value: renameRoles(name, value, to, replicas) };
  },
  packet: (renaming, packet) => {
    const rename = renamer(replicas, renamings[renaming] as Renaming);
    const { src, dst, msg } = packet;
    switch (msg.type) {
      case '1a':
      case '2a':
      case 'voteRequest':
      case 'confirm':
        return { src, dst: rename(dst), msg };
      case '1b':
      case '2b':
      case 'confirmed':
        return { src: rename(src), dst, msg };
      default:
        return packet;
    }
  },
});

/** Permutes entire replicas. */
export const replicaSymmetry = (
  replicas: readonly EndPoint[],
  renamings: readonly Renaming[],
): Symmetry<Message> => ({
  size: renamings.length,
  field: (renaming, index, name, value) =>
    renameReplica(name, value, index, renamings[renaming] as Renaming, replicas),
  packet: (renaming, { src, dst, msg }) => {
    const rename = renamer(replicas, renamings[renaming] as Renaming);
    return { src: rename(src), dst: rename(dst), msg };
  },
});

const renamer =
  (replicas: readonly EndPoint[], to: Renaming) =>
  (name: EndPoint): EndPoint =>
    replicas[to[replicas.indexOf(name)] ?? -1] ?? name;

/** Renames the references to acceptors in the state of a proposer, a learner or a read round. */
function renameRoles(
  name: string,
  value: unknown,
  to: Renaming,
  replicas: readonly EndPoint[],
): unknown {
  if (name === 'proposer') {
    const proposer = value as Proposer;
    const rename = renamer(replicas, to);
    const received1bs = new Map(
      [...proposer.received1bs].map(([sender, msg]) => [rename(sender), msg]),
    );
    return { ...proposer, received1bs };
  }
  if (name === 'learner') {
    const { tallies, ...rest } = value as Learner;
    const renamed = [...tallies].map(([operation, { voters, batch }]) => {
      return [
        operation,
        { voters: new Set([...voters].map((voter) => to[voter])), batch },
      ] as const;
    });
    return { ...rest, tallies: new Map(renamed) };
  }
  if (name === 'reads') {
    const { round, ...rest } = value as Reads;
    if (round === undefined) return value;
    const confirmedBy = new Set([...round.confirmedBy].map((index) => to[index]));
    return { ...rest, round: { ...round, confirmedBy } };
  }
  return value;
}

/** Renames one field of a replica, and returns it with the replica's new index. */
function renameReplica(
  name: string,
  value: unknown,
  from: number,
  to: Renaming,
  replicas: readonly EndPoint[],
): RenamedField {
  const index = to[from] as number;
  const renamed = (): unknown => {
    switch (name) {
      case 'constants':
        return { ...(value as Constants), me: replicas[index], index };
      case 'acceptor': {
        const acceptor = value as Acceptor;
        const lastCheckpointed = acceptor.lastCheckpointed.slice();
        for (const [replica, checkpoint] of acceptor.lastCheckpointed.entries()) {
          lastCheckpointed[to[replica] as number] = checkpoint;
        }
        return { ...acceptor, lastCheckpointed };
      }
      case 'election': {
        const election = value as Election;
        const suspectors = new Set([...election.suspectors].map((suspector) => to[suspector]));
        return { ...election, suspectors };
      }
      case 'proposer': {
        const proposer = renameRoles(name, value, to, replicas) as Proposer;
        return { ...proposer, maxBallotSent1a: renameBallot(proposer.maxBallotSent1a, to) };
      }
      default:
        return renameRoles(name, value, to, replicas);
    }
  };
  return { place: index, value: renamed() };
}

/** Even a replica that has never led has its own index in its ballot. */
const renameBallot = ({ seqno, proposer }: Ballot, to: Renaming): Ballot => ({
  seqno,
  proposer: to[proposer] as number,
});
