import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'replay-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

describe('ironfleet replay', () => {
  /** A behaviour of two steps, which every boundary allows. */
  const allowed: CampaignFailure = {
    version: 1,
    service: 'lock',
    level: 'impl',
    config: { hosts: 2, retryPeriod: 10, compatible: false, hold: 0, maxEpoch: 100 },
    plan: { seed: 1, steps: 10, faults: NO_FAULTS },
    schedule: {
      events: [
        { step: 'a', clock: 5 },
        { step: 'b', clock: 6, receives: { src: 'a', back: 0 } },
      ],
    },
    refusal: { boundary: 'B1', clause: 'an invariant', message: 'refused' },
    length: 2,
  };
  const write = (name: string, content: unknown): string => {
    const path = join(folder, name);
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
    return path;
  };

  test('prints a behaviour step by step, and reports that it is allowed now', async () => {
    const { code, stdout } = await ironfleet('replay', write('allowed.json', allowed));
    expect(code).toBe(0);
    expect(stdout).toContain('B accept');
    expect(stdout).toContain('receives transfer(2) from A, sends locked(2) to A');
    expect(stdout).toContain('Every step is allowed now.');
  });

  test('the verdict in JSON says whether the behaviour matches an exported trace', async () => {
    const path = join(folder, 'exported.itf.json');
    await ironfleet('replay', write('exported.json', allowed), '--export', path);
    const replay = async (file: string) => {
      const { code, stdout } = await ironfleet('replay', file, '--json');
      return { code, ...JSON.parse(stdout) };
    };
    expect(await replay(path)).toMatchObject({ code: 0, verdict: 'allowed' });
    const trace = JSON.parse(readFileSync(path, 'utf8'));
    trace.states.push(trace.states.at(-1));
    const diverging = await replay(write('longer.itf.json', trace));
    expect(diverging).toMatchObject({ code: 1, verdict: 'refused', parting: { state: 3 } });
  });

  test('exits with 1 if the violation still occurs', async () => {
    const schedule = { events: [{ from: 'a', to: 'b', says: '00' }] };
    const { code, stdout } = await ironfleet(
      'replay',
      write('forged.json', { ...allowed, schedule }),
    );
    expect(code).toBe(1);
    expect(stdout).toContain('B4 (packets match specification): violation');
    expect(stdout).toContain('only hosts send under the names of hosts');
  });

  test('replays a protocol behaviour, with the steps of hosts and clients', async () => {
    const parameters = {
      maxLogLength: 7,
      maxBatchSize: 1,
      maxBatchBytes: 100,
      maxBatchDelay: 0,
      baselineViewTimeout: 100,
      heartbeatPeriod: 50,
      retryPeriod: 100,
      maxInteger: 1_000,
      maxCachedReplies: 10,
      durable: true,
      compatible: false,
    };
    const config = { replicas: 3, application: 'counter', clients: 1, parameters };
    const payload = { type: 'request', seqno: 1, request: '\0'.repeat(8) };
    const events = [
      { from: 'client1', to: 'a', says: payload },
      { step: 'a', action: 'receiveRequest', clock: 3, receives: { src: 'client1', back: 0 } },
      { step: 'a', action: 'startPhase1', clock: 4 },
      { step: 'b', action: 'promise', clock: 5, receives: { src: 'a', back: 0 } },
      { step: 'b', action: 'decide', clock: 5 },
      { restart: 'b' },
    ];
    const file = { ...allowed, service: 'rsl', level: 'protocol', config, schedule: { events } };
    const { code, stdout } = await ironfleet('replay', write('rsl.json', file));
    expect(code).toBe(0);
    const rows = stdout.split('\n').map((line) => line.trim().split(/ {2,}/));
    expect(rows).toContainEqual(['client1', 'sends request(#1) to A', '0 executed']);
    expect(rows).toContainEqual([
      '1',
      'A startPhase1',
      'sends 1a(ballot 1.0) to A B C',
      '0 executed',
    ]);
    expect(rows).toContainEqual([
      '2',
      'B promise',
      'receives 1a(ballot 1.0) from A, sends 1b(ballot 1.0, votes {} from operation 0) to A',
      '0 executed',
    ]);
    expect(rows).toContainEqual(['3', 'B restart', '0 executed']);
    expect(stdout).not.toContain('decide');
    expect(stdout).toContain('Every step is allowed now.');
  });

  test.each([
    ['nothing', undefined, 'could not read the failure file'],
    ['no-json', '{', 'it is not JSON'],
    ['other-service', { ...allowed, service: 'chess' }, '"chess", which is not built in'],
    ['bad-config', { ...allowed, config: { hosts: 0 } }, 'no configuration of lock'],
    ['bad-shape', { ...allowed, plan: 7 }, 'plan'],
    [
      'no-bytes',
      { ...allowed, schedule: { events: [{ from: 'm', to: 'a', says: 'xyz' }] } },
      'bytes are written in hexadecimal',
    ],
    [
      'no-message',
      { ...allowed, level: 'protocol', schedule: { events: [{ from: 'm', to: 'a', says: 7 }] } },
      '7 is not a message of lock',
    ],
    ['other-service-config', { ...allowed, service: 'rsl' }, 'no configuration of rsl'],
  ])('rejects the file %s with exit code 2', async (name, content, message) => {
    const path = content === undefined ? join(folder, name) : write(name, content);
    const { code, stderr } = await ironfleet('replay', path);
    expect(code).toBe(2);
    expect(stderr).toContain(message);
    expect(stderr.trim().split('\n')).toHaveLength(1);
  });
});
