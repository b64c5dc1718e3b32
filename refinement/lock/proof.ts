/**
 * # The proof of the lock
 *
 * For any number of hosts, the invariants L1 to L8 are inductive, and imply `statement.ts`.
 *
 * The abstract protocol is the service itself, with one more rule: only the last holder in history appends to it. That
 * rule makes the invariants stable. A step of one host cannot falsify what another host knows, because that host either
 * is the last holder, and then history does not change, or knows only about epochs that are over.
 *
 * Nothing else is stated here. What hosts know and what packets say are the statements of `invariants.ts`, and the
 * history is the ghost state of `lockSystem`. Below, a *statement* is one part of a numbered invariant, about
 * a host, a packet, a step or the system: see refinement/framework/quantifiers.ts.
 */
import type { Host, Message } from '../../protocol/lock/host.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { State } from '../../spec/lock/service.ts';
import { statementsOf } from '../framework/invariantTables.ts';
import { ifDefined, implies } from '../framework/proof/facts.ts';
import type { Conditions, HostStep } from '../framework/proof/layeredProof.ts';
import type { Observed, ServiceProof } from '../framework/proof/statement.ts';
import { SENT } from '../framework/quantifiers.ts';
import { RESTART, type SystemRefinement } from '../framework/systemRefinement.ts';
import { invariants } from './invariants.ts';
import type { LockTypes } from './statement.ts';

type LockSystem = SystemRefinement<Host, Message, State, State>;

/** The ghost state, and the refinement that maintains it. */
export interface History extends State, Observed<LockTypes> {
  readonly system: LockSystem;
}

export const initialHistory = (system: LockSystem) => ({ ...system.begin(), system });

const ghostOf = ({ system, setting, received, events, ...ghost }: History): State => ghost;
const specOf = (h: History): State => h.system.spec(ghostOf(h));
const indexOf = (h: History, host: Host): number =>
  h.system.protocol.hosts.indexOf(host.constants.me);

const { senderOf, ofHost, ofPacket, ofStep, ofSystem } = statementsOf<Host, Message, State>(
  invariants,
);

/** One condition for each number: all statements with that number hold. */
function byNumber<Statement extends { readonly number: string }, Args extends readonly unknown[]>(
  statements: readonly Statement[],
  holds: (statement: Statement, ...args: Args) => boolean,
): Conditions<Args> {
  const entries = statements.map(({ number }) => {
    const numbered = statements.filter((statement) => statement.number === number);
    return [number, (...args: Args) => numbered.every((each) => holds(each, ...args))] as const;
  });
  return Object.fromEntries(entries);
}

const REFINES = 'B3 (protocol refines specification)';
const CORRESPONDS = 'B4 (packets match specification)';

/** A step stutters, or is a step of the service. */
const refines = (h: History, next: History): boolean =>
  equal(specOf(h), specOf(next)) || h.system.next(specOf(h), specOf(next)) === undefined;

/** No previous state is passed (`undefined`), so each statement is evaluated in full. */
const hostInvariants = byNumber(
  ofHost,
  ({ holds }, h: History, host: Host) =>
    holds(host, ghostOf(h), indexOf(h, host), undefined) === undefined,
);

const packetInvariants: Conditions<[h: History, packet: Packet<Message>]> = {
  ...byNumber(ofPacket, ({ dependsOn: types, holds }, h: History, packet: Packet<Message>) => {
    if (!types.includes(packet.msg.type)) return true;
    const sender = senderOf(packet, ghostOf(h));
    return ifDefined(sender, (sender) => holds(packet, ghostOf(h), sender) === undefined);
  }),
  [CORRESPONDS]: (h, packet) => h.system.correspondence(packet, ghostOf(h)) === undefined,
};

/** The statements about the system that depend on no part of a host. So `lemmas` can evaluate them without hosts. */
const ofHistory = ofSystem.filter(({ dependsOn }) => dependsOn.every((part) => part === SENT));

type Theorem = (h: History, hosts: readonly Host[], sent: readonly Packet<Message>[]) => boolean;

/** Each statement about a state of the system, with its quantifier. */
const theorems: readonly { readonly number: string; readonly holds: Theorem }[] = [
  ...Object.entries(hostInvariants).map(([number, isKnown]) => ({
    number,
    holds: (h: History, hosts: readonly Host[]) => hosts.every((host) => isKnown(h, host)),
  })),
  ...Object.entries(packetInvariants).map(([number, isSaid]) => ({
    number,
    holds: (h: History, _hosts: readonly Host[], sent: readonly Packet<Message>[]) =>
      sent.every((packet) => isSaid(h, packet)),
  })),
  ...ofSystem.map(({ number, holds }) => ({
    number,
    holds: (h: History, hosts: readonly Host[]) => holds(hosts, ghostOf(h)) === undefined,
  })),
  {
    number: REFINES,
    holds: ({ system }: History) => system.init(system.spec(system.begin())) === undefined,
  },
].sort((a, b) => a.number.localeCompare(b.number, 'en', { numeric: true }));

export const lockProof: ServiceProof<History, undefined, LockTypes> = {
  abstraction: { stateOf: specOf },

  rules: {
    [REFINES]: refines,
    'only the last holder changes the history': (h, next, me) =>
      implies(h.history.last !== me, () => equal(h.history, next.history)),
  },

  lemmas: byNumber(ofHistory, ({ holds }, h: History) => holds([], ghostOf(h)) === undefined),

  invariants: {
    // Campaigns evaluate the tables of `system`. This fails if it has any invariant that is not proved here.
    'campaigns check the invariants of this proof': ({ system }) =>
      system.packetInvariants === invariants.packetInvariants
      && system.hostInvariants === invariants.hostInvariants
      && system.stepInvariants === invariants.stepInvariants
      && system.systemInvariants === invariants.systemInvariants
      && [system.sampledInvariants, system.pairInvariants, system.restartInvariants].every(
        (table) => Object.keys(table ?? {}).length === 0,
      ),
  },

  record: (h, step) => ({
    ...h,
    ...h.system.act(ghostOf(h), { ...step, host: indexOf(h, step.before) }),
  }),

  hostInvariants,
  packetInvariants,

  steps: {
    ...byNumber(
      ofStep,
      ({ holds }, _h: History, { action, before, step }: HostStep<Host, Message>, _next: History) =>
        implies(action !== RESTART, () => holds(before, step.state) === undefined),
    ),
    // A stranger is a sender that is not a host. Campaigns check its packets too, and pass them to the ghost. A step
    // may receive any such packet, so a condition on received packets covers them all.
    'packets of strangers violate nothing, and leave the history unchanged': (h, { packet }) =>
      ifDefined(
        packet,
        (packet) =>
          Object.values(packetInvariants).every((isSaid) => isSaid(h, packet))
          && equal(h.system.hear(ghostOf(h), packet), ghostOf(h)),
      ),
  },

  theorems: byNumber(theorems, ({ holds }, ...state: Parameters<Theorem>) => holds(...state)),
};
