/**
 * # Mistakes in changes of members
 *
 * The rules that `harness/search/explorer/models/membership.ts` shows to be wrong, as far as this protocol
 * can have them, and others.
 */
import type { Configuration } from '../../../../protocol/rsl/membership.ts';
import { havePromised } from '../../../../protocol/rsl/proposer.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import {
  allows,
  asIf,
  both,
  keeps,
  lacks,
  leaves,
  never,
} from '../../../simulation/protocolChanges.ts';
import { PROPOSE } from '../voteRouting.ts';
import { by, type RslChange, wrong } from './terms.ts';

const JOINING = { compatible: false, settings: { members: true } };

/** Leaders often come and go, and little is under way at once. */
export const RESTLESS_MEMBERS = {
  compatible: false,
  settings: { members: true, viewTimeout: 5, heartbeat: 20, window: 2 },
};

/** The actions that ask for a quorum. */
const COUNT = `${PROPOSE} startPhase2 leadAnew changeView decide truncateLog`;

/** The members are taken to be others. */
const membersAsIf = (
  names: string,
  change: (known: readonly Configuration[], r: Replica) => readonly Configuration[],
): RslChange =>
  asIf(names, (r) => {
    const { configurations } = r.executor;
    return {
      executor: { ...r.executor, configurations: configurations && change(configurations, r) },
    };
  });

/** A quorum is any set of replicas of this size. */
export const countsAny = (
  quorumOf: (voters: Configuration | undefined) => number | undefined,
  names = COUNT,
): RslChange =>
  asIf(names, ({ executor, constants }) => {
    const quorum = executor.configurations && quorumOf(executor.configurations.at(-1));
    if (quorum === undefined) return {};
    return {
      executor: { ...executor, configurations: undefined },
      constants: { ...constants, quorum },
    };
  });

/** An order leads to other members. */
const configures = (change: (changed: Configuration, before: Replica) => object): RslChange =>
  leaves('execute', ({ executor }, before) => {
    const { configurations } = executor;
    const last = configurations?.at(-1);
    if (last === undefined || last === before.executor.configurations?.at(-1)) return {};
    const changed = { ...last, ...change(last, before) };
    return { executor: { ...executor, configurations: configurations?.with(-1, changed) } };
  });

export const membership = [
  ...wrong(by('R5 R15 R24 R29 R34 R35', RESTLESS_MEMBERS), {
    'members: the old quorum counts too long, since a leader goes by where it is': both(
      never('leadAnew'),
      both(
        lacks(PROPOSE, 'a quorum has promised'),
        allows(
          PROPOSE,
          (r, _, rightly) => rightly && havePromised(r, r.executor.operationsComplete),
        ),
      ),
    ),
    'members: the newest configuration counts for the whole log': membersAsIf(COUNT, (known) =>
      known.slice(-1).map((last) => ({ ...last, from: 0 })),
    ),
    'members: the votes of others than voters are counted': countsAny(
      (last) => last && Math.floor(last.voters.length / 2) + 1,
    ),
    'members: the old voters say how far logs are truncated': membersAsIf('truncateLog', (known) =>
      known.map((each) => ({ ...each, from: each.from && each.from + 1 })),
    ),
  }),
  ...wrong(by('R24 R29', JOINING), {
    'members: who does not know the voters takes anybody for a quorum': countsAny((last) =>
      last === undefined ? 0 : undefined,
    ),
  }),
  ...wrong(by('R22', JOINING), {
    'members: a change counts from the next operation on': configures((_, { executor }) => ({
      from: executor.operationsComplete + 1,
    })),
    'members: a place is given again': configures(({ learners }) => ({
      next: Math.max(0, ...learners.map((place) => place + 1)),
    })),
    'members: a second change takes the place of one that does not count yet': membersAsIf(
      'execute',
      (known, { executor }) =>
        known.map((each) => ({
          ...each,
          from: Math.min(each.from, executor.operationsComplete),
        })),
    ),
    'members: what was told of the members is not taken over': keeps(
      'adoptState',
      'executor',
      'configurations',
    ),
    'members: a replica that is joining goes by its own list': (protocol) => ({
      ...protocol,
      init: (me) => {
        const r = protocol.init(me);
        const { index } = r.constants;
        const own = {
          number: 0,
          from: 0,
          voters: [index],
          learners: [],
          next: index + 1,
          file: '',
        };
        const { configurations } = r.executor;
        return configurations?.length === 0
          ? { ...r, executor: { ...r.executor, configurations: [own] } }
          : r;
      },
    }),
  }),
];
