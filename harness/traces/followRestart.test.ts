import {
  appendFileSync,
  copyFileSync,
  readFileSync,
  renameSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { LockHost } from '../../impl/lock/host.ts';
import { marshal } from '../../impl/lock/messages.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import type { Host } from '../../protocol/lock/host.ts';
import { lockRefinement } from '../../refinement/lock/service.ts';
import { RECORDED_HOSTS, RecordedLock } from '../dev/testing/hosts/recordedHosts.ts';
import { type EditableTraceLine, forge, withDirectory } from '../dev/testing/hosts/traces.ts';
import { checkTracesOf, type TraceReport } from './checkTraces.ts';
import { type TracedService, tracedService } from './tracedService.ts';

const SCHEMAS = {
  state: z
    .strictObject({ held: z.boolean(), epoch: z.int(), offeredAt: z.int().optional() })
    .transform(({ held, epoch, offeredAt }) => ({ held, epoch, offeredAt })),
  parameters: z.strictObject({
    maxEpoch: z.int(),
    retryPeriod: z.int(),
    compatible: z.boolean(),
  }),
};

/** The lock service with durable hosts. */
const DURABLE = tracedService(SCHEMAS, (hosts, parameters) => {
  const refinement = lockRefinement(hosts, parameters);
  const restart = ({ constants, held, epoch }: Host): Host => ({
    constants,
    held,
    epoch,
    offeredAt: held || epoch === 0 ? undefined : 0,
  });
  return { ...refinement, protocol: { ...refinement.protocol, restart } };
});

const MEMORY_ONLY = tracedService(SCHEMAS, lockRefinement);

const [A = ''] = RECORDED_HOSTS;
const TRANSFER = { src: A, bytes: marshal({ type: 'transfer', epoch: 2 }) };

/** Runs a scenario and checks its traces. */
const runAndCheck = (
  scenario: (lock: RecordedLock) => void,
  {
    service = DURABLE,
    change,
  }: { service?: TracedService; change?: (lines: EditableTraceLine[]) => void } = {},
): TraceReport =>
  withDirectory((directory) => {
    const lock = new RecordedLock(directory, 0);
    scenario(lock);
    lock.close();
    if (change !== undefined) forge(lock.paths[1] ?? '', change);
    return checkTracesOf({ IronLock: service }, lock.paths, false, undefined, undefined, true);
  });

const hostOf = ({ hosts }: RecordedLock, index: number): LockHost => hosts[index] as LockHost;

/**
 * Kills the second host after it has written its acceptance of the lock to disk, but before it records the step. It
 * restarts in the state `recovered`, with all writes up to `write`.
 */
const killBeforeRecording =
  (write: number, recovered: { readonly held: boolean; readonly epoch: number }) =>
  (lock: RecordedLock): void => {
    lock.post(A, RECORDED_HOSTS[1] ?? '', TRANSFER.bytes);
    while (hostOf(lock, 0).held) lock.runHost(0);
    lock.writers[1]?.noteWrite(1, [TRANSFER]);
    lock.restartWith(1, write, recovered);
    lock.run(30);
  };

describe('a restarted server', () => {
  test('resumes its trace, both after a torn line and after a clean shutdown', () => {
    const report = runAndCheck((lock) => {
      lock.run(40);
      lock.restartWith(0, 0, hostOf(lock, 0), true);
      lock.run(40);
      lock.writers[2]?.writeAll();
      appendFileSync(lock.paths[2] ?? '', '{"action":"acc');
      lock.restartWith(2, 0, hostOf(lock, 2));
      lock.run(40);
    });
    expect(report.violation).toBeUndefined();
    expect(report.checked.B5).toBe(2);
    expect(report.traces.map(({ ended }) => ended)).toEqual([true, true, true]);
    expect(report.steps).toBe(report.traces.reduce((sum, { steps }) => sum + steps, 0));
    expect(report.steps).toBeGreaterThan(100);
  });

  test('continues in a new file after rotation, and the concatenated files form its trace', () => {
    withDirectory((directory) => {
      const lock = new RecordedLock(directory, 0);
      const [a = '', b = '', c = ''] = lock.paths;
      const check = (path: string) => checkTracesOf({ IronLock: DURABLE }, [a, path, c]);
      const restart = (): void => {
        lock.restartWith(1, 1, hostOf(lock, 1), true);
        lock.run(20);
      };
      lock.writers[1]?.noteWrite(1);
      lock.run(20);
      renameSync(b, `${b}.1`);
      restart();
      lock.writers[1]?.writeAll();
      copyFileSync(b, `${b}.2`);
      truncateSync(b);
      lock.run(20);
      restart();
      lock.close();
      for (const part of [b, `${b}.2`])
        expect(() => check(part)).toThrow(/lacks its first part.* cat /);
      const combined = join(directory, 'whole');
      writeFileSync(combined, '');
      for (const part of [`${b}.1`, `${b}.2`, b]) appendFileSync(combined, readFileSync(part));
      const { violation, checked, traces } = check(combined);
      expect([violation, checked.B5, traces[1]?.ended]).toEqual([undefined, 2, true]);
      appendFileSync(combined, readFileSync(a));
      expect(() => check(combined)).toThrow(/another trace begins here/);
    });
  });

  test.each([
    ['without a step that did not reach the disk', 0, { held: false, epoch: 0 }],
    ['with a step that reached the disk but not the trace', 1, { held: true, epoch: 2 }],
  ])('may recover %s', (_, write, recovered) => {
    const { violation, actions, record } = runAndCheck(killBeforeRecording(write, recovered));
    expect(violation).toBeUndefined();
    expect(actions['restart']).toBe(1);
    const { steps = [], faults = [] } = record ?? {};
    const [{ before = 0, participants } = {}] = faults;
    expect(participants).toEqual([1]);
    expect(steps[before]).toMatchObject({ action: 'restart', after: recovered });
    // The record includes the step that only reached the disk.
    const { action, note } = steps[before - 1] ?? {};
    expect([action, note === undefined]).toEqual(write === 1 ? ['accept', false] : ['grant', true]);
  });

  test('may have taken a spontaneous step that it did not record', () => {
    const granted = { held: false, epoch: 1 };
    const report = runAndCheck((lock) => {
      lock.writers[0]?.noteWrite(1);
      lock.restartWith(0, 1, granted);
    });
    expect(report.violation).toBeUndefined();
  });

  test('is not checked if it ran without recording in between', () => {
    const gap = (): unknown => runAndCheck((lock) => lock.restartWith(0, 1, hostOf(lock, 0)));
    expect(gap).toThrow(UsageError);
    expect(gap).toThrow(/1\.trace, line \d+: the server has run without trace=/);
  });

  test.each([
    ['forgets what it has written', 1, { held: false, epoch: 0 }, '.held'],
    ['remembers what it has not written', 0, { held: true, epoch: 2 }, '.held'],
    ['recovers a state that never existed', 1, { held: true, epoch: 3 }, '.epoch'],
  ])('causes a violation if it %s', (_, write, recovered, path) => {
    const { violation } = runAndCheck(killBeforeRecording(write, recovered));
    expect(violation).toMatchObject({
      path: expect.stringContaining('2.trace'),
      cause: { boundary: 'B5', place: { action: 'restart' }, difference: { path } },
    });
  });

  test('causes a violation if it has written a packet that was never sent', () => {
    const change = (lines: EditableTraceLine[]): void => {
      const written = lines.find((line) => 'write' in line) as EditableTraceLine & {
        packets: EditableTraceLine[];
      };
      for (const packet of written.packets) packet['bytes'] = '00000000000000000000000000000009';
    };
    const { violation } = runAndCheck(killBeforeRecording(1, { held: true, epoch: 2 }), { change });
    expect(violation?.cause).toMatchObject({
      boundary: 'B4',
      clause: expect.stringContaining('a packet is received only after it was sent'),
    });
  });

  test('causes a violation if its protocol has no restart', () => {
    const { violation } = runAndCheck((lock) => lock.restartWith(1, 0, hostOf(lock, 1)), {
      service: MEMORY_ONLY,
    });
    expect(violation?.cause.message).toBe('servers with these parameters cannot restart');
  });
});
