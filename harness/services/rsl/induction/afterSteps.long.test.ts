// @module-tag deep
import { expect, test } from 'vitest';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { findViolation, invariantCheck } from '../../../../refinement/framework/invariantCheck.ts';
import { RESTART, type SystemStep } from '../../../../refinement/framework/systemRefinement.ts';
import type { RslGhost } from '../../../../refinement/rsl/ghost.ts';
import type { Verdict } from '../../../../spec/framework/verdict.ts';
import { enabledSteps, stateAfter } from '../../../induction/event.ts';
import { Induction } from '../../../induction/induction.ts';
import type { StateWithGhost } from '../../../induction/invariantTable.ts';
import { newPackets } from '../../../induction/systemState.ts';
import { walk } from '../../../induction/walk.ts';
import { Random } from '../../../simulator/random.ts';
import { MUTATIONS } from '../mistakes.ts';
import type { RslRefinement } from './model.ts';
import { rslModel, SMALL_CONFIGS, type SmallConfig } from './model.ts';

/** Checks a step as a monitor does, evaluating only the invariants that the step can have broken. */
function checkIncrementally(
  refinement: RslRefinement,
  before: StateWithGhost<Replica, Message, RslGhost>,
  systemStep: SystemStep<Replica, Message>,
): Verdict {
  const { host, action, step } = systemStep;
  const ghost = refinement.act(refinement.copy(before.ghost), systemStep);
  const globalState = { states: stateAfter(before, systemStep).hosts, ghost };
  const [s, t] = [refinement.spec(before.ghost), refinement.spec(ghost)];
  const hosts = invariantCheck(refinement.hostInvariants);
  const packets = invariantCheck(refinement.packetInvariants);
  return (
    (s === t ? undefined : refinement.next(s, t))
    ?? (action === RESTART
      ? undefined
      : findViolation(invariantCheck(refinement.stepInvariants), systemStep.before, step.state))
    ?? firstViolation(s === t ? [host] : globalState.states.keys(), (index) =>
      findViolation(hosts, globalState.states[index] as Replica, globalState, index),
    )
    ?? findViolation(invariantCheck(refinement.systemInvariants), globalState)
    ?? firstViolation(
      newPackets(before.sent, step.sends),
      (sent) => refinement.correspondence(sent, ghost) ?? findViolation(packets, sent, globalState),
    )
  );
}

function firstViolation<T>(items: Iterable<T>, check: (item: T) => Verdict): Verdict {
  for (const item of items) {
    const violation = check(item);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

test('the incremental check after a step agrees with the full check', () => {
  const seen = { sound: 0, broken: 0 };
  const mutations = MUTATIONS.filter(({ name }) =>
    /^(promises|votes|keeps|proposes|adopts|counts|restart:|executes) /.test(name),
  );
  // States are generated with the correct protocol, because learning a mutant's state space is slow.
  const walks = SMALL_CONFIGS.map((config) => walk(new Induction(rslModel(config)), new Random(1)));
  for (const [index, { name, change }] of mutations.entries()) {
    const config = SMALL_CONFIGS[index % SMALL_CONFIGS.length] as SmallConfig;
    const model = rslModel(config, (sound) => ({ ...sound, protocol: change(sound.protocol) }));
    const induction = new Induction(model);
    const states = walks[index % walks.length] as (typeof walks)[number];
    for (let left = 10; left > 0; left--) {
      const view = induction.view(states.next().value);
      for (const systemStep of enabledSteps(model.refinement.protocol, view, model.times)) {
        const broken = induction.violationAfter(view, systemStep);
        const incremental = checkIncrementally(model.refinement, view, systemStep);
        if ((broken === undefined) !== (incremental === undefined)) {
          expect([name, systemStep.action, incremental]).toEqual([name, systemStep.action, broken]);
        }
        seen[broken === undefined ? 'sound' : 'broken']++;
      }
    }
  }
  expect(seen.broken).toBeGreaterThan(50);
  expect(seen.sound).toBeGreaterThan(4_000);
});
