import { expect, test } from 'vitest';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { firstBroken, invariantCheck } from '../../../../refinement/framework/invariantCheck.ts';
import { RESTART, type SystemStep } from '../../../../refinement/framework/systemRefinement.ts';
import type { Ghost } from '../../../../refinement/rsl/ghost.ts';
import type { Verdict } from '../../../../spec/framework/verdict.ts';
import { actsIn, stateAfter } from '../../../search/induction/event.ts';
import { Induction } from '../../../search/induction/induction.ts';
import type { View } from '../../../search/induction/laws.ts';
import { newPackets } from '../../../search/induction/systemState.ts';
import { walk } from '../../../search/induction/walk.ts';
import { Random } from '../../../simulation/random.ts';
import { MUTATIONS } from '../mistakes.ts';
import type { RslRefinement } from './model.ts';
import { rslModel, SMALL_CONFIGS, type SmallConfig } from './model.ts';

/** What is asked of a step as a monitor asks it, which looks only at what the step can have broken. */
function askedAfter(
  laws: RslRefinement,
  before: View<Replica, Message, Ghost>,
  act: SystemStep<Replica, Message>,
): Verdict {
  const { host, action, step } = act;
  const ghost = laws.act(laws.copy(before.ghost), act);
  const whole = { states: stateAfter(before, act).hosts, ghost };
  const [s, t] = [laws.spec(before.ghost), laws.spec(ghost)];
  const hosts = invariantCheck(laws.hostInvariants);
  const packets = invariantCheck(laws.packetInvariants);
  return (
    (s === t ? undefined : laws.next(s, t))
    ?? (action === RESTART
      ? undefined
      : firstBroken(invariantCheck(laws.stepInvariants), act.before, step.state))
    ?? firstOf(s === t ? [host] : whole.states.keys(), (place) =>
      firstBroken(hosts, whole.states[place] as Replica, whole, place),
    )
    ?? firstBroken(invariantCheck(laws.systemInvariants), whole)
    ?? firstOf(
      newPackets(before.sent, step.sends),
      (sent) => laws.correspondence(sent, ghost) ?? firstBroken(packets, sent, whole),
    )
  );
}

function firstOf<T>(items: Iterable<T>, check: (item: T) => Verdict): Verdict {
  for (const item of items) {
    const refusal = check(item);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

test('what a step breaks is found where it is looked for after a step, and nothing else is', () => {
  const seen = { sound: 0, broken: 0 };
  const mistakes = MUTATIONS.filter(({ name }) =>
    /^(promises|votes|keeps|proposes|adopts|counts|restart:|executes) /.test(name),
  );
  // States are drawn with the right protocol: it takes long to learn what those of another can be.
  const walks = SMALL_CONFIGS.map((config) => walk(new Induction(rslModel(config)), new Random(1)));
  for (const [place, { name, change }] of mistakes.entries()) {
    const config = SMALL_CONFIGS[place % SMALL_CONFIGS.length] as SmallConfig;
    const model = rslModel(config, (sound) => ({ ...sound, protocol: change(sound.protocol) }));
    const induction = new Induction(model);
    const states = walks[place % walks.length] as (typeof walks)[number];
    for (let left = 10; left > 0; left--) {
      const view = induction.view(states.next().value);
      for (const act of actsIn(model.refinement.protocol, view, model.times)) {
        const broken = induction.broken(view, act);
        const found = askedAfter(model.refinement, view, act);
        if ((broken === undefined) !== (found === undefined)) {
          expect([name, act.action, found]).toEqual([name, act.action, broken]);
        }
        seen[broken === undefined ? 'sound' : 'broken']++;
      }
    }
  }
  expect(seen.broken).toBeGreaterThan(50);
  expect(seen.sound).toBeGreaterThan(4_000);
});
