import { expect, test } from 'vitest';
import { CounterService } from '../../impl/apps/counter.ts';
import { stepOf } from '../../protocol/framework/steps.ts';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import { counter } from '../../spec/apps/counter.ts';
import { COMPATIBLE, DEFAULT } from '../../spec/rsl/parameters.ts';
import { replicaRefinement } from './host.ts';
import { summaryRefinement } from './summary.ts';

test.each([
  ['replicas', replicaRefinement],
  ['traces', summaryRefinement],
])(
  'the checks of %s expect an oversized reply to be empty only in compatible mode',
  (_, refinementOf) => {
    const replyOf = (length, parameters) => {
      const application = { ...counter, handle: (state) => ({ state, reply: 'x'.repeat(length) }) };
      const { protocol } = refinementOf(
        { service: CounterService, application },
        ['a0'],
        parameters,
      );
      const initial = protocol.init('a0');
      const decided = {
        ballot: initial.election.view,
        batch: [{ client: '01', seqno: 1, request: '' }],
      };
      const state = { ...initial, executor: { ...initial.executor, decided } };
      const execute = protocol.actions.find(({ name }) => name === 'execute');
      return stepOf(execute, state, { now: 0 }, { forget: [] }).sends[0].msg.reply;
    };
    expect(replyOf(MAX_REPLY_BYTES, COMPATIBLE).length).toBe(MAX_REPLY_BYTES);
    expect(replyOf(MAX_REPLY_BYTES + 1, COMPATIBLE).length).toBe(0);
    expect(replyOf(MAX_REPLY_BYTES + 1, DEFAULT)).toBe(MAX_REPLY_BYTES + 1);
  },
);
