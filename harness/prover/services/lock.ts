/** # The lock as the subject of a proof, in each of its modes */
import { TUNABLE } from '../../../impl/main/lock/serverOptions.ts';
import { lock, type Parameters } from '../../../protocol/lock/host.ts';
import { observedFrom, stated } from '../../../refinement/framework/proof/statement.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { invariants } from '../../../refinement/lock/invariants.ts';
import { lockLiveness } from '../../../refinement/lock/liveness.ts';
import { lockLivenessProofs } from '../../../refinement/lock/livenessProof.ts';
import { initialHistory, lockProof } from '../../../refinement/lock/proof.ts';
import { lockSystem } from '../../../refinement/lock/service.ts';
import { lockStatement } from '../../../refinement/lock/statement.ts';
import { GRAMMAR, readMessage } from '../../../refinement/lock/wire.ts';
import { LOG } from '../layered/modelled.ts';
import { BOOLEAN, NATURAL, optional, settingsOf } from '../layered/shorthands.ts';
import type { LayeredSubject } from '../layered/subject.ts';
import { reject } from '../symbolic/context.ts';
import { constant } from '../symbolic/types.ts';
import { covered, irrelevant, type PartTable, requireListed } from '../systems/parts.ts';
import { NO_TAMPERING } from './trustedFiles.ts';

type Mode = Required<Pick<Parameters, 'compatible' | 'durable'>>;
type Settings = Omit<Parameters, 'compatible'>;
type LockSystem = ReturnType<typeof lockSystem>;

export interface LockSubject extends LayeredSubject {
  readonly mode: Mode;
}

/** The parameters whose server options have other names. */
const PARAMETER_OF_OPTION: Readonly<Record<string, keyof Parameters>> = { retry: 'retryPeriod' };

const lockSubject = (name: string, mode: Mode): LockSubject => ({
  name,
  mode,
  liveness: mode.compatible ? undefined : { ...lockLiveness, proofs: lockLivenessProofs },
  proof: stated(lockStatement, lockProof),
  settings: settingsOf<Settings>({
    maxEpoch: NATURAL,
    retryPeriod: NATURAL,
    // Durable servers accept others that are not.
    durable: optional(mode.durable ? BOOLEAN : constant(false)),
  }),
  hostSettings: {
    tunable: TUNABLE.map((option) => PARAMETER_OF_OPTION[option] ?? option),
    fixed: ['durable'],
  },
  build(hosts, settings: Settings) {
    const parameters = { ...mode, ...settings };
    const protocol = lock(hosts, parameters);
    return {
      protocol,
      initialHistory: () =>
        observedFrom(initialHistory(lockSystem(hosts, parameters, protocol)), { ring: hosts }),
    };
  },
  wire: [{ grammar: GRAMMAR, read: readMessage }],
  unread: [LOG],
});

export const lockSubjects: readonly LockSubject[] = [
  lockSubject('hosts that are not durable', { durable: false, compatible: false }),
  lockSubject('durable hosts', { durable: true, compatible: false }),
  lockSubject('compatible hosts', { durable: false, compatible: true }),
];

export const lockClaim = {
  assumed: [NO_TAMPERING, 'hosts differ only in `durable` and tunable parameters'],
  tested: ['the implementation'],
};

const UNCOVERED = 'Extend refinement/lock/proof.ts.';
const TABLES = [
  'packetInvariants',
  'hostInvariants',
  'stepInvariants',
  'systemInvariants',
] as const;
const REFINEMENT_PARTS: PartTable<LockSystem> = {
  ...covered('protocol', 'begin', 'act', 'hear', 'spec', 'init', 'next', 'correspondence'),
  ...covered(...TABLES),
  ...irrelevant('copy', 'correspondsAgain', 'hearsAgain', 'promised'),
  forget: UNCOVERED,
  pairInvariants: UNCOVERED,
  restartInvariants: UNCOVERED,
  sampledInvariants: UNCOVERED,
};
const PROTOCOL_PARTS: PartTable<LockSystem['protocol']> = {
  ...covered('hosts', 'actions', 'init', 'restart'),
  ...irrelevant('name', 'describe', 'mayRestart', 'failureModel'),
};
const ACTION_PARTS: PartTable<LockSystem['protocol']['actions'][number]> = {
  ...covered('name', 'takes', 'guard', 'step', 'choices', 'persists', 'readsClock'),
  ...irrelevant('mayWait', 'optional'),
};

/** A refinement of the lock in this mode. The proof shows that all others have the same invariants. */
export function exampleOf(mode: Mode): LockSystem {
  const ring = ['a', 'b'];
  const parameters = { maxEpoch: 1_000, retryPeriod: 3, ...mode };
  try {
    return { ...lockSystem(ring, parameters), protocol: lock(ring, parameters) };
  } catch (error) {
    return reject(`a lock that throws for two hosts (${error})`, 'Correct protocol/lock/host.ts.');
  }
}

/** Rejects a refinement with a part that campaigns check and the proof does not. */
export function requireUnderstood(system: LockSystem): void {
  // An empty table of invariants needs no proof.
  const parts = Object.entries(system).filter(
    ([, part]) => typeof part !== 'object' || Object.keys(part).length > 0,
  );
  requireListed('a refinement of the lock', Object.fromEntries(parts), REFINEMENT_PARTS);
  for (const table of TABLES) {
    if (system[table] === invariants[table]) continue;
    reject(
      `a refinement of the lock with its own \`${table}\``,
      'Pass the invariants to `invariantTables` in refinement/lock/invariants.ts.',
    );
  }
  requireListed('a lock protocol', system.protocol, PROTOCOL_PARTS);
  const names = new Set([RESTART]);
  for (const action of system.protocol.actions) {
    requireListed('an action of the lock', action, ACTION_PARTS);
    if (names.has(action.name)) reject(`a second action named \`${action.name}\``, 'Rename it.');
    names.add(action.name);
  }
}
