import { expect, test } from 'vitest';
import { Mask } from './mask.ts';
import { hasHigherCount, namesOtherCopy } from './tolerance.ts';

const mask = new Mask('db.jobs', { isUnordered: true, isIgnored: () => false });
const SERIAL = { by: 'worker1:7', count: 5 };
const GROUPS = new Map(Object.entries({ worker1: 'worker', worker2: 'worker', api: 'api' }));

test.each([
  [[{ by: 'worker2:7' }], true, false],
  [[{ by: 'api:7' }], false, false],
  [[{ by: 'worker2:7' }, { by: 'worker2:7' }], false, false],
  [[{ by: 'worker2:7', count: 6 }], false, false],
  [[{ count: '7' }], false, true],
  [[{ count: 8 }], false, false],
  [[{ count: 4 }], false, false],
  [[], false, false],
])('the rows %j name another copy: %s; count two rejections: %s', (changes, isCopy, isCount) => {
  const table = { mask, extra: changes.map((each) => ({ ...SERIAL, ...each })), missing: [SERIAL] };
  expect([namesOtherCopy(table, GROUPS), hasHigherCount(table, 2)]).toEqual([isCopy, isCount]);
});

test.for([
  ['coworker1', 'coworker2', false],
  ['worker10', 'worker20', false],
  ['host_worker1', 'host_worker2', true],
])('%s and %s name copies: %s', ([one, other, isCopy]) => {
  const table = { mask, extra: [{ by: one }], missing: [{ by: other }] };
  expect(namesOtherCopy(table, GROUPS)).toBe(isCopy);
});
