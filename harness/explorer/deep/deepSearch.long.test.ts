// @module-tag deep
import { expect, test } from 'vitest';
import epaxos from '../../examples/epaxos.ts';

test("a default check finds EPaxos's bug, and reports how to repeat that", () => {
  const check = () => epaxos.check({ seed: 1, settings: { wrong: 'one-ballot' } });
  expect(check).toThrow(/✗ violation[\s\S]*Repeat it with check\(\{.*runs: 300/);
});
