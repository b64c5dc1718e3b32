import { expect, test } from 'vitest';
import viewstamped from '../examples/viewstamped.ts';
import viewstampedHost from '../examples/viewstampedHost.ts';

test('a batching, compacting host refines Viewstamped Replication', () => {
  expect(() => viewstampedHost.check({ seed: 1, runs: 30 })).not.toThrow();
});

const { none, ...mistakes } = viewstamped.description.settings.wrong;

test.each(Object.keys(mistakes))('the mistake %s is found', { tags: ['deep'] }, (wrong) => {
  const settings = { wrong, chunk: 2 };
  expect(() => viewstamped.check({ seed: 1, runs: 2_000, settings })).toThrow('✗ violation');
});
