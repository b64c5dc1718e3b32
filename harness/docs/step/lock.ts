/** # The lock, to be stepped by hand */

import type { Host } from '../../../protocol/lock/host.ts';
import hostSource from '../../../protocol/lock/host.ts?raw';
import invariantsSource from '../../../refinement/lock/invariants.ts?raw';
import { lockSystem } from '../../../refinement/lock/service.ts';
import serviceSource from '../../../spec/lock/service.ts?raw';
import { mutationsNamed } from '../../search/campaign/mutation.ts';
import { SystemModel } from '../../search/explorer/systemModel.ts';
import { withoutInvariants } from '../../search/explorer/variant.ts';
import { MUTATIONS } from '../../services/lock/mistakes.ts';
import { type SteppedSystem, sourceText } from './system.ts';

const HOSTS = ['a', 'b', 'c'];

/** Two hosts come to hold the lock in a few steps; with the last one, none does any more. */
const OFFERED = mutationsNamed(MUTATIONS, [
  'keeps the lock that it grants',
  'takes the lock back when its offer is accepted',
  'accepts its own epoch again',
  'forgets all at a restart',
  'never offers again',
]);

export const lock: SteppedSystem = {
  name: 'lock',
  wrong: OFFERED.map(({ name, refusedBy }) => [name, `a host ${name}`, refusedBy === 'liveness']),
  model(rule) {
    const mistake = OFFERED.find(({ name }) => name === rule);
    const { settings: { durable = true } = {} } = Object(mistake?.options);
    // More epochs than a reader has patience for.
    const parameters = { maxEpoch: 1_000_000, retryPeriod: 0, compatible: false, durable };
    const all = lockSystem(HOSTS, parameters);
    const protocol = mistake?.change(all.protocol) ?? all.protocol;
    // Other invariants are refused before two hosts hold the lock, which is what matters to a reader.
    const { L3 = () => undefined } = all.systemInvariants;
    return new SystemModel(
      { ...withoutInvariants(all), systemInvariants: { L3 }, protocol },
      { separate: true, showSpec: ({ history }) => `${history.last} in epoch ${history.length}` },
    );
  },
  specification: 'the lock is held by, or on its way to, ',
  goal: (hosts) => hosts.some((host) => (host as Host).held && (host as Host).epoch > HOSTS.length),
  tellHost(state) {
    const { held, epoch, offeredAt } = state as Host;
    if (held) return [{ field: 'held', text: `holds the lock in epoch ${epoch}` }];
    const had = epoch === 0 ? 'remembers no epoch' : `had the lock in epoch ${epoch}`;
    const offer = { field: 'offeredAt', text: `offers epoch ${epoch + 1}` };
    return [{ field: 'epoch', text: had }, ...(offeredAt === undefined ? [] : [offer])];
  },
  tellAction(action, { dst }) {
    return {
      grant: `grant the lock to ${dst}`,
      offer: 'offer it again',
      accept: 'accept it',
      answer: 'confirm it again',
    }[action];
  },
  sources: [
    sourceText('refinement/lock/invariants.ts', invariantsSource),
    sourceText('protocol/lock/host.ts', hostSource),
    sourceText('spec/lock/service.ts', serviceSource),
  ],
};
