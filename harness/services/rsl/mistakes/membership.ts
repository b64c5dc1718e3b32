/**
 * # Mutations of membership changes
 *
 * Includes the rules that `harness/explorer/models/membership.ts` shows to be unsafe, where they apply to this
 * protocol.
 */
import { acceptsFrom } from '../../../../protocol/rsl/membership.ts';
import type { MemberConfiguration } from '../../../../protocol/rsl/messages.ts';
import { hasPromiseQuorum } from '../../../../protocol/rsl/proposer.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import {
  both,
  disables,
  dropsClause,
  editsGuard,
  editsState,
  misreadsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import { REJOINS } from '../rejoining.ts';
import { PROPOSE } from '../voteRouting.ts';
import { killedBy, mutationGroup, type RslChange } from './builders.ts';

const CHANGING_MEMBERS = { compatible: false, settings: { members: true } };

/** Membership changes, frequent leader changes and a small window. */
export const UNSTABLE_MEMBERSHIP = {
  compatible: false,
  settings: { members: true, viewTimeout: 5, heartbeat: 20, window: 2 },
};

/** The actions that require a quorum. */
const QUORUM_ACTIONS = `${PROPOSE} startPhase2 leadAnew changeView decide truncateLog`;

/** Runs the actions with altered configurations. */
const membersAsIf = (
  names: string,
  change: (known: readonly MemberConfiguration[], r: Replica) => readonly MemberConfiguration[],
): RslChange =>
  misreadsState(names, (r) => {
    const { configurations } = r.executor;
    return {
      executor: { ...r.executor, configurations: configurations && change(configurations, r) },
    };
  });

/** Accepts any set of replicas of this size as a quorum, whether or not they are voters. */
export const countsAnyReplica = (
  quorumOf: (voters: MemberConfiguration | undefined) => number | undefined,
  names = QUORUM_ACTIONS,
): RslChange =>
  misreadsState(names, ({ executor, constants }) => {
    const quorum = executor.configurations && quorumOf(executor.configurations.at(-1));
    if (quorum === undefined) return {};
    return {
      executor: { ...executor, configurations: undefined },
      constants: { ...constants, quorum },
    };
  });

/** Alters the configuration that a membership command produces. */
const mutateConfiguration = (
  change: (changed: MemberConfiguration, before: Replica) => object,
): RslChange =>
  editsState('execute', ({ executor }, before) => {
    const { configurations } = executor;
    const last = configurations?.at(-1);
    if (last === undefined || last === before.executor.configurations?.at(-1)) return {};
    const changed = { ...last, ...change(last, before) };
    return { executor: { ...executor, configurations: configurations?.with(-1, changed) } };
  });

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
export const membership = [
  ...mutationGroup(
    { caughtBy: 'liveness', clauses: [REJOINS], options: CHANGING_MEMBERS },
    {
      'members: ignores the replicas that joined while it was away': editsGuard(
        'onHeartbeat adoptState receiveDecisions',
        (r, packet, isEnabled) => isEnabled && acceptsFrom(r, packet?.src ?? ''),
      ),
    },
  ),
  ...mutationGroup(killedBy('R5 R15 R24 R29 R34 R35', UNSTABLE_MEMBERSHIP), {
    'members: the old quorum counts too long, since a leader goes by where it is': both(
      disables('leadAnew'),
      both(
        dropsClause(PROPOSE, 'a quorum has promised'),
        editsGuard(
          PROPOSE,
          (r, _, isEnabled) => isEnabled && hasPromiseQuorum(r, r.executor.operationsComplete),
        ),
      ),
    ),
    'members: the newest configuration counts for the whole log': membersAsIf(
      QUORUM_ACTIONS,
      (known) => known.slice(-1).map((last) => ({ ...last, from: 0 })),
    ),
    'members: the votes of others than voters are counted': countsAnyReplica(
      (last) => last && Math.floor(last.voters.length / 2) + 1,
    ),
    'members: the old voters say how far logs are truncated': membersAsIf('truncateLog', (known) =>
      known.map((each) => ({ ...each, from: each.from && each.from + 1 })),
    ),
  }),
  ...mutationGroup(killedBy('R24 R29', CHANGING_MEMBERS), {
    'members: who does not know the voters takes anybody for a quorum': countsAnyReplica((last) =>
      last === undefined ? 0 : undefined,
    ),
  }),
  ...mutationGroup(killedBy('R22', CHANGING_MEMBERS), {
    'members: a change counts from the next operation on': mutateConfiguration(
      (_, { executor }) => ({
        from: executor.operationsComplete + 1,
      }),
    ),
    'members: a place is given again': mutateConfiguration(({ learners }) => ({
      next: Math.max(0, ...learners.map((index) => index + 1)),
    })),
    'members: a second change takes the place of one that does not count yet': membersAsIf(
      'execute',
      (known, { executor }) =>
        known.map((each) => ({
          ...each,
          from: Math.min(each.from, executor.operationsComplete),
        })),
    ),
    'members: what was told of the members is not taken over': skipsUpdate(
      'adoptState',
      'executor',
      'configurations',
    ),
    'members: a replica that is joining goes by its own list': (protocol) => ({
      ...protocol,
      init: (me) => {
        const r = protocol.init(me);
        const { index } = r.constants;
        const onlySelf = {
          number: 0,
          from: 0,
          voters: [index],
          learners: [],
          next: index + 1,
          file: '',
        };
        const { configurations } = r.executor;
        return configurations?.length === 0
          ? { ...r, executor: { ...r.executor, configurations: [onlySelf] } }
          : r;
      },
    }),
  }),
];
