import { expect, test } from 'vitest';
import { findHostAction } from '../../campaign/counterexamples/sourceLocation.ts';
import { NEW_LEADER } from '../site/life/rsl.ts';
import { MOVING_KEY } from '../site/life/sht.ts';
import { stepsOf } from '../site/life/walkthrough.ts';
import { linkToAction } from './lifePages.ts';

test.each([
  ['proposeVoted', { action: 'proposeBatch' }, 'its step is "proposeVoted"', NEW_LEADER],
  [
    'collectPromise',
    { receives: '1b(ballot 1.1, votes {} from operation 0)' },
    '{operation 0: [01#1] in ballot 1.0}',
    NEW_LEADER,
  ],
  ['vote', { spec: 'x = 1' }, 'its step is "vote"', NEW_LEADER],
  ['execute', { replies: '' }, 'its step is "execute, replies reply(#1)"', NEW_LEADER],
  ['serve', { spec: '' }, 'leads to 1 executed', MOVING_KEY],
])('a script fails if it claims of %s: %j', (action, claim, message, walkthrough) => {
  const steps = stepsOf(walkthrough).map((step) =>
    'action' in step && step.action === action ? { ...step, ...claim } : step,
  );
  expect(() => walkthrough.run(steps)).toThrow(message);
});

test('a script fails if a host never takes the step', () => {
  expect(() => MOVING_KEY.run([{ host: 'b0', action: 'adopt' }])).toThrow('takes no such step');
});

test.each(['ignore', 'adopt'])(
  '%s gets no link, because not exactly one function of a replica takes it',
  (action) => {
    expect(() => linkToAction('impl/rsl', findHostAction, action)).toThrow(
      'must have one definition',
    );
  },
);

test.each(['get', 'set', 'redirect'])(
  '%s links to its handler, not to a message of that type',
  (action) => {
    expect(linkToAction('impl/sht', findHostAction, action)).toContain('answerSingle');
  },
);
