import { expect, test } from 'vitest';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { Random } from '../../simulator/random.ts';
import type { InternedHost } from '../described/describedMoves.ts';
import type { Position } from './episodes.ts';
import { Hazards } from './hazards.ts';
import { fieldsOf } from './projections.ts';
import { Tags } from './situations.ts';

const INITIAL = { role: 'follower', term: 0, log: [] as number[] };
type Changes = Partial<typeof INITIAL>;

const hostAt = (place: number, changes: Changes = {}) =>
  ({ place, seen: { name: 'abc'[place], state: { ...INITIAL, ...changes } } }) as InternedHost;

function positionOf(states: readonly Changes[], view?: readonly number[], others = {}): Position {
  const hosts = states.map((changes, place) => hostAt(place, changes));
  const state = { hosts, memory: { value: { view } } };
  return { state, delayed: [], ...others } as never;
}

/** Only packets to the second host have an effect. */
function newHazards(): Hazards {
  const { hosts } = positionOf([{}, {}, {}]).state;
  const hazards = new Hazards(fieldsOf(hosts, new Random(1)), new Tags(hosts), {
    changesReceiver: (_, { destination }) => destination === 1,
  });
  const trail = { move: { after: hosts[0], sends: [{}] } };
  hazards.stalePackets(positionOf([{}, {}, {}], undefined, { trail }));
  return hazards;
}

const sentIn = (term: number, type: string, destination = 1) => ({
  sender: hostAt(0, { term }),
  hasSenderRestarted: true,
  packet: { destination, value: { msg: { type } } },
});

const afterRestart = (now: Changes, packets: object) =>
  positionOf([now, {}, {}], undefined, { lastRestart: { move: { action: RESTART } }, ...packets });

test('a packet is stale once its sender has recovered with less than it had', () => {
  const hazards = newHazards();
  const counts = [{ term: 2 }, { term: 1 }, { term: 1, role: 'recovering' }].map(
    (now) => hazards.stalePackets(afterRestart(now, { delayed: [sentIn(2, 'vote')] })).alone.length,
  );
  expect(counts).toEqual([0, 1, 0]);
});

test('stale packets differ by their type and effect, and not by their numbers', () => {
  const hazards = newHazards();
  const [first, withOtherTerm, ...others] = [
    { delayed: [sentIn(2, 'vote')] },
    { delayed: [sentIn(7, 'vote')] },
    { delayed: [sentIn(2, 'append')] },
    { delayed: [sentIn(2, 'vote', 2)] },
    { received: sentIn(2, 'vote') },
  ].flatMap((packets) => hazards.stalePackets(afterRestart({}, packets)).alone);
  expect(withOtherTerm).toBe(first);
  expect(new Set([first, ...others]).size).toBe(4);
});

test('a stale packet that has an effect also counts with the phases of the other hosts', () => {
  const hazards = newHazards();
  const hashesOf = (role: string, destination: number) => {
    const others = { lastRestart: {}, delayed: [sentIn(2, 'vote', destination)] };
    return hazards.stalePackets(positionOf([{}, {}, { role }], undefined, others));
  };
  expect(hashesOf('leader', 1).alone).toEqual(hashesOf('follower', 1).alone);
  expect(hashesOf('leader', 1).inContext).not.toEqual(hashesOf('follower', 1).inContext);
  expect(hashesOf('leader', 2).inContext).toEqual([]);
});

test('a host lags if its log does not begin with the view', () => {
  const hazards = newHazards();
  const counts = [[1, 2, 3], [1], [1, 3]].map(
    (log) => hazards.laggingHosts(positionOf([{ log }, { log: [1, 2] }], [1, 2])).length,
  );
  expect(counts).toEqual([0, 1, 1]);
  expect(hazards.laggingHosts(positionOf([{ log: [7] }, {}], [1, 2]))).toEqual([]);
});

test('lagging hosts differ by their phase, their lead, and their rivals', () => {
  const hazards = newHazards();
  const hashOf = (first: Changes, third: Changes = {}) =>
    hazards.laggingHosts(positionOf([{ log: [1], ...first }, { log: [2] }, third], [2]))[0];
  expect(hashOf({ term: 3 })).toBe(hashOf({ term: 5 }));
  const hashes = [
    hashOf({}),
    hashOf({ term: 3 }),
    hashOf({ role: 'leader' }),
    hashOf({}, { log: [2] }),
  ];
  expect(new Set(hashes).size).toBe(hashes.length);
});
