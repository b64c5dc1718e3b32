import { describe, expect, test } from 'vitest';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';

const explore = (...args: readonly string[]) => ironfleet('explore', ...args);

describe('ironfleet explore', () => {
  test('is green for the lock', async () => {
    const { code, stdout } = await explore('lock', '--hosts', '4', '--epochs', '8');
    expect(stdout).toContain('The search was exhaustive.');
    expect(stdout).toContain('in every fair behaviour');
    expect(code).toBe(0);
  });

  test('shows how one lost transfer stops the original', async () => {
    const { code, stdout } = await explore('lock', '--compatible');
    expect(stdout).toContain('A grant → B: transfer(2)');
    expect(stdout).toContain('and then nothing happens for ever, which is fair.');
    expect(code).toBe(1);
    const safetyOnly = await explore('lock', '--compatible', '--no-liveness');
    expect(safetyOnly.code).toBe(0);
    expect(safetyOnly.stdout).toContain('Liveness: not checked');
  });

  test('shows how a mutant violates the specification when invariants are off', async () => {
    const wrong = ['sht', '--wrong', 'still-has-what-it-hands-on'];
    const { code, stdout } = await explore(...wrong, '--no-invariants');
    expect(stdout).toContain('with a mistake: still has what it hands on');
    expect(stdout).toContain('only sets change the table, each only its key');
    expect(stdout).toContain(
      'Checked in every state and step: B3 (protocol refines specification), B4 (packets match specification).',
    );
    expect(stdout).toMatch(/^ +5 {2}A set → client1: 1:reply\(0,"x"\)$/m);
    expect(code).toBe(1);
    const json = JSON.parse((await explore(...wrong, '--json')).stdout);
    expect(json.instances).toHaveLength(1);
    expect(json).toMatchObject({ wrong: wrong[2], refused: true });
  });

  test('lists mutants', async () => {
    const { code, stdout } = await explore('lock', '--wrong', 'list');
    expect(stdout.split('\n')).toContain('grants-to-a-stranger');
    expect(code).toBe(0);
    const unknown = await explore('lock', '--wrong', 'grants-to-strangers');
    expect(unknown.stderr).toContain('There is no mistake "grants-to-strangers"; the nearest are');
    expect(unknown.code).toBe(2);
  });

  test('reports which bound stopped the search', async () => {
    const { code, stdout } = await explore('lock', '--max-states', '50', '--json');
    const result = JSON.parse(stdout);
    expect(result).toMatchObject({ complete: false, bounds: [{ bound: 'maxStates' }] });
    expect(result.instance).toEqual({
      hosts: 3,
      epochs: 20,
      compatible: false,
      durable: true,
    });
    expect(result.liveness).toEqual({ holds: null, reason: 'not all states are known' });
    expect(code).toBe(0);
  });

  test('prints help, and rejects wrong usage in one line', async () => {
    const help = await explore('--help');
    expect(help.stdout).toContain('--max-states');
    expect(help.stdout).not.toContain('--ballots');
    expect(help.stdout.split('\n').length).toBeLessThan(41);
    expect(help.code).toBe(0);
    const rslHelp = await explore('rsl', '--help');
    expect(rslHelp.stdout).toContain('--ballots');
    expect(rslHelp.stdout).toMatch(/succession +the first leader has stopped/);
    const unknown = await explore('locks');
    expect(unknown.stderr).toContain('ERROR - There is no system "locks"; did you mean lock?');
    expect(unknown.code).toBe(2);
    const wrong = await explore('lock', '--hosts', 'three');
    expect(wrong.stderr).toContain('It must be a whole number.');
    expect(wrong.code).toBe(2);
  });

  test('is green for a part of RSL, and reports the savings of symmetry reduction', async () => {
    const { code, stdout } = await explore('rsl', '--part', 'agreement', '--ballots', '2');
    expect(stdout).toContain('agreement: 3 replicas, 1 operation, 2 ballots');
    expect(stdout).toMatch(/without startEpoch, suspect, .*sendHeartbeat: /);
    expect(stdout).toMatch(/4,209 states \(for 21,121: 5\.0 times as many\)/);
    expect(stdout).toContain('No violation was found, and the search was complete.');
    expect(code).toBe(0);
    const size = ['--part', 'agreement', '--replicas', '2', '--ballots', '2', '--json'];
    const [reduced] = JSON.parse((await explore('rsl', ...size)).stdout).instances;
    const unreduced = await explore('rsl', ...size, '--no-symmetry');
    const [instance] = JSON.parse(unreduced.stdout).instances;
    expect(instance).toMatchObject({
      distinctStates: reduced.standFor,
      standFor: reduced.standFor,
      complete: true,
    });
    expect(reduced.distinctStates).toBeLessThan(reduced.standFor);
  });

  test('checks that requests are eventually executed', async () => {
    const singleReplica = ['--part', 'service', '--replicas', '1'];
    const { code, stdout } = await explore('rsl', ...singleReplica);
    expect(stdout).toContain('executes every operation, in every fair behaviour');
    expect(code).toBe(0);
    const safetyOnly = await explore('rsl', ...singleReplica, '--no-liveness');
    expect(safetyOnly.stdout).not.toContain('fair behaviour');
    expect(safetyOnly.stdout).toContain('Liveness: not checked because it was not requested.');
  });

  test('is green for a part of the hash table, where keys eventually arrive', async () => {
    const { code, stdout } = await explore('sht', '--part', 'lossy');
    expect(stdout).toContain('admin1 to a: 1:shard([0,2),b)');
    expect(stdout).toContain('keys go where they are ordered to, in every fair behaviour');
    expect(stdout).toContain('No violation was found, and the search was complete.');
    expect(code).toBe(0);
    const bounded = await explore('sht', '--max-states', '50', '--jobs', '1', '--json');
    const { instances, refused } = JSON.parse(bounded.stdout);
    expect(instances.length).toBeGreaterThan(5);
    expect(instances[0]).toMatchObject({ complete: false, bounds: [{ bound: 'maxStates' }] });
    expect([bounded.code, refused]).toEqual([0, false]);
  });

  test('reports which bound stopped the search of RSL', async () => {
    const args = ['--part', 'log', '--max-states', '100', '--jobs', '1', '--json'];
    const { code, stdout } = await explore('rsl', ...args);
    const { instances, refused } = JSON.parse(stdout);
    expect(instances).toHaveLength(2);
    expect(instances[0]).toMatchObject({ complete: false, bounds: [{ bound: 'maxStates' }] });
    expect([code, refused]).toEqual([0, false]);
  });

  test.each([
    [['rsl', '--replicas', '0'], 'no such service: there must be at least one replica'],
    [['rsl', '--part', 'paxos'], 'there is no part "paxos" of rsl; the parts are: agreement, log'],
    [['rsl', '--part', 'catch-up', '--replicas', '2'], 'catch-up needs at least 3 replicas'],
    [['rsl', '--part', 'service', '--ballots', '2'], 'service has at most 1 ballot'],
    [['rsl', '--hosts', '3'], '--hosts is an option of lock; rsl does not have it'],
    [['lock', '--ballots', '3'], '--ballots is an option of rsl; lock does not have it'],
    [['lock', '--hosts', '27'], '--hosts must be a whole number from 1 to 26'],
    [['sht', '--part', 'paxos'], 'there is no part "paxos" of sht; the parts are: hand-over,'],
    [['sht', '--replicas', '3'], '--replicas is an option of rsl; sht does not have it'],
    [['sht', '--no-symmetry'], '--no-symmetry is an option of rsl; sht does not have it'],
    [['lock', '--compatible', '--durable'], 'hosts of the original IronFleet never restart'],
    [['lock', '--no-symmetry'], '--no-symmetry is an option of rsl; lock does not have it'],
    [['rsl', '--restarts', 'many'], 'It must be a whole number.'],
  ])('rejects %j', async (args, reason) => {
    const { code, stdout, stderr } = await explore(...args);
    expect(stderr).toContain(reason);
    expect([code, stdout]).toEqual([2, '']);
  });
});
