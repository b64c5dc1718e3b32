import { expect, test } from 'vitest';
import { EventList, withNamesSwapped, withoutNumbered } from './shrinkEvents.ts';

const step = (name, src, back = 0) => ({
  step: name,
  clock: 0,
  ...(src && { receives: { src, back } }),
});

/** Host a sends three packets to b, one per step. b receives the second and notifies c. */
const ALL = [step('a'), step('a'), step('a'), step('b', 'a', 1), step('c', 'b')];
const SENT = [['a>b'], ['a>b'], ['a>b'], ['b>c'], []];

const without = (...removed) =>
  new EventList(ALL, SENT).filter((_, index) => !removed.includes(index));

test('hosts still receive the same packets when other events are removed', () => {
  expect(without(0)).toEqual(ALL.slice(1));
  expect(without(2)).toEqual([step('a'), step('a'), step('b', 'a', 0), step('c', 'b')]);
});

test('removing a send also removes its receive and everything that depends on it', () => {
  expect(without(1)).toEqual([step('a'), step('a')]);
});

test('the causal past of the last event has no later step of a sender, and no other host', () => {
  const all = [{ restart: 'd' }, { restart: 'b' }, ...ALL];
  const events = new EventList(all, [[], [], ...SENT]);
  const pastWithout = (removed) =>
    events.filter(events.inCausalPast((_, index) => index !== removed));
  expect(pastWithout(-1)).toEqual([all[1], step('a'), step('a'), step('b', 'a'), step('c', 'b')]);
  expect(pastWithout(3)).toEqual([]);
});

test('a replayed packet still refers to the same original', () => {
  const repeats = { from: 'eve', to: 'c', repeats: { src: 'a', dst: 'b', back: 2 } };
  const events = new EventList([...ALL.slice(0, 3), repeats], [...SENT.slice(0, 3), ['eve>c']]);
  const withBack = (back) => ({ ...repeats, repeats: { ...repeats.repeats, back } });
  expect(events.filter((_, index) => index !== 1).at(-1)).toEqual(withBack(1));
  expect(events.filter((_, index) => index !== 0)).toHaveLength(2);
});

test('swaps host names in events and messages, including binary names', () => {
  expect(
    withNamesSwapped([step('a', 'c'), { from: 'x', to: 'c', says: { to: 'a' } }], ['a', 'c']),
  ).toEqual([step('c', 'a'), { from: 'x', to: 'a', says: { to: 'c' } }]);
  const send = (bytes) => [{ from: '01', to: 'f0', says: bytes }];
  expect(withNamesSwapped(send('0ff002f0'), ['f0', 'b0'])).toEqual([
    { from: '01', to: 'b0', says: '0fb002b0' },
  ]);
});

test('sequence numbers stay consecutive when a message is removed', () => {
  const send = (message, to = 'b') => ({ from: 'x', to, says: message });
  const numbered = (seqno) => send({ type: 'single', seqno });
  const all = [numbered(1), step('b', 'x'), numbered(2), send({ type: 'single', seqno: 1 }, 'c')];
  const sent = [['x>b'], [], ['x>b'], ['x>c']];
  expect(withoutNumbered(new EventList(all, sent), 0)).toEqual([numbered(1), all[3]]);
  for (const index of [1, 2, 3]) {
    expect(withoutNumbered(new EventList(all, sent), index)).toBeUndefined();
  }
  const bytes = (seqno) => send(`${'0'.repeat(16)}${'0'.repeat(13)}${seqno}ff`);
  const events = new EventList(
    [bytes('100'), bytes('100'), send('00')],
    [['x>b'], ['x>b'], ['x>b']],
  );
  expect(withoutNumbered(events, 0)).toEqual([bytes('0ff'), send('00')]);
});
