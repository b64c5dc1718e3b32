/** # The lock's mutants, grouped by the boundary that must kill them */

import type { Host, Message } from '../../../../protocol/lock/host.ts';
import { explore } from '../../../explorer/engine/breadthFirst.ts';
import { CATALOGUE } from '../../../services/lock/catalogue.ts';
import { instanceRefinement, lockModel } from '../../../services/lock/explorer/model.ts';
import { clauseMutations } from '../../../services/lock/mistakes/clauses.ts';
import { MUTATIONS } from '../../../services/lock/mistakes.ts';
import type { ProtocolChange } from '../../../simulator/mutation/protocolChanges.ts';
import { disabledChecks } from '../disabledChecks.ts';
import { falseClauses } from '../falseClauses.ts';
import {
  hostMutants,
  type Mutant,
  patch,
  protocolMutants,
  type ServiceMutant,
  type SystemMutants,
} from '../mutant.ts';
import { storage, stores } from '../storage.ts';
import { durable, large, order, unfair, wire } from './host.ts';
import { abstraction, bothLevels, determinism, liveness, packets } from './system.ts';

const HOST_STEP = 'refinement/framework/hostStep.ts';
const MONITOR = 'refinement/framework/monitor.ts';
const SYSTEM = 'refinement/framework/systemMonitor.ts';

const killedAt = (
  caughtBy: Mutant['caughtBy'],
  mutants: readonly ServiceMutant[],
): SystemMutants['mutants'] => mutants.map((mutant) => ({ caughtBy, ...mutant }));

export const mutants: SystemMutants['mutants'] = [
  ...killedAt('B0', wire),
  ...killedAt('B2', order),
  ...killedAt('B3', abstraction),
  ...killedAt('B4', packets),
  ...killedAt('B5', durable),
  ...killedAt('B5', large),
  ...protocolMutants(MUTATIONS),
  ...hostMutants(CATALOGUE),
  ...protocolMutants(clauseMutations),
  ...bothLevels,
  ...falseClauses('spec/lock/service.ts'),
  ...killedAt('liveness', liveness),
  ...killedAt('liveness', unfair),
  ...killedAt('determinism', determinism),
  {
    name: 'nothing is checked at B3',
    caughtBy: 'coverage',
    clauses: ['the specification never took a step'],
    patches: [patch(SYSTEM, 'this.#refinement.spec(this.#globalState.ghost);', 'this.#spec;')],
  },
  // Code that all services share is mutated under the lock.
  ...storage,
  ...disabledChecks(
    'impl',
    {
      B0: [
        patch(
          HOST_STEP,
          'msg: this.#read(location, operation.bytes)',
          'msg: this.read(operation.bytes)',
        ),
        patch(HOST_STEP, 'msg: this.#readSent(location, bytes)', 'msg: this.read(bytes)'),
      ],
      B1: [
        patch(
          HOST_STEP,
          'this.#matchAction(location, before, observed, impl, onlyChanges)',
          `((action) => ({
          step: action ? stepOf(action, before, { now: 0, ...observed }, undefined) : unchanged(before)
        }))(this.#actionOf(location, observed))`,
        ),
      ],
      B5: [
        patch(MONITOR, '    this.#restarts++;\n', ''),
        patch(
          MONITOR,
          '    this.#checkRecovered(this.#location(host, RESTART), impl, systemStep);\n',
          '',
        ),
      ],
      B2: [patch(HOST_STEP, '    this.#checkOrder(location, io);\n', '')],
      liveness: [patch('harness/services/lock/hosts.ts', 'expect: (states)', 'unused: (states)')],
    },
    { settings: { durable: true } },
  ),
  ...disabledChecks('protocol', {
    B4: [
      patch(SYSTEM, 'for (const packet of newPackets) this.#checkPacket(packet);', ''),
      patch(
        SYSTEM,
        '      this.#checkSystem(this.#systemInvariants);\n    }\n    if (isNew) this.#checkPacket(packet);\n',
        '    }\n',
      ),
    ],
    liveness: [patch('harness/services/lock/hosts.ts', 'expect: (states)', 'unused: (states)')],
  }),
];

export const testDrivers: SystemMutants['testDrivers'] = { 'stores alone': stores };

/** Large enough to expose every mutant, small enough to explore quickly. */
const INSTANCE = { hosts: 3, epochs: 8, compatible: false };

export function shortestCounterexample(
  change: ProtocolChange<Host, Message> = (protocol) => protocol,
): number | undefined {
  const refinement = instanceRefinement(INSTANCE);
  const model = lockModel(INSTANCE, {
    refinement: { ...refinement, protocol: change(refinement.protocol) },
  });
  return explore(model).counterexample?.behaviour.steps.length;
}
