/**
 * # The invariants of the lock
 *
 * They hold in every reachable state, and imply that the protocol refines the service: a host learns an epoch only
 * from its predecessor, and only the last holder in history can grant the lock.
 *
 * What is true of a message stays true, because it depends only on the history up to the message's epoch, and history
 * only grows. So it is checked once, when the message is sent.
 *
 * ## Departures from IronFleet
 *
 * L1 to L6 follow `Protocol/Lock/RefinementProof/RefinementProof.i.dfy`. L7 and L8 are about repeated offers, which
 * are new.
 */
import type { Host, Message } from '../../protocol/lock/host.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Log } from '../../spec/framework/log.ts';
import { clause, mismatch } from '../../spec/framework/verdict.ts';
import type { State } from '../../spec/lock/service.ts';
import { invariantTables } from '../framework/invariantTables.ts';
import { type Invariants, quantifiers } from '../framework/quantifiers.ts';

/**
 * The ghost state is the state of the service. It does not record the last step, so every invariant is evaluated each
 * time.
 */
interface Ghost extends State {
  readonly last?: undefined;
}

const { everyHost, everyMessage, everyStep, allHosts, allSenders } = quantifiers<
  Host,
  Message,
  Ghost
>();

export const lockInvariants: Invariants<Host, Message, Ghost> = {
  /** A transfer goes to the holder of its epoch. */
  L1: everyMessage(
    'transfer',
    ({ epoch }, { history }, _sender, { dst }) =>
      clause('no transfer names the first epoch', epoch >= 2)
      ?? clause('a transfer names an epoch that has begun', epoch <= history.length)
      ?? clause('a transfer goes to the holder of its epoch', history.at(epoch - 1) === dst),
  ),

  /** A host remembers the last epoch in which it held the lock and granted it. */
  L2: everyHost(['constants', 'epoch'], ({ constants: { me }, epoch }, { history }) =>
    clause(
      'the epoch of a host is not below the last one that it granted away',
      epoch >= lastGranted(history, me)
        || mismatch('the epoch', lastGranted(history, me), epoch, 'at least'),
    ),
  ),

  /** At most one host holds the lock: the last holder in the history. */
  L3: [
    everyHost(['constants', 'held'], ({ constants: { me }, held }, { history }) =>
      clause('only the last holder in history holds the lock', !held || history.last === me),
    ),
    allHosts(['held'], (hosts) =>
      clause('at most one host holds the lock', hosts.filter(({ held }) => held).length <= 1),
    ),
  ],

  /** The holder knows the current epoch. */
  L4: everyHost(['held', 'epoch'], ({ held, epoch }, { history }) =>
    clause(
      'the holder knows the current epoch',
      !held || epoch === history.length || mismatch('the epoch', history.length, epoch),
    ),
  ),

  /** `locked` comes from the holder of its epoch. */
  L5: everyMessage('locked', ({ epoch }, { hosts, history }, _sender, { src, dst }) =>
    hosts.has(dst)
      ? (clause('locked names an epoch that has begun', 1 <= epoch && epoch <= history.length)
        ?? clause('locked comes from the holder of its epoch', history.at(epoch - 1) === src))
      : undefined,
  ),

  /** The last holder is a host, and the epoch of a host never decreases. */
  L6: [
    allSenders(
      [],
      (_hosts, { hosts, history }) =>
        clause('history has begun', history.length >= 1)
        ?? clause('the last holder is a host', hosts.has(history.last ?? '')),
    ),
    everyStep(
      ['constants', 'epoch'],
      (before, after) =>
        clause('the configuration never changes', before.constants === after.constants)
        ?? clause('the epoch of a host never decreases', before.epoch <= after.epoch),
    ),
  ],

  /** A host that offers the lock has held it, and no longer does. */
  L7: everyHost(['held', 'epoch', 'offeredAt'], ({ held, epoch, offeredAt }) =>
    offeredAt === undefined
      ? undefined
      : (clause('a host that offers the lock does not hold it', !held)
        ?? clause('a host that offers the lock has held it', epoch >= 1)),
  ),

  /**
   * A host that no longer holds the lock has granted it to its successor. Therefore a restarted host may offer the
   * lock, whether or not its last offer was answered.
   */
  L8: everyHost(['constants', 'held', 'epoch'], ({ constants, held, epoch }, { history }) => {
    const { me, ring } = constants;
    const successor = ring[ring.indexOf(me) + 1] ?? ring[0];
    return clause(
      'a host that has held the lock and no longer does has granted it to its successor',
      held
        || epoch === 0
        || history.at(epoch) === successor
        || mismatch('the next holder', successor, history.at(epoch)),
    );
  }),
};

/** The last epoch before the current one in which the host held the lock; 0 if there is none. */
function lastGranted(history: Log<EndPoint>, me: EndPoint): number {
  let epoch = history.length - 1;
  while (epoch > 0 && history.at(epoch - 1) !== me) epoch--;
  return Math.max(0, epoch);
}

export const invariants = invariantTables<Host, Message, Ghost>(
  ({ src }, { hosts }) => (hosts.has(src) ? [...hosts].indexOf(src) : undefined),
  [lockInvariants],
);
