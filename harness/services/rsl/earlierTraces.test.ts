import { expect, test } from 'vitest';
import { CounterService } from '../../../impl/apps/counter.ts';
import { DEFAULT } from '../../../impl/rsl/parameters.ts';
import { suspect } from '../../../protocol/rsl/election.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import { repeat1a } from '../../../protocol/rsl/retry.ts';
import { ignore } from '../../../protocol/rsl/rsl.ts';
import { summaryRefinement } from '../../../refinement/rsl/summary.ts';
import { counter } from '../../../spec/apps/counter.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { NOW, sentFrom } from '../../dev/testing/checkers/singleSteps.ts';
import {
  configuration,
  member,
  REPLICAS,
  replica,
  request,
} from '../../dev/testing/rsl/rslReplicas.ts';
import { allowEarlierReleases } from './trace.ts';

const replicated = { service: CounterService, application: counter };
const { protocol, choiceOf } = allowEarlierReleases(
  summaryRefinement(replicated, REPLICAS, DEFAULT),
);

const [OLD, NEW] = [request('x', 1), request('y', 1)];
const before = replica({ election: { receivedEarlier: [OLD], receivedThisEpoch: [NEW] } });
const forwarded = (dst: string, forwardedRequest = OLD): Packet<Message> => ({
  src: 'b',
  dst,
  msg: { type: 'passedRequest', request: forwardedRequest },
});

test.each([
  ['to no replica, as the first release does', []],
  ['to the leader', [forwarded('a'), forwarded('a', NEW)]],
  ['to the others, too', [forwarded('a'), forwarded('a', NEW), forwarded('c')]],
])('in a trace, a replica may forward requests %s', (_, sends) => {
  const action = protocol.actions.find(({ name }) => name === suspect.name);
  if (action?.takes !== 'nothing') throw new Error('no such action');
  const choice = choiceOf?.({ action: action.name, before, sends, impl: {} as never });
  expect(action.step(before, { now: 2_000, choice }).sends).toEqual(sends);
});

test('in a trace, a replica may ignore a forwarded request, but not a 1a', () => {
  const action = protocol.actions.find(({ name }) => name === ignore.name);
  if (action?.takes !== 'packet') throw new Error('no such action');
  const ignoreGuard = (msg: Message) =>
    action.guard(before, { packet: sentFrom('a', msg), now: NOW, choice: undefined });
  expect(ignoreGuard({ type: 'passedRequest', request: OLD })).toBeUndefined();
  expect(ignoreGuard({ type: '1a', ballot: { seqno: 9, proposer: 0 } })).toBeDefined();
});

test('in a trace, an acceptor may ignore a new member, but not a founder', () => {
  const { actions } = allowEarlierReleases(summaryRefinement(replicated, REPLICAS, DEFAULT), [
    'c',
  ]).protocol;
  const { guard } = actions.find(({ name }) => name === ignore.name);
  const mayIgnore = (src: string, proposer: number) =>
    !guard(before, {
      packet: sentFrom(src, { type: '1a', ballot: { seqno: 9, proposer } }),
      now: NOW,
    });
  expect([mayIgnore('c', 2), mayIgnore('a', 0)]).toEqual([true, false]);
});

test('in a trace, a leader that lags may repeat its 1a instead of catching up', () => {
  const lagging = member([configuration(0, 0, [0, 1, 2])], {
    proposer: { phase: 1 },
    acceptor: { lastCheckpointed: [9, 0, 0, 0, 0] },
    retry: { view: before.election.view, tries: 1 },
  });
  const relaxed = protocol.actions.find(({ name }) => name === repeat1a.name);
  expect(repeat1a.guard(lagging, { now: 0 })).toBeDefined();
  expect(relaxed.guard(lagging, { now: 0 })).toBeUndefined();
});
