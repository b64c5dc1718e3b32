// @module-tag deep
import { expect, test } from 'vitest';
import { ironfleet } from '../../dev/testing/serverProcess.ts';

test('explore has the same results sequentially and in parallel', async () => {
  const explore = async (...args: readonly string[]) => {
    const { code, stdout } = await ironfleet(
      'explore',
      'rsl',
      '--part',
      'election',
      '--max-states',
      '2000',
      ...args,
    );
    return { code, stdout: stdout.replaceAll(/[\d.]+ s\b|[\d,]+ states\/s/g, '…') };
  };
  const parallel = await explore('--jobs', '2');
  expect(parallel.stdout.match(/^election: /gm)).toHaveLength(2);
  expect(parallel).toEqual(await explore('--jobs', '1'));
});

test('a system explains its own options', async () => {
  const args = ['dist/harness/examples/membership.js', '--wrong', 'window'];
  const { code, stderr } = await ironfleet('explore', ...args);
  expect(stderr).toMatch(/^ERROR - There is no wrong rule "window"; give one of old-quorum,/);
  expect(code).toBe(2);
});
