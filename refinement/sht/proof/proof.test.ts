import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ShtConfig } from '../../../harness/services/sht/configuration.ts';
import { shtProtocol } from '../../../harness/services/sht/hosts.ts';
import { SERVICES } from '../../../harness/services/sht/testing/services.ts';
import { simulate } from '../../../harness/testing/checkers/simulate.ts';
import { DEFAULT } from '../../../protocol/sht/configuration.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import { sht } from '../../../protocol/sht/sht.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { falseGoal, firstFalse } from '../../framework/proof/conditions.ts';
import { RESTART } from '../../framework/systemRefinement.ts';
import { initialHistory, shtProof } from './proof.ts';
import { isSortedCopy, sortedByTime } from './specification.ts';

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
  const sent: Packet<Message>[] = [];
  const actions: string[] = [];
  let h = initialHistory(protocol.hosts);
  const watch = () => ({
    step: (act, ghost) => {
      const next = shtProof.record(h, act);
      expect(falseGoal(shtProof, h, next, act.before.constants.me, act)).toBeUndefined();
      h = next;
      hosts[act.host] = act.step.state;
      sent.push(...act.step.sends);
      if (actions.push(act.action) % THEOREM_INTERVAL !== 0) return;
      expect(firstFalse('lemmas', shtProof.lemmas, h)).toBeUndefined();
      expect(firstFalse('invariants', shtProof.invariants, h)).toBeUndefined();
      expect(firstFalse('theorems', shtProof.theorems, h, hosts, sent)).toBeUndefined();
      const { executed, map } = ghost.history.state;
      const log = sortedByTime(h.executions);
      expect(log.map(({ time: _, ...row }) => row)).toEqual([...executed]);
      expect([...h.table]).toEqual([...map]);
    },
    sometimes: () => ({}),
  });
  simulate({ ...service, watch }, seed, STEPS);
  return actions;
}

test('the conditions hold on real steps, and the history is the state of the specification', () => {
  const actions = SERVICES.flatMap((config, seed) =>
    checkBehaviour({ ...config, durable: true }, seed),
  );
  const all = sht({ hosts: ['a'] }, DEFAULT).actions.map(({ name }) => name);
  expect(new Set(actions)).toEqual(new Set([...all, RESTART]));
});

test('`sortedByTime` returns what the prover assumes of it', () => {
  const rows = fc.array(fc.record({ time: fc.integer({ min: -5, max: 12 }), seqno: fc.nat() }));
  fc.assert(
    fc.property(rows, (each) => isSortedCopy(sortedByTime(each), each)),
    { seed: 1 },
  );
});
