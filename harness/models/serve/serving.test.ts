import { expect, test } from 'vitest';
import { compile } from '../compile/compile.ts';
import { serverDefinitionOf } from './serving.ts';

test('a host lists the names of its steps, so that their counters start at 0', () => {
  const { createHost } = serverDefinitionOf(
    compile({
      name: 'counter',
      hosts: 1,
      messages: { add: {} },
      initial: () => ({}),
      on: { add() {} },
      timers: { tock() {} },
      implementation: { create: () => ({ receive() {} }), state: () => ({}) },
      invariants: {},
    }),
  );
  const { actionNames } = createHost('a', ['a'], {}).status;
  expect(new Set(actionNames)).toEqual(new Set(['add', 'tock', 'idle', 'ignore']));
});
