import { describe, expect, test } from 'vitest';
import { catchViolation } from '../../harness/dev/testing/checkers/catchViolation.ts';
import { PING_PROTOCOL, type PingHost } from '../../harness/dev/testing/checkers/pingProtocol.ts';
import type { LocalAction } from '../../protocol/framework/action.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { type HostRefinement, HostStepChecker, type ObservedIo } from './hostStep.ts';

/** The number of calls to `choices`. */
let enumerations = 0;

/** Nondeterministically picks a number, stores it, and sends it to either host. */
const guess: LocalAction<
  PingHost,
  number,
  { readonly highestReceived: number; readonly dst: string }
> = {
  name: 'guess',
  takes: 'nothing',
  readsClock: false,
  choices: () => {
    enumerations++;
    return ['a', 'b'].flatMap((dst) =>
      [1, 2, 3].map((highestReceived) => ({ highestReceived, dst })),
    );
  },
  guard: (h, { choice }) =>
    clause(
      'it is a guess',
      choice.highestReceived > h.highestReceived && choice.highestReceived !== 2,
    ),
  step: (h, { choice: { highestReceived, dst } }) => ({
    state: { ...h, highestReceived },
    sends: [{ src: h.me, dst, msg: highestReceived }],
  }),
};

const refinement: HostRefinement<PingHost, PingHost, number> = {
  protocol: { ...PING_PROTOCOL, actions: [guess] },
  read: ([first = 0]) => first,
  readAsImpl: ([first = 0]) => first,
  invalid: 0,
  compare: (impl, { highestReceived }) =>
    impl.highestReceived === highestReceived
      ? undefined
      : { path: '.highestReceived', expected: highestReceived, actual: impl.highestReceived },
};
const checker = new HostStepChecker(refinement);

const BEFORE: PingHost = { me: 'a', pingsSent: 0, highestReceived: 0, lastReceivedAt: 0 };

const check = (highestReceived: number, dst: string, msg = highestReceived, before = BEFORE) => {
  const io: readonly ObservedIo[] = [{ type: 'send', dst, bytes: Uint8Array.of(msg) }];
  const location = { host: 'a', step: 0, action: 'guess' };
  return checker.check(location, 'a', before, io, { ...BEFORE, highestReceived });
};

describe('a step of a nondeterministic action', () => {
  test.each([
    [1, 'a'],
    [3, 'b'],
  ])('passes if some choice explains it: %i to %s', (highestReceived, dst) => {
    const { step } = check(highestReceived, dst);
    expect(step.state.highestReceived).toBe(highestReceived);
    expect(step.sends).toEqual([{ src: 'a', dst, msg: highestReceived }]);
  });

  test.each([
    [
      'its packets',
      1,
      'c',
      1,
      'the host sends the packets that the protocol sends',
      'packets[0].dst',
    ],
    [
      'a step with a disabled choice',
      2,
      'a',
      2,
      'the host sends the packets that the protocol sends',
      'packets[0].msg',
    ],
    [
      'its new state',
      3,
      'a',
      1,
      'the host reaches the state that the protocol reaches',
      '.highestReceived',
    ],
  ])(
    'is reported against the first enabled choice if none explains %s',
    (_, highestReceived, dst, msg, clauseName, path) => {
      const violation = catchViolation(() => check(highestReceived, dst, msg));
      expect([violation.boundary, violation.clause]).toEqual(['B1', clauseName]);
      expect(violation.difference?.path).toBe(path);
      expect([1, 'a']).toContain(violation.difference?.expected);
    },
  );

  test('violates the guard if no choice is enabled', () => {
    const violation = catchViolation(() => check(3, 'a', 3, { ...BEFORE, highestReceived: 3 }));
    expect(violation.clause).toBe('the action is enabled: it is a guess');
  });

  test('is checked only against the choice that `choiceOf` returns', () => {
    const withChoiceOf = new HostStepChecker<PingHost, PingHost, number>({
      ...refinement,
      choiceOf: ({ action, before, sends, impl }) => {
        expect([action, before]).toEqual(['guess', BEFORE]);
        return sends[0]?.dst === 'b'
          ? { highestReceived: impl.highestReceived, dst: 'b' }
          : undefined;
      },
    });
    const checkWithChoiceOf = (dst: string, msg: number) => {
      const io: readonly ObservedIo[] = [{ type: 'send', dst, bytes: Uint8Array.of(msg) }];
      const location = { host: 'a', step: 0, action: 'guess' };
      return withChoiceOf.check(location, 'a', BEFORE, io, { ...BEFORE, highestReceived: msg });
    };
    enumerations = 0;
    expect(checkWithChoiceOf('b', 3).step.state.highestReceived).toBe(3);
    expect(catchViolation(() => checkWithChoiceOf('b', 2)).clause).toBe(
      'the action is enabled: it is a guess',
    );
    expect(enumerations).toBe(0);
    // If `choiceOf` returns `undefined`, all choices are tried.
    expect(checkWithChoiceOf('a', 3).step.state.highestReceived).toBe(3);
    expect(enumerations).toBe(1);
  });
});
