import { expect, test } from 'vitest';
import type { Request } from './batch.ts';
import { Reads } from './reads.ts';
import { BackPressure, MAX_CLIENT_LOAD } from './waiting.ts';

const read = (client: string, seqno: number): Request => ({
  client,
  seqno,
  request: new Uint8Array(8),
});

test('a client with too many reads waiting is held until they are answered', () => {
  const calls: string[] = [];
  const backPressure = new BackPressure({
    hold: (src) => calls.push(`hold ${src}`),
    release: (src) => calls.push(`release ${src}`),
  });
  const reads = new Reads(backPressure);
  reads.add(read('02', 1));
  for (let seqno = 1; seqno < MAX_CLIENT_LOAD.requests; seqno++) reads.add(read('01', seqno));
  expect(calls).toEqual([]);
  reads.start({ ballot: { seqno: 1, proposer: 0 }, operation: 0, deadline: 1 });
  reads.add(read('01', 999));
  expect(calls).toEqual(['hold 01']);
  expect(reads.takeRound()).toHaveLength(MAX_CLIENT_LOAD.requests);
  expect(calls).toEqual(['hold 01', 'release 01']);
  expect(reads.takeAll()).toEqual([read('01', 999)]);
  expect(backPressure.total).toBe(0);
});

test('reads are given up in the order in which they came', () => {
  const reads = new Reads(new BackPressure({ hold() {}, release() {} }));
  reads.add(read('01', 1));
  reads.start({ ballot: { seqno: 1, proposer: 0 }, operation: 0, deadline: 1 });
  reads.add(read('02', 1));
  reads.add(read('01', 2));
  expect(reads.takeAll()).toEqual([read('01', 1), read('02', 1), read('01', 2)]);
  expect([reads.round, reads.waiting.length]).toEqual([undefined, 0]);
});
