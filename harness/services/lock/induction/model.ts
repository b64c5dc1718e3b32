/**
 * # The lock's model for the search for counterexamples to induction
 *
 * Host states do not record earlier holders. The history is reconstructed from the ring, because the lock is passed in
 * ring order.
 */
import type { Host, Message } from '../../../../protocol/lock/host.ts';
import { lockSystem } from '../../../../refinement/lock/service.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { Log } from '../../../../spec/framework/log.ts';
import type { State } from '../../../../spec/lock/service.ts';
import { type AnyInduction, anyInduction, type InductionModel } from '../../../induction/model.ts';

/** Time zero, and a time at which every retry period has passed. */
const TIMES = [0, 1_000];

const RINGS: readonly (readonly EndPoint[])[] = [
  ['a', 'b'],
  ['a', 'b', 'c'],
];

/** Builds the model of a ring. `change` can replace its protocol or invariants. */
export function lockModel(
  ring: readonly EndPoint[],
  change: (system: ReturnType<typeof lockSystem>) => ReturnType<typeof lockSystem> = (system) =>
    system,
): InductionModel<Host, Message, State, State> {
  const parameters = { maxEpoch: 6, retryPeriod: 10, compatible: false, durable: true };
  const refinement = change(lockSystem(ring, parameters));
  return {
    name: `${ring.length} hosts`,
    ghostOf: (sent, hosts) => ({ hosts: new Set(ring), history: historyOf(ring, sent, hosts) }),
    dependsOnHosts: true,
    refinement,
    times: TIMES,
    others: ['mallory'],
  };
}

/** The holder of each epoch, up to the last one that a host has held or granted. */
function historyOf(
  ring: readonly EndPoint[],
  sent: readonly Packet<Message>[],
  hosts: readonly Host[],
): Log<EndPoint> {
  const granted = sent.flatMap(({ src, msg }) =>
    msg.type === 'transfer' && ring.includes(src) ? [msg.epoch] : [],
  );
  const last = Math.max(1, ...hosts.map(({ epoch }) => epoch), ...granted);
  return Log.of(...Array.from({ length: last }, (_, index) => ring[index % ring.length] ?? ''));
}

export const induction: AnyInduction = anyInduction(RINGS.map((ring) => lockModel(ring)));
