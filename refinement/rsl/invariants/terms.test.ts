import { expect, test } from 'vitest';
import { simulate } from '../../../harness/dev/testing/checkers/simulate.ts';
import { SERVICES } from '../../../harness/dev/testing/rsl/services.ts';
import { replicasOf } from '../../../harness/services/rsl/configuration.ts';
import { rslProtocol } from '../../../harness/services/rsl/hosts.ts';
import type { CastVote, Message } from '../../../protocol/rsl/messages.ts';
import { counter } from '../../../spec/apps/counter.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { ghostOf } from '../ghost.ts';
import { below, same, sameVote } from '../values.ts';
import {
  everyInstance,
  type PaxosInstance,
  promisesAbove,
  reportsFor,
  votesBy,
  wasProposed,
} from './terms.ts';

type PacketOfType<Type> = Packet<Message & { readonly type: Type }>;

/** A vote, and the packet that carries it. */
interface VotePacket {
  readonly src: EndPoint;
  readonly packet: Packet<Message>;
  readonly msg: CastVote;
}

const countDistinct = <T>(items: readonly T[], isSame: (a: T, b: T) => boolean): number =>
  items.filter((one, index) => items.findIndex((other) => isSame(one, other)) === index).length;

/** The message types that have carried a vote in the test below. */
const voteTypesSeen = new Set<Message['type']>();

test.each(SERVICES)(
  'terms agree with a direct computation from the packets of $replicas replicas',
  (config) => {
    const packets: Packet<Message>[] = [];
    simulate(rslProtocol(config), 3, 600, {
      act: ({ step }) => packets.push(...step.sends),
      onExternalPacket: (packet) => packets.push(packet),
    });
    const replicas = replicasOf(config.replicas);
    const ghost = ghostOf(packets, {
      application: counter,
      replicas,
      parameters: config.parameters,
    });
    const sent = <Type extends Message['type']>(type: Type): readonly PacketOfType<Type>[] =>
      packets.filter(
        (one): one is PacketOfType<Type> => one.msg.type === type && replicas.includes(one.src),
      );
    const [promises, proposals] = [sent('1b'), sent('2a')];
    const { durable } = config.parameters;
    const votes = packets.flatMap((packet): readonly VotePacket[] => {
      const { src, msg } = packet;
      if (msg.type === '2b') return [{ src, packet, msg }];
      // A leader that collects the votes itself votes by proposing, unless its vote must be on disk first.
      if (msg.type === '2a')
        return msg.chosen === undefined || durable ? [] : [{ src, packet, msg }];
      if (msg.type !== 'accepted') return [];
      const proposal = proposals.find(
        (one) => one.msg.operation === msg.operation && same(one.msg.ballot, msg.ballot),
      );
      return proposal === undefined ? [] : [{ src, packet, msg: proposal.msg }];
    });
    expect(votes.length).toBeGreaterThan(5);
    for (const { packet } of votes) voteTypesSeen.add(packet.msg.type);
    for (const { packet, msg: vote } of votes) {
      const matchesVote = ({ msg }: Pick<VotePacket, 'msg'>) =>
        msg.operation === vote.operation && sameVote(msg, vote);
      let instance: PaxosInstance | undefined;
      everyInstance((one) => {
        instance = one;
        return undefined;
      }).ofPacket?.(packet, ghost, 0);
      expect(instance?.chosen.some((value) => sameVote(value, vote)) ?? false).toBe(
        2 * new Set(votes.filter(matchesVote).map(({ src }) => src)).size > replicas.length,
      );
      expect(wasProposed(ghost, vote.operation, vote)).toBe(proposals.some(matchesVote));
      for (const [me, src] of replicas.entries()) {
        const ownVotes = votes.filter(
          (one) => one.src === src && one.msg.operation === vote.operation,
        );
        expect(votesBy(ghost, me, vote.operation)).toHaveLength(
          countDistinct(ownVotes, (a, b) => sameVote(a.msg, b.msg)),
        );
        const ownPromises = promises.filter((one) => one.src === src).map(({ msg }) => msg);
        for (const { ballot } of [vote, ...ownPromises]) {
          const above = ownPromises.filter((one) => below(ballot, one.ballot));
          expect(promisesAbove(ghost, me, ballot)).toHaveLength(countDistinct(above, equal));
          const reports = ownPromises.filter(
            (one) => same(ballot, one.ballot) && one.logTruncationPoint <= vote.operation,
          );
          expect(
            reportsFor(ghost, ballot, vote.operation).filter(({ replica }) => replica === me),
          ).toHaveLength(countDistinct(reports, equal));
        }
      }
    }
  },
);

test('every message type that carries votes was covered', () => {
  expect(voteTypesSeen).toEqual(new Set(['2a', '2b', 'accepted']));
});
