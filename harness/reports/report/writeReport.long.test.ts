import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { writeReport } from './writeReport.ts';

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ironfleet-report-'));
});

afterAll(() => {
  rmSync(folder, { recursive: true });
});

const MARKUP = '</script><img src=x onerror="alert(1)">';

/** Host `a` sends host `b` a message that contains markup. The second step is a violation. */
const BEHAVIOUR: BehaviourRecord = {
  system: 'pings',
  level: 'protocol',
  source: 'simulation',
  participants: [
    { name: 'a', kind: 'host', initial: { pinged: false } },
    { name: 'b', kind: 'host', initial: { pinged: false } },
  ],
  steps: [
    {
      participant: 0,
      number: 0,
      action: 'ping',
      clock: 7,
      sent: [0],
      spec: { state: [], text: 'nothing was sent' },
      dependsOn: [],
    },
    { participant: 1, action: 'receive', received: 0, sent: [], dependsOn: [{ steps: [0] }] },
  ],
  packets: [{ from: 0, to: 1, message: MARKUP, text: MARKUP, sentBy: 0, receivedBy: [1] }],
  faults: [],
  initial: { state: [], text: 'nothing was sent' },
  omitted: 0,
  violation: {
    step: 1,
    boundary: 'B3',
    reason: { failed: 'pings are valid' },
    message: 'B3: violation at step 1, b receive\n  ✗ pings are valid',
  },
};

test('a report shows a behaviour without JavaScript, and escapes messages', () => {
  const page = readFileSync(writeReport(folder, { behaviour: BEHAVIOUR }), 'utf8');
  expect(page).toContain('✗ pings are valid');
  expect(page).toMatch(/<td>0<\/td><td>A ping<\/td><td>7<\/td>\s*<td>sends &#60;/);
  expect(page).toContain('nothing was sent');
  expect(page).not.toContain('<img');
});

test('each report gets a new file', () => {
  const nested = join(folder, 'several', 'reports');
  const paths = [1, 2, 3].map(() => writeReport(nested, { behaviour: BEHAVIOUR }));
  expect(new Set(paths).size).toBe(3);
});

test('a folder that cannot be created is a usage error', () => {
  const file = join(folder, 'file');
  writeFileSync(file, '');
  expect(() => writeReport(file, { behaviour: BEHAVIOUR })).toThrow(UsageError);
});
