/** # What `ironfleet prove lock` proves: see refinement/framework/proof/statement.ts */
import type { Host, Message } from '../../protocol/lock/host.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import * as service from '../../spec/lock/service.ts';
import type { Statement, Types } from '../framework/proof/statement.ts';

export interface LockTypes extends Types {
  readonly setting: { readonly ring: readonly EndPoint[] };
  readonly host: Host;
  readonly message: Message;
  readonly state: service.State;
  readonly request: never;
  readonly reply: service.Locked;
}

export const lockStatement: Statement<LockTypes> = {
  requestsIn: () => [],
  repliesIn: ({ src, dst, msg }) => (msg.type === 'locked' ? [{ src, dst, msg }] : []),

  init: (s, { ring }) => service.init(s, new Set(ring)),
  next: service.next,
  correspondence: service.correspondence,

  meaning: {
    init: 'one host holds the lock',
    next: 'the lock goes to one host, which is appended to the history',
    correspondence: 'a host sends `locked` to a host only for an epoch in which it is the holder',
  },

  // The correspondence alone would let a host keep the lock in silence.
  guarantees: {
    'at most one host holds the lock, also after restarts: the last holder, in the latest epoch': (
      { setting: { ring }, state: { history } },
      hosts,
    ) =>
      hosts.every(
        ({ held, epoch }, index) =>
          !held || (ring[index] === history.last && epoch === history.length),
      ),
  },
};
