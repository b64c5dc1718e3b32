import { expect, test } from 'vitest';
import { INITIAL_TIME, timeAfter } from './worldTime.ts';

test("the estimated time of real servers counts from the first one's start, not from its first step", () => {
  const readings = [
    { host: 0, now: 400 },
    { host: 1, now: 300 },
    { host: 1, now: 350 },
    { host: 0, now: 420 },
  ];
  let world = INITIAL_TIME;
  const times = readings.map((reading) => {
    world = timeAfter(world, { action: 'tick', ...reading }, undefined);
    return world.time;
  });
  expect(times).toEqual([400, 400, 450, 450]);
});
