import { expect, test } from 'vitest';
import { publicationsIn } from './publications.ts';

test.for([
  ['bull:mail:waiting', 'wake-ups'],
  ['{bull}:mail:events', 'wake-ups'],
  ['bq:mail:events', 'wake-ups'],
  ['bull-market', undefined],
  ['bq.exports', undefined],
])('the reason to omit a message to %s is %s', ([channel, reason]) => {
  const output = [
    { type: 'wire', event: { type: 'statement', text: `PUBLISH ${channel} 1` } },
    { type: 'wire', event: { type: 'result', outcome: 'ok', text: '1' } },
  ];
  const steps = [{ program: 'cache', connection: { number: 1 }, output }];
  const [message] = publicationsIn(steps, () => 'redis');
  expect(message.omissionReason).toBe(reason);
});
