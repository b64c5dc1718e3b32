import { describe, expect, test } from 'vitest';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';

describe('ironfleet campaign', () => {
  test.each([
    [
      ['campaign', 'chess'],
      'There is no system "chess". Give one of lock, rsl, primary-backup, sht, kv, store, coordination, sharding, members, availability, rollout, comparison, or',
    ],
    [['campaign', 'rsl', '--level', 'spec'], 'Allowed choices are impl, protocol, program.'],
    [['campaign', 'rsl', '--window', '0'], 'maxLogLength must be a whole number of at least 1'],
    [['campaign', 'rsl', '--view-timeout', '-5'], 'baselineViewTimeout must be a whole number'],
    [['campaign', 'rsl', '--batch', 'all'], 'It must be a whole number.'],
    [['campaign', 'rsl', '--application', 'chess'], 'there is no application "chess"'],
    [['campaign', 'rsl', '--compatible', '--durable'], 'the original cannot be durable'],
    [['campaign', 'rsl', '--compatible', '--window', '8'], 'window is at most 7'],
    [['campaign', 'rsl', '--hosts', '3', '--replicas', '5'], 'cannot be different'],
    [['campaign', 'lock', '--wrong', 'grants-to-itslef'], 'the nearest are grants-to-itself'],
    [['prove', 'lock', '--wrong', 'grants-to-itself'], "unknown option '--wrong'"],
    [['campaign', 'lock', '--wrong', 'grants-to-itself', '--corpus', 'found'], 'omit --corpus'],
    [['campaign', 'lokc'], 'did you mean lock?'],
    [['campaign', 'lock', '--window', '3'], '--window is an option of rsl; lock does not have it'],
    [['campaign', '--window=3', 'sht'], '--window is an option of rsl; sht does not have it'],
    [['campaign', 'rsl', '--no-administrators'], '--no-administrators is an option of sht'],
    [['campaign', 'sht', '--keys', '0'], 'keys must be from 1 to 10000, not 0'],
    [['campaign', 'sht', '--max-seqno', 'many'], 'It must be a whole number.'],
    [['campaign', 'lock', '--runs', 'many'], 'It must be a whole number of at least 1.'],
    [['campaign', 'lock', '--hosts', '99'], 'It must be a whole number from 1 to 26.'],
    [
      ['campaign', 'lock', '--junit', 'package.json/x.xml'],
      'could not write the JUnit file to package.json/x.xml: it is not a folder',
    ],
    [['campaign', 'lock', '--rnus', '5'], "unknown option '--rnus'"],
    [['explore'], "missing required argument 'system'"],
    [['champaign'], "unknown command 'champaign'"],
  ])('rejects %j with exit code 2 and an explanation', async (args, message) => {
    const { code, stdout, stderr } = await ironfleet(...args);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toContain(message);
  });

  test('has a general help that fits on one screen, and a separate help for each system', async () => {
    const [generalHelp, shtHelp] = await Promise.all([
      ironfleet('campaign', '--help'),
      ironfleet('campaign', 'sht', '--help'),
    ]);
    expect([generalHelp.code, shtHelp.code]).toEqual([0, 0]);
    const lines = generalHelp.stdout.split('\n');
    expect(lines.length).toBeLessThan(44);
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(80);
    for (const part of ['--seed', 'Systems:', '  lock  ', './ring.ts', 'exit code'])
      expect(generalHelp.stdout).toContain(part);
    expect(generalHelp.stdout).not.toContain('--keys');
    expect(shtHelp.stdout).toContain('Options of sht:');
    expect(shtHelp.stdout).toContain('--keys <count>');
    expect(shtHelp.stdout).toContain('--no-administrators');
  });
});
