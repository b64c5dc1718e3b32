import { expect, test } from 'vitest';
import { ironfleet } from '../../testing/serverProcess.ts';

test('explore finds the same of several instances, one by one and at once', async () => {
  const told = async (...args: readonly string[]) => {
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
  const atOnce = await told('--jobs', '2');
  expect(atOnce.stdout.match(/^election: /gm)).toHaveLength(2);
  expect(atOnce).toEqual(await told('--jobs', '1'));
});

test('a system explains its own options', async () => {
  const args = ['dist/harness/examples/membership.js', '--wrong', 'window'];
  const { code, stderr } = await ironfleet('explore', ...args);
  expect(stderr).toMatch(/^ERROR - There is no wrong rule "window"; give one of old-quorum,/);
  expect(code).toBe(2);
});
