import { expect, test } from 'vitest';
import { warmUntilSteady } from './warmUp.ts';

test('a warm-up outlasts a dip, and ends when the rate stops rising', async () => {
  const rates = [200, 340, 300, 320, 570, 800, 810, 790, 820, 780, 1];
  expect(await warmUntilSteady(async () => rates.shift() ?? 0, { windowMs: 1 })).toBe(800);
  expect(rates).toEqual([1]);
});

test('a warm-up ends even if the rate keeps rising', async () => {
  let windows = 0;
  await warmUntilSteady(async () => 2 ** windows++, { windowMs: 1 });
  expect(windows).toBe(20);
});
