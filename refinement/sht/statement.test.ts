import { expect, test } from 'vitest';
import { DEFAULT } from '../../protocol/sht/configuration.ts';
import { ALL_KEYS } from '../../protocol/sht/keys.ts';
import { sht } from '../../protocol/sht/sht.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { firstFalse } from '../framework/proof/conditions.ts';
import { shtStatement } from './statement.ts';

const protocol = sht({ hosts: ['a', 'b'], durable: true }, DEFAULT);
const [a, b] = protocol.hosts.map(protocol.init);
const table = OrderedMap.from([[7n, 'seven']]);
const delegationMap = [{ low: 0n, owner: 'b' }];
const delegationOf = (values) => ({
  type: 'single',
  seqno: 1,
  content: { type: 'delegate', range: ALL_KEYS, table: values },
});

const owner = { ...a, table };
const sender = (...unacked) => ({ ...a, delegationMap, peers: new Map([['b', { unacked }]]) });
const hasAccepted = { ...b, peers: new Map([['a', { accepted: 1, unacked: [] }]]) };
const pendingFrom = (src) => ({ ...hasAccepted, received: { src, msg: delegationOf(table) } });
const adopter = { ...hasAccepted, delegationMap, table };

function falseGuarantee(hosts, restart = protocol.restart): string | undefined {
  const now = { setting: { restart }, state: { map: table } };
  return firstFalse('statement', shtStatement.guarantees, now, hosts, [])?.name;
}

test.each([
  ['at their owner', [owner, b]],
  ['in an unacknowledged delegation', [sender(delegationOf(table)), b]],
  ['in a pending delegation', [sender(), pendingFrom('a')]],
  ['adopted and changed before the acknowledgement', [sender(delegationOf(a.table)), adopter]],
])('the guarantees hold if the keys are %s', (_, hosts) => {
  expect(falseGuarantee(hosts)).toBeUndefined();
});

test.each([
  ['two owners', 'no two hosts', [owner, adopter]],
  ['a delegation that only the network has', 'every key survives', [sender(), b]],
  ['a discarded delegation', 'every key survives', [sender(delegationOf(table)), hasAccepted]],
  ['a delegation of a stranger', 'every key survives', [sender(), pendingFrom('mallory')]],
  ['an owner without the value', 'each such copy', [a, b]],
  ['a delegation without the value', 'each such copy', [sender(delegationOf(a.table)), b]],
])('✗ %s', (_, guarantee, hosts) => {
  expect(falseGuarantee(hosts)).toContain(guarantee);
});

test('✗ a value that a restart would lose', () => {
  const restart = (host) => ({ ...host, table: OrderedMap.empty() });
  expect(falseGuarantee([owner, b], restart)).toContain('each such copy');
});
