// @module-tag deep
import { describe, expect, test } from 'vitest';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';

const induction = (...args: readonly string[]) => ironfleet('induction', ...args);

describe('ironfleet induction', () => {
  test('finds no counterexample for RSL, and reports how many states it tried', async () => {
    const { code, stdout } = await induction('rsl', '--states', '20');
    expect(stdout).toContain('No counterexample to induction was found.');
    expect(stdout).toMatch(/^20 states \(\d+ different\) and [\d,]+ steps from them/m);
    expect(code).toBe(0);
  });

  test('finds no counterexample for the hash table', async () => {
    const { code, stdout } = await induction('sht', '--states', '20');
    expect(stdout).toMatch(
      /^Hypothesis and conclusion: S1 S2 S3 .*; and B3 \(.*\) after each step\.$/m,
    );
    expect(stdout).toContain('No counterexample to induction was found.');
    expect(stdout).toMatch(/^20 states \(\d+ different\) and [\d,]+ steps from them/m);
    expect(code).toBe(0);
  });

  test('has the same result for the same seed', async () => {
    const run = async (seed: string) => {
      const { stdout, stderr } = await induction('rsl', '--states', '10', '--seed', seed, '--json');
      expect(stderr).toBe('');
      const { seconds: _, ...result } = JSON.parse(stdout);
      return result;
    };
    const result = await run('7');
    expect(result).toEqual(await run('7'));
    expect(result.actions).not.toEqual((await run('8')).actions);
    expect(result).toMatchObject({ states: 10, seed: 7, counterexample: null });
  });

  test('reports the invariants that an invariant depends on, and shows why', async () => {
    const { code, stdout } = await induction(
      'rsl',
      '--only',
      'R24',
      '--states',
      '300',
      '--seed',
      '2',
    );
    expect(stdout).toMatch(/^R24 +is preserved with (R12 )?(R14 )?R23 /);
    expect(stdout).toContain('R24 needs R23, because without it:');
    expect(stdout).toContain('COUNTEREXAMPLE to induction');
    expect(stdout).toMatch(/takes decide, and R24 no longer holds:/);
    expect(code).toBe(0);
  });

  test('prints help, and rejects wrong usage in one line', async () => {
    const help = await induction('--help');
    expect(help.stdout).toContain('is inductive if no step');
    expect(help.stdout).toContain('Examples:');
    expect(help.code).toBe(0);
    const unknown = await induction('primary-backup');
    expect(unknown.stderr).toMatch(
      /^ERROR - primary-backup has `clients`, .* use `ironfleet prove` or `ironfleet explore`\n$/,
    );
    expect(unknown.code).toBe(2);
    const unknownInvariant = await induction('rsl', '--only', 'R99');
    expect(unknownInvariant.stderr).toMatch(
      /^ERROR - there is no invariant R99; there are: B3 \(.*\) B4 \(.*\) R1 .*\n$/,
    );
    expect(unknownInvariant.code).toBe(2);
    const states = await induction('rsl', '--states', 'many');
    expect(states.stderr).toContain('It must be a whole number');
    expect(states.code).toBe(2);
  });
});
