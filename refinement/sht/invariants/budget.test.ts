import { expect, test } from 'vitest';
import { clausesOf, untestedClauses } from '../../../harness/dev/testing/checkers/clauses.ts';
import {
  HOSTS,
  type HostOverrides,
  host,
  PARAMETERS,
  table,
} from '../../../harness/dev/testing/sht/shtHosts.ts';
import {
  peerWith,
  singlePacket,
  violationsOfStep,
} from '../../../harness/dev/testing/sht/shtScenes.ts';
import type { Host } from '../../../protocol/sht/host.ts';
import { ALL_KEYS } from '../../../protocol/sht/keys.ts';
import type { Content } from '../../../protocol/sht/messages.ts';
import { Ghost } from '../ghost.ts';
import { invariants } from '../invariants.ts';

const EXCEEDS = 'only a delegation makes a table exceed its budget';
const ACKNOWLEDGES = 'a host that exceeds its budget acknowledges nothing to other hosts';

/** Fits two entries with two bytes of values in total. */
const BUDGET = { ...PARAMETERS, maxStoreBytes: 2 * 64 + 2 };

const FULL = table([1n, 'a'], [2n, 'b']);
const OVERFULL = table([1n, 'a'], [2n, 'b'], [3n, '']);

/** Host b with this message waiting. */
const waiting = (src: string, content: Content, parts: HostOverrides = {}): Host =>
  host(
    {
      received: singlePacket(src, 'b', 1, content),
      peers: new Map([[src, peerWith(1, 0)]]),
      ...parts,
    },
    BUDGET,
  );

const SET: Content = { type: 'set', key: 3n, value: '' };
const DELEGATION: Content = { type: 'delegate', range: ALL_KEYS, table: OVERFULL };
const DONE = { received: undefined };

test.each([
  [EXCEEDS, 'a client sets a new key', waiting('x', SET, { table: FULL }), OVERFULL, DONE],
  [EXCEEDS, 'a stranger delegates keys', waiting('x', DELEGATION), OVERFULL, DONE],
  [EXCEEDS, 'a delegation still waits', waiting('a', DELEGATION), OVERFULL, {}],
  [undefined, 'another host delegates keys', waiting('a', DELEGATION), OVERFULL, DONE],
  [undefined, 'a table shrinks', waiting('x', SET, { table: OVERFULL }), OVERFULL.with(1n, ''), {}],
  [undefined, 'the budget is met', waiting('x', SET), FULL, {}],
])('%s: %s', (failedClause, _, before, stored, parts) => {
  const violations = violationsOfStep(before, { ...before, table: stored, ...parts });
  expect(violations.filter((each) => each.startsWith('S30'))).toEqual(
    failedClause === undefined ? [] : [`S30: ${failedClause}`],
  );
});

test.each([
  [ACKNOWLEDGES, 'over budget, to another host', OVERFULL, 'a', BUDGET],
  [undefined, 'over budget, to a client', OVERFULL, 'x', BUDGET],
  [undefined, 'within budget, to another host', FULL, 'a', BUDGET],
  [undefined, 'over budget, in compatible mode', OVERFULL, 'a', { ...BUDGET, compatible: true }],
])('%s: an acknowledgement %s', (failedClause, _, stored, dst, parameters) => {
  const states = HOSTS.map((me) => host({ table: stored }, parameters, {}, me));
  const [, before] = states as [Host, Host];
  const ghost = new Ghost({ configuration: { hosts: HOSTS }, parameters }, states);
  const sends = [{ src: 'b', dst, msg: { type: 'ack', seqno: 1 } }] as const;
  const step = { state: before, sends };
  ghost.onStep({ host: 1, action: 'accept', before, packet: undefined, step });
  expect(invariants.hostInvariants['S30']?.(before, { states, ghost }, 1)?.failed).toBe(
    failedClause,
  );
});

test('every clause has a failing case', () => {
  expect(
    untestedClauses(clausesOf(new URL('./budget.ts', import.meta.url)), [EXCEEDS, ACKNOWLEDGES]),
  ).toEqual([]);
});
