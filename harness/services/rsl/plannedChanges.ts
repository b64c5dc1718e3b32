/** # The changes of members that the availability check makes. As with `rsl-admin`, each keeps a live majority. */
import { quorumOf } from '../../../protocol/rsl/configuration.ts';
import type { MembershipCommand } from '../../../protocol/rsl/membership.ts';
import type { MemberConfiguration } from '../../../protocol/rsl/messages.ts';
import type { Random } from '../../simulator/random.ts';
import { liveVoters, type Replicas } from './topologies.ts';

type Members = Pick<MemberConfiguration, 'voters' | 'learners'>;

/** Only a service with more voters than this shrinks. */
const MIN_VOTERS = 3;

/** A learner joins, and then becomes a further voter or replaces `leaving`. A dead learner is removed again. */
function possibleChanges(
  { voters, learners, next }: MemberConfiguration,
  { count, live }: Replicas,
  leaving: number,
): readonly Members[] {
  const remaining = voters.filter((index) => index !== leaving);
  if (learners.some((index) => !live.includes(index))) return [{ voters, learners: [] }];
  if (learners.length > 0)
    return [voters, remaining].map((kept) => ({ voters: [...kept, ...learners], learners: [] }));
  return [
    ...(next < count ? [{ voters, learners: [next] }] : []),
    ...(voters.length > MIN_VOTERS ? [{ voters: remaining, learners }] : []),
  ];
}

/** Returns `undefined` if no change is possible. */
export function randomChange(
  random: Random,
  current: MemberConfiguration,
  replicas: Replicas,
): MembershipCommand | undefined {
  const changes = possibleChanges(current, replicas, random.pick(current.voters)).filter(
    ({ voters }) => liveVoters({ ...replicas, voters }).length >= quorumOf(voters.length),
  );
  if (changes.length === 0) return undefined;
  return { ...random.pick(changes), after: current.number, file: '' };
}
