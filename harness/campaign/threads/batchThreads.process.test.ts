// @module-tag deep
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { StopFlag } from './stopFlag.ts';

/** Worker threads run the compiled code. */
const DIST = new URL('../../../dist/harness/', import.meta.url);

/** A system whose hosts count to two and then loop forever. */
const COUNTING = `
import { defineSystem } from '${new URL('index.js', DIST).href}';
export default defineSystem({
  name: 'counting',
  hosts: 1,
  messages: {},
  initial: () => ({ count: 0 }),
  actions: {
    count({ state, update }) {
      while (state.count === 2);
      update({ count: state.count + 1 });
    },
  },
  on: {},
  invariants: { 'no host counts to three': ({ hosts }) => hosts.every((h) => h.state.count < 3) },
});
`;

const TIMEOUTS = { batch: 1_000, batchAtEnd: 500, carefulBatch: 60_000, step: 100 };

const folder = testFolder();
let module = '';
beforeAll(() => {
  module = join(folder, 'counting.mjs');
  writeFileSync(module, COUNTING);
});

async function run(
  interrupt: { readonly aborted: boolean },
  timeouts: typeof TIMEOUTS,
  system = module,
) {
  const { BatchThreads, SharedThreads } = (await import(
    new URL('campaign/threads/batchThreads.js', DIST).href
  )) as typeof import('./batchThreads.ts');
  const [search, shrinking] = [new StopFlag(), new StopFlag()];
  const threads = new BatchThreads(
    new SharedThreads(new URL('registry/batchThread.js', DIST)),
    1,
    { search, shrinking, interrupt },
    timeouts,
  );
  try {
    return await threads.run({ system, level: 'protocol', options: {}, seed: 1, runs: 5 });
  } finally {
    await threads.close();
  }
}

test('reports a non-terminating step as a violation', async () => {
  const { failure, tally } = await run({ aborted: false }, TIMEOUTS);
  expect(failure?.refusal.message).toContain('violation at step 2, a count\n  ✗ a step ends\n');
  expect(tally.behaviours).toBe(1);
});

test('does not wait for a hung thread after an interrupt', async () => {
  const { tally } = await run({ aborted: true }, { ...TIMEOUTS, batch: 60_000 });
  expect(tally.behaviours).toBe(0);
});

test('reports an infinite loop in `initial`', async () => {
  const system = join(folder, 'initial.mjs');
  writeFileSync(
    system,
    COUNTING.replace(
      '() => ({ count: 0 })',
      '({ choose }) => { if (choose([false, true])) for (;;); return { count: 0 }; }',
    ),
  );
  const timeouts = { ...TIMEOUTS, batch: 200, carefulBatch: 200 };
  await expect(run({ aborted: false }, timeouts, system)).rejects.toThrow('such as `initial`');
});
