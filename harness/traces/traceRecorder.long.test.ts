import { describe, expect, test } from 'vitest';
import { marshal } from '../../impl/lock/messages.ts';
import { RECORDED_HOSTS, RecordedLock } from '../dev/testing/hosts/recordedHosts.ts';
import {
  type EditableTraceLine,
  forge,
  STRANGER,
  withDirectory,
} from '../dev/testing/hosts/traces.ts';
import type { BehaviourRecord } from '../record/record.ts';
import { system } from '../servers/lock.ts';
import { checkTracesOf, type TraceReport } from './checkTraces.ts';

const runAndRecord = (
  scenario: (lock: RecordedLock) => void,
  change?: (lines: EditableTraceLine[]) => void,
): TraceReport & { readonly record: BehaviourRecord } =>
  withDirectory((directory) => {
    const lock = new RecordedLock(directory);
    scenario(lock);
    lock.close();
    if (change !== undefined) forge(lock.paths[1] ?? '', change);
    const report = checkTracesOf(
      system.traces ?? {},
      lock.paths,
      false,
      undefined,
      undefined,
      true,
    );
    if (report.record === undefined) throw new Error('no record was made');
    return { ...report, record: report.record };
  });

const nameOf = ({ participants }: BehaviourRecord, index = -1) => participants[index]?.name;

describe('the record of a trace', () => {
  test('has all steps, and links each packet to its sender and receiver', () => {
    const { record, steps, received } = runAndRecord((lock) => {
      lock.post(STRANGER, RECORDED_HOSTS[1] ?? '', marshal({ type: 'transfer', epoch: 2 }));
      lock.run(30);
    });
    expect(record.participants.map(({ name, kind }) => [name, kind])).toEqual([
      ['server1', 'host'],
      ['server2', 'host'],
      ['server3', 'host'],
      ['client 1', 'client'],
    ]);
    expect(record.steps).toHaveLength(steps + 1);
    expect([record.omitted, record.violation]).toEqual([0, undefined]);
    expect(record.packets.filter(({ receivedBy }) => receivedBy.length > 0)).toHaveLength(received);
    for (const [index, { received: packet, participant, spec, io }] of record.steps.entries()) {
      expect(spec?.text).toMatch(/^history ⟨/);
      if (packet === undefined) continue;
      const {
        from,
        to,
        sentBy = index,
        text,
      } = record.packets[packet] ?? { from: -1, to: -1, text: '' };
      expect(to).toBe(participant);
      expect(sentBy).toBeLessThan(index);
      expect(record.steps[sentBy]?.participant).toBe(from);
      expect(io).toContain(`receives ${text} from ${nameOf(record, from)}`);
    }
  });

  test('ends with the violating step and the state that the protocol expects', () => {
    const { record, violation } = runAndRecord(
      (lock) => lock.run(30),
      (lines) => {
        const line = lines.find(({ action }) => action === 'accept');
        if (line !== undefined) line.state['epoch'] = 99;
      },
    );
    const { step = -1, boundary, message } = record.violation ?? {};
    expect([step, boundary]).toEqual([record.steps.length - 1, 'B1']);
    expect(violation?.cause.message).toContain('99');
    expect(message).toContain('99');
    const violatingStep = record.steps[step];
    expect([violatingStep?.action, nameOf(record, violatingStep?.participant)]).toEqual([
      'accept',
      'server2',
    ]);
    expect(violatingStep?.spec).toBeUndefined();
    expect(violatingStep?.after).toMatchObject({ held: true, epoch: 2 });
  });

  test('keeps only the last steps of a long trace', () => {
    const { record, steps } = runAndRecord((lock) => lock.run(4_500));
    expect(steps).toBeGreaterThan(10_000);
    expect(record.steps).toHaveLength(10_000);
    expect(record.omitted).toBe(steps - 10_000);
    expect(record.participants[0]?.initial).toEqual(
      record.steps.find(({ participant }) => participant === 0)?.before,
    );
  });
});
