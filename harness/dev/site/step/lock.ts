/** # The lock service in the interactive stepper */

import type { Host } from '../../../../protocol/lock/host.ts';
import hostSource from '../../../../protocol/lock/host.ts?raw';
import invariantsSource from '../../../../refinement/lock/invariants.ts?raw';
import { lockSystem } from '../../../../refinement/lock/service.ts';
import serviceSource from '../../../../spec/lock/service.ts?raw';
import { mutationsNamed } from '../../../campaign/generation/mutation.ts';
import { SystemModel } from '../../../explorer/hosts/systemModel.ts';
import { withoutInvariants } from '../../../explorer/variant.ts';
import {
  type HostLine,
  type SteppedSystem,
  sourceText,
} from '../../../page/stepper/steppedSystem.ts';
import { MUTATIONS } from '../../../services/lock/mistakes.ts';

const HOSTS = ['A', 'B', 'C'];

/** Each lets two hosts hold the lock within a few steps, except the last, which can lose the lock for good. */
const SELECTABLE_MUTATIONS = mutationsNamed(MUTATIONS, [
  'keeps the lock that it grants',
  'takes the lock back when its offer is accepted',
  'accepts its own epoch again',
  'forgets all at a restart',
  'never offers again',
]);

function formatHost(state: unknown): readonly HostLine[] {
  const { held, epoch, offeredAt } = state as Host;
  if (held) return [{ field: 'held', text: `holds the lock in epoch ${epoch}` }];
  const epochText = epoch === 0 ? 'remembers no epoch' : `had the lock in epoch ${epoch}`;
  const offer = { field: 'offeredAt', text: `offers epoch ${epoch + 1}` };
  return [{ field: 'epoch', text: epochText }, ...(offeredAt === undefined ? [] : [offer])];
}

export const lock: SteppedSystem = {
  name: 'lock',
  mutations: SELECTABLE_MUTATIONS.map(({ name, caughtBy }) => [
    name,
    `a host ${name}`,
    caughtBy === 'liveness',
  ]),
  instance(rule) {
    const mutation = SELECTABLE_MUTATIONS.find(({ name }) => name === rule);
    const { settings: { durable = true } = {} } = Object(mutation?.options);
    // More epochs than a reader will ever step through.
    const parameters = { maxEpoch: 1_000_000, retryPeriod: 0, compatible: false, durable };
    const system = lockSystem(HOSTS, parameters);
    const protocol = mutation?.change(system.protocol) ?? system.protocol;
    // Check only L3. Other invariants would fail before two hosts hold the lock, which is what the reader should see.
    const { L3 = () => undefined } = system.systemInvariants;
    const model = new SystemModel(
      { ...withoutInvariants(system), systemInvariants: { L3 }, protocol },
      { separate: true, showSpec: ({ history }) => `${history.last} in epoch ${history.length}` },
    );
    return {
      model,
      formatHost,
      formatAction: ({ action, sends: [sent] }) =>
        ({
          grant: `grant the lock to ${sent?.dst}`,
          offer: 'offer it again',
          accept: 'accept it',
          answer: 'confirm it again',
        })[action],
    };
  },
  specificationLabel: 'the lock is held by, or on its way to, ',
  sources: [
    sourceText('refinement/lock/invariants.ts', invariantsSource),
    sourceText('protocol/lock/host.ts', hostSource),
    sourceText('spec/lock/service.ts', serviceSource),
  ],
};
