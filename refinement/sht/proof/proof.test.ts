import { expect, test } from 'vitest';
import { simulate } from '../../../harness/dev/testing/checkers/simulate.ts';
import { SERVICES } from '../../../harness/dev/testing/sht/services.ts';
import type { ShtConfig } from '../../../harness/services/sht/configuration.ts';
import { shtProtocol } from '../../../harness/services/sht/hosts.ts';
import { DEFAULT } from '../../../protocol/sht/configuration.ts';
import { sht } from '../../../protocol/sht/sht.ts';
import { ProofMonitor } from '../../framework/proof/monitor.ts';
import { observedFrom, stated } from '../../framework/proof/statement.ts';
import { RESTART } from '../../framework/systemRefinement.ts';
import { shtStatement } from '../statement.ts';
import { initialHistory } from './history.ts';
import { shtProof } from './proof.ts';

const STEPS = 500;
const THEOREM_INTERVAL = 50;

/**
 * Evaluates the conditions on a behaviour, and returns the names of its actions. The monitor checks the same behaviour
 * with `next` of the specification, so the history must have the monitor's log and table.
 */
function checkBehaviour(config: ShtConfig, seed: number): readonly string[] {
  const service = shtProtocol(config);
  const { protocol } = service.refinement;
  const hosts = protocol.hosts.map((me) => protocol.init(me));
  const actions: string[] = [];
  const proof = stated(shtStatement, shtProof);
  let h = observedFrom(initialHistory(protocol.hosts), protocol);
  const monitor = new ProofMonitor(proof, h);
  const watch = () => ({
    step: (act, ghost) => {
      expect(monitor.checkStep(act.before.constants.me, act, act.step.sends)).toBeUndefined();
      h = proof.record(h, act);
      hosts[act.host] = act.step.state;
      if (actions.push(act.action) % THEOREM_INTERVAL !== 0) return;
      expect(monitor.checkState(hosts)).toBeUndefined();
      const { executed, map } = ghost.history.state;
      expect(h.executions.map(({ time: _, ...row }) => row)).toEqual([...executed]);
      expect([...h.table]).toEqual([...map]);
    },
    sometimes: () => ({}),
  });
  simulate({ ...service, watch }, seed, STEPS);
  return actions;
}

test('the conditions hold on real steps, and the history is the state of the specification', () => {
  const forgetful = SERVICES.slice(0, 3).map((config) => ({
    ...config,
    parameters: { ...config.parameters, maxClientBytes: 1 },
  }));
  const actions = [...SERVICES, ...forgetful].flatMap((config, seed) =>
    checkBehaviour({ ...config, durable: true }, seed),
  );
  const all = sht({ hosts: ['a'] }, DEFAULT).actions.map(({ name }) => name);
  expect(new Set(actions)).toEqual(new Set([...all, RESTART]));
});
