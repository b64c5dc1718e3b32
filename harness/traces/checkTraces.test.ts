import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { UsageError } from '../../impl/support/usageError.ts';
import { BoundaryViolation } from '../../refinement/framework/violation.ts';
import { checkTraces } from '../dev/testing/builtIn.ts';
import { RecordedLock } from '../dev/testing/hosts/recordedHosts.ts';
import {
  type EditableTraceLine,
  forge,
  STRANGER,
  withDirectory,
  withTraces,
} from '../dev/testing/hosts/traces.ts';
import type { TraceReport } from './checkTraces.ts';
import { TraceViolation } from './reader.ts';
import { describeReport, reportJson, verdictOf } from './report.ts';

/** Returns the boundary and the clause of the report's violation. */
function violationIn(report: TraceReport): readonly [boundary: string, clause: string] {
  const cause = report.violation?.cause;
  if (cause === undefined) throw new Error('no violation was found');
  return cause instanceof BoundaryViolation
    ? [cause.boundary, cause.clause]
    : ['trace', cause.message];
}

/** The first step of this action. */
function stepOf(lines: readonly EditableTraceLine[], action: string): EditableTraceLine {
  const line = lines.find((candidate) => candidate.action === action);
  if (line === undefined) throw new Error(`no host took ${action}`);
  return line;
}

/** The operation of this kind in a step. */
function ioOf(line: EditableTraceLine, op: string): Record<string, unknown> {
  const operation = line.io.find((candidate) => candidate['op'] === op);
  if (operation === undefined) throw new Error(`no ${op} in ${line.action}`);
  return operation;
}

/** Cuts a trace after `steps` steps, as a server does when it can no longer record. */
function endEarly(lines: EditableTraceLine[], steps: number): void {
  lines.splice(steps + 1);
  lines.push({ end: true, steps, early: 'no space left' } as unknown as EditableTraceLine);
}

describe('a recorded run of lock servers', () => {
  test('is legal', () => {
    withTraces((paths) => {
      const report = checkTraces(paths);
      expect(report.violation).toBeUndefined();
      expect(report).toMatchObject({ service: 'Test', serviceType: 'IronLock' });
      expect(report.traces.map(({ host, ended }) => [host, ended])).toEqual([
        ['server1', true],
        ['server2', true],
        ['server3', true],
      ]);
      expect(report.specSteps).toBe(report.actions['grant']);
      expect(report.specSteps).toBeGreaterThan(10);
      expect(report.actions['ignore']).toBeGreaterThan(0);
      expect(report.sent).toBeGreaterThanOrEqual(report.received - 1);
      expect(describeReport(report)).toContain('LEGAL');
      const { B0, ...others } = report.checked;
      expect(B0).toBeGreaterThan(report.received);
      expect(others).toMatchObject({ B1: report.steps, B2: report.steps, B3: report.steps });
      expect(describeReport(report)).toContain(
        `allowed at\n  B0 (wire format): ${B0} messages, without their frames\n  B1 (implementation refines protocol): ${report.steps} steps\n  B2`,
      );
      expect(JSON.parse(reportJson(report))).toMatchObject({
        verdict: 'legal',
        steps: report.steps,
      });
    });
  });

  test('is vacuous if no host took a step', () => {
    withDirectory((directory) => {
      const lock = new RecordedLock(directory);
      lock.close();
      const report = checkTraces(lock.paths);
      expect(verdictOf(report)).toBe('vacuous');
      expect(describeReport(report)).toMatch(/^NOTHING CHECKED: .* no host of service Test took/);
      expect(JSON.parse(reportJson(report))).toMatchObject({ verdict: 'vacuous', steps: 0 });
    });
  });

  test('is reported only with the boundaries at which something was checked', () => {
    withDirectory((directory) => {
      const lock = new RecordedLock(directory);
      for (const [index, writer] of lock.writers.entries()) {
        writer.watch({ receive: () => undefined, readClock: () => 0, send: () => {} }).receive();
        writer.endStep('idle', lock.hosts[index].snapshot());
      }
      lock.close();
      expect(describeReport(checkTraces(lock.paths))).toMatch(
        /is allowed at\n {2}B1 .*: 3 steps\n {2}B2 .*: 3 steps\n {2}B3 .*: 3 steps\nTraces/,
      );
    });
  });

  test('is checked with progress reports', () => {
    withTraces((paths) => {
      const updates: (readonly [bytes: number, total: number, steps: number])[] = [];
      const { steps } = checkTraces(paths, false, (...progress) => updates.push(progress), 1);
      const total = paths.reduce((sum, path) => sum + statSync(path).size, 0);
      expect(updates[0]?.[2]).toBe(0);
      expect(updates.at(-1)?.[2]).toBeLessThan(steps);
      for (const [bytes, reportedTotal] of updates) {
        expect(bytes).toBeLessThanOrEqual(total);
        expect(reportedTotal).toBe(total);
      }
    });
  });

  test('has the same report for any order of the trace files', () => {
    withTraces(([a, b, c]) => {
      expect(checkTraces([c, a, b])).toEqual(checkTraces([a, b, c]));
    });
  });

  test('is legal if all servers were killed midway', () => {
    withDirectory((directory) => {
      const lock = new RecordedLock(directory);
      lock.run(7);
      lock.close(false);
      const report = checkTraces(lock.paths);
      expect(report.violation).toBeUndefined();
      expect(report.traces.map(({ ended }) => ended)).toEqual([false, false, false]);
      expect(describeReport(report)).toContain('was the server killed?');
    });
  });

  test('may end in a torn line if that is allowed', () => {
    withTraces((paths) => {
      const last = readFileSync(paths[0]);
      writeFileSync(paths[0], last.subarray(0, -5));
      expect(() => checkTraces(paths)).toThrow(UsageError);
      expect(() => checkTraces(paths)).toThrow('torn');
      expect(checkTraces(paths, true).violation).toBeUndefined();
    });
  });

  test('is reported as a violation if one byte changes', () => {
    withTraces((paths) => {
      const original = readFileSync(paths[1]);
      const changed = Buffer.from(original);
      changed[1000] = (changed[1000] ?? 0) ^ 1;
      writeFileSync(paths[1], changed);
      const { violation } = checkTraces(paths);
      expect(violation?.cause).toBeInstanceOf(TraceViolation);
      expect(violation?.path).toBe(paths[1]);
      expect(violation?.line).toBe(original.subarray(0, 1000).toString().split('\n').length);
    });
  });
});

const ORDER = 'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*';
const SEVEN = '00000000000000000000000000000007';

describe('a trace that was modified and resealed', () => {
  test.each<[string, (lines: EditableTraceLine[]) => unknown, string, string]>([
    [
      'a recorded state has another epoch',
      (lines) => Object.assign(stepOf(lines, 'accept').state, { epoch: 7 }),
      'B1',
      'the host reaches the state that the protocol reaches',
    ],
    [
      'a host kept the lock that it granted',
      (lines) => Object.assign(stepOf(lines, 'grant').state, { held: true }),
      'B1',
      'the host reaches the state that the protocol reaches',
    ],
    [
      'a host began with the lock that another one has',
      ([header]) => Object.assign(header?.start ?? {}, { held: true }),
      'B1',
      'the initial state is that of the protocol',
    ],
    [
      'a transfer offers another epoch',
      (lines) => Object.assign(ioOf(stepOf(lines, 'grant'), 'S'), { bytes: SEVEN }),
      'B1',
      'the host sends the packets that the protocol sends',
    ],
    [
      'a transfer goes to another host',
      (lines) => Object.assign(ioOf(stepOf(lines, 'grant'), 'S'), { dst: 0 }),
      'B1',
      'the host sends the packets that the protocol sends',
    ],
    [
      'a packet that was sent has disappeared from its step',
      (lines) => stepOf(lines, 'accept').io.pop(),
      'B1',
      'the host sends the packets that the protocol sends',
    ],
    [
      'a host received a packet that was never sent',
      (lines) => Object.assign(ioOf(stepOf(lines, 'ignore'), 'R'), { src: 0 }),
      'B4',
      'a packet is received only after it was sent: server1>server2:invalid',
    ],
    [
      'a host accepted from a stranger',
      (lines) => Object.assign(ioOf(stepOf(lines, 'accept'), 'R'), { src: STRANGER }),
      'B1',
      'the action is enabled: the sender is a host',
    ],
    [
      'a step names the wrong action',
      (lines) => Object.assign(stepOf(lines, 'accept'), { action: 'ignore' }),
      'B1',
      'the action is enabled: accept does not take the packet',
    ],
    [
      'a step names an unknown action',
      (lines) => Object.assign(stepOf(lines, 'accept'), { action: 'steal' }),
      'B1',
      'the protocol has this action',
    ],
    [
      'a host sent before it received',
      (lines) => stepOf(lines, 'accept').io.reverse(),
      'B2',
      `${ORDER}: this one did S R`,
    ],
    [
      'a host read its clock twice',
      (lines) => stepOf(lines, 'grant').io.unshift({ op: 'C', now: 1 }),
      'B2',
      `${ORDER}: this one did C C S`,
    ],
    [
      'a step is left out',
      (lines) => {
        lines.splice(lines.indexOf(stepOf(lines, 'accept')), 1);
        lines.pop();
      },
      'B1',
      'the action is enabled: the host holds the lock',
    ],
    [
      'a recorded state has an unknown field',
      (lines) => Object.assign(stepOf(lines, 'accept').state, { keys: 3 }),
      'trace',
      'state does not match the schema of this service: Unrecognized key: "keys"',
    ],
  ])('causes a violation if %s', (_, change, boundary, clause) => {
    withTraces((paths) => {
      forge(paths[1], change);
      const report = checkTraces(paths);
      expect(violationIn(report)).toEqual([boundary, clause]);
      expect(report.violation?.path).toBe(paths[1]);
      expect(describeReport(report)).toMatch(
        `REFUSED: ${paths[1]}, line ${report.violation?.line}\n`,
      );
      expect(JSON.parse(reportJson(report))).toMatchObject({
        verdict: 'refused',
        refusal: { clause, line: report.violation?.line },
      });
    });
  });

  test('causes a violation if it lacks the send of a packet that another host received', () => {
    withTraces((paths) => {
      forge(paths[1], (lines) => lines.splice(5));
      const report = checkTraces(paths);
      const [boundary, clause] = violationIn(report);
      expect([boundary, clause]).toEqual([
        'B4',
        expect.stringMatching(/^a packet is received only after it was sent: server2>/),
      ]);
      expect(report.violation?.path).not.toBe(paths[1]);
      expect(describeReport(report)).toContain(`${paths[1]} has no last line: if its server`);
    });
  });

  test('is checked up to the point where its server stopped recording', () => {
    withTraces((paths) => {
      const { steps } = checkTraces(paths);
      forge(paths[1], (lines) => endEarly(lines, 5));
      const report = checkTraces(paths);
      expect(report.violation).toBeUndefined();
      expect(report.steps).toBeGreaterThan(5);
      expect(report.steps).toBeLessThan(steps);
      expect(report.traces[1]).toMatchObject({ steps: 5, ended: false, early: 'no space left' });
      expect(describeReport(report, { strict: false })).toMatch(/^LEGAL: /);
      expect(describeReport(report)).toContain(`${paths[1]}, which ends early: no space left`);
      expect(verdictOf(report)).toBe('incomplete');
      expect(describeReport(report)).toMatch(/\nNOT GREEN: the later steps .* no space left/);
      expect(describeReport(report)).toMatch(/\d+ later steps were not checked/);
    });
  });

  test('causes a violation if a send is missing, even though another trace ended early', () => {
    withTraces((paths) => {
      forge(paths[1], (lines) => endEarly(lines, 20));
      forge(paths[2], (lines) => {
        const grant = stepOf(lines, 'grant');
        grant.io = grant.io.filter(({ op }) => op !== 'S');
      });
      expect(checkTraces(paths).violation?.cause).toBeInstanceOf(BoundaryViolation);
    });
  });

  test('is reported with the friendly name of the host and the path at which the states differ', () => {
    withTraces((paths) => {
      forge(paths[1], (lines) => Object.assign(stepOf(lines, 'accept').state, { epoch: 7 }));
      expect(describeReport(checkTraces(paths))).toMatch(
        /server2 accept\n.*\n +at +\.epoch\n +expected +2\n +actual +7/,
      );
    });
  });
});
