import { expect, test } from 'vitest';
import { limitsOfVisits } from '../../refinement/framework/linearizability.ts';
import { StoreCalls } from '../../refinement/rsl/histories/store.ts';
import { encodeReply, encodeRequest } from '../../spec/apps/storeMessages.ts';
import { Stopped } from '../simulator/supervision/stepTimeout.ts';
import { ProgramChecker } from './programChecker.ts';

const add = (amount) => encodeRequest({ type: 'add', key: 'k', amount });

/** No subset of the unanswered even amounts explains the last sum, which a search must find out for each. */
const HISTORY = {
  newModel: () => new StoreCalls(),
  calls: [
    ...Array.from({ length: 12 }, (_, index) => ({
      original: { client: `c${index}`, startStep: 0 },
      request: add(2n << BigInt(index)),
    })),
    {
      original: { client: 'last', startStep: 1, endStep: 2 },
      request: add(2n),
      reply: encodeReply({ type: 'number', number: 1n }),
    },
  ],
};

function checkWith(fields) {
  const checker = Object.assign(new ProgramChecker(), fields);
  checker.steps.push({ time: 0 }, { time: 1 }, { time: 2 });
  return checker.checkHistory(HISTORY);
}

test('a history that exceeds the limits is undecided', () => {
  const historyLimits = limitsOfVisits(300);
  expect(checkWith({ historyLimits })).toEqual({ calls: 1, undecided: 1 });
});

test('a long search polls the signal, and stops when it is aborted', () => {
  const historyLimits = limitsOfVisits(3_000_000);
  expect(() => checkWith({ historyLimits, signal: { aborted: true } })).toThrow(Stopped);
});
