import { expect, test } from 'vitest';
import { defineSystem } from './defineSystem.ts';
import { hasSecondParameter } from './secondParameter.ts';

test.each([
  ['a => f(a, a)', false],
  ['({ a, ...b }, ) => [a, b]', false],
  ['([a, b] = f(1, 2)) => a', false],
  ['({ a }, b = 0) => a', true],
  ['(...all) => all', true],
  ['({ view(a, b = 0) {} }).view', true],
])('%s', (source, expected) => {
  expect(hasSecondParameter(new Function(`return ${source}`)())).toBe(expected);
});

test('`induction` rejects a view whose memory has a default value', async () => {
  const system = defineSystem({
    name: 'highest',
    messages: {},
    initial: () => ({ n: 0 }),
    packetInvariants: {},
    spec: { view: ({ hosts }, before = 0) => Math.max(before, hosts[0].state.n), next: {} },
  });
  await expect(system.induction()).rejects.toThrow('takes the previous view');
});
