import fc from 'fast-check';
import { expect, test } from 'vitest';
import { locked, transfer } from '../../harness/testing/observedLock.ts';
import type { Message } from '../../protocol/lock/host.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { Log } from '../../spec/framework/log.ts';
import { next, type State } from '../../spec/lock/service.ts';
import type { NamedInvariants } from '../framework/invariantCheck.ts';
import { invariants } from './invariants.ts';
import { corresponds } from './service.ts';

const { packetInvariants, systemInvariants } = invariants;

const RING = ['a', 'b', 'c'];
const stateOf = (holders: readonly EndPoint[]): State => ({
  hosts: new Set(RING),
  history: Log.of(...holders),
});

/** Every invariant of a table that does not hold. */
const broken = <Subject extends readonly unknown[]>(
  table: NamedInvariants<Subject>,
  ...subject: Subject
) =>
  Object.entries(table).flatMap(([number, holds]) => {
    const refusal = holds(...subject);
    return refusal === undefined ? [] : [`${number}: ${refusal.failed}`];
  });

// Wrong steps never come to these, which are about the state of the specification.
test.each([
  ['L6: history has begun', ''],
  ['L6: the last holder is a host', 'ax'],
])('✗ %s', (because, history) => {
  expect(broken(systemInvariants, { states: [], ghost: stateOf([...history]) })).toEqual([because]);
});

// A monitor checks a packet once, when it is sent.
test('what is true of a packet stays true as history grows', () => {
  const name = fc.constantFrom(...RING, 'mallory');
  const epoch = fc.nat({ max: 5 });
  const packets = fc.record<Packet<Message>>({
    src: name,
    dst: name,
    msg: fc.oneof(epoch.map(transfer), epoch.map(locked)),
  });
  const histories = fc.array(fc.constantFrom(...RING), { minLength: 1, maxLength: 4 });
  const table = {
    ...packetInvariants,
    B4: (p: Packet<Message>, { ghost }: { readonly ghost: State }) => corresponds(p, ghost),
  };
  let stayed = 0;
  fc.assert(
    fc.property(packets, histories, fc.constantFrom(...RING), (p, history, holder) => {
      const [s, t] = [stateOf(history), stateOf([...history, holder])];
      expect(next(s, t)).toBeUndefined();
      if (broken(table, p, { states: [], ghost: s }).length > 0) return;
      expect(broken(table, p, { states: [], ghost: t })).toEqual([]);
      if (p.src !== 'mallory') stayed++;
    }),
    { numRuns: 2_000 },
  );
  expect(stayed).toBeGreaterThan(100);
});
