import { expect, test } from 'vitest';
import { serverDefinitionOf } from './serving.ts';

test('a host lists the names of its steps, so that their counters start at 0', () => {
  const { createHost } = serverDefinitionOf({
    name: 'counter',
    hosts: 1,
    messages: { add: {} },
    initial: () => ({}),
    on: { add() {} },
    timers: { tock() {} },
    implementation: { create: () => ({ receive() {} }), state: () => ({}) },
  });
  const { actionNames } = createHost('a', ['a'], {}).status;
  expect(new Set(actionNames)).toEqual(new Set(['add', 'tock', 'idle', 'ignore']));
});
