import { expect, test } from 'vitest';
import { LockHost } from '../../../impl/lock/host.ts';
import { lockRefinement } from '../../../refinement/lock/service.ts';
import { catchViolation } from '../../dev/testing/checkers/catchViolation.ts';
import { checkArbitraryStates } from './arbitraryStates.ts';

const RING = ['a', 'b'];
const PARAMETERS = { maxEpoch: 100, retryPeriod: 10, compatible: false };

/** A host that corrupts its epoch after each step. */
class WrongEpochHost extends LockHost {
  step(io, wake) {
    const action = super.step(io, wake);
    this.epoch = 99;
    return action;
  }
}

test('a violation from an arbitrary state shows the required change, then the rest of the state', () => {
  const impl = new WrongEpochHost('a', RING, { ...PARAMETERS, hold: 0 });
  Object.assign(impl, { held: true, epoch: 5 });
  const state = {
    constants: { me: 'a', ring: RING, parameters: PARAMETERS },
    held: true,
    epoch: 5,
    offeredAt: undefined,
  };
  const refinement = lockRefinement(RING, PARAMETERS);
  const setup = { host: 0, impl, state, packet: undefined, clock: 30 };
  const violation = catchViolation(() => checkArbitraryStates({ refinement, situations: [setup] }));
  expect(violation.place.step).toBe(0);
  expect(violation.message.split('\n').slice(-7)).toEqual([
    '    actual    99',
    '    woken by  its deadline, at 30 by its clock',
    '    the step must change',
    '      .held  true → false',
    '      .offeredAt  nothing → 30',
    '    other fields that differ from the initial state',
    '      .epoch  5',
  ]);
});
