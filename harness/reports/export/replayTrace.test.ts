import { describe, expect, test } from 'vitest';
import { runBatch } from '../../campaign/batch.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import { rerun } from '../../campaign/counterexamples/rerun.ts';
import ring from '../../examples/ring.ts';
import twoPhase from '../../examples/twoPhase.ts';
import { campaignAt } from '../../models/system.ts';
import { toItf } from './itf.ts';
import { toItfValue } from './itfValue.ts';
import { findDivergence, followTrace, formatDivergence } from './replayTrace.ts';
import { convertTlcTrace } from './tlcTrace.ts';

/** A compact state of a two-phase commit model with two hosts. */
interface CommitState {
  /** The step that led to this state, as `quint run --mbt` records it. */
  readonly action: string;
  readonly picks?: Readonly<Record<string, unknown>>;
  readonly txn: readonly [a: number, b: number];
  readonly outcome?: readonly (string | undefined)[];
  readonly vote?: boolean | undefined;
}

const option = (value: unknown) =>
  value === undefined ? toItfValue(value) : { tag: 'Some', value: toItfValue(value) };

const byHost = (values: readonly unknown[]) => ({
  '#map': ['a', 'b'].map((host, index) => [host, values[index]]),
});

const traceOf = (trace: readonly CommitState[]) => ({
  vars: ['commit::txn', 'commit::outcome', 'commit::vote', 'commit::sent'],
  states: trace.map(({ action, picks = {}, txn, outcome = [], vote }) => ({
    'commit::txn': byHost(txn.map(toItfValue)),
    'commit::outcome': byHost([option(outcome[0]), option(outcome[1])]),
    'commit::vote': byHost([option(undefined), option(vote)]),
    'commit::sent': { '#set': [] },
    'mbt::actionTaken': action,
    'mbt::nondetPicks': Object.fromEntries(
      Object.entries({ host: undefined, from: undefined, ...picks }).map(([name, value]) => [
        name,
        option(value),
      ]),
    ),
  })),
});

test('a variable of the hosts that the system lacks is a gap, unlike the network', () => {
  const gapsOf = (trace) => followTrace(campaignAt(twoPhase, 'protocol'), 'trace', trace).gaps;
  const trace = traceOf(transaction(true));
  expect(gapsOf(trace)).toEqual([]);
  const misspelt = JSON.parse(JSON.stringify(trace).replaceAll('::outcome', '::outcomes'));
  expect(gapsOf(misspelt)).toMatchObject([{ text: expect.stringContaining('variable outcomes') }]);
});

/** One complete transaction, and the start of the next. */
const transaction = (yes: boolean): readonly CommitState[] => {
  const outcome = yes ? 'commit' : 'abort';
  const decided = { txn: [1, 1], vote: yes, outcome: [outcome] } as const;
  const done = { txn: [1, 1], vote: yes, outcome: [outcome, outcome] } as const;
  return [
    { action: 'init', txn: [0, 0] },
    { action: 'begin', picks: { host: 'a' }, txn: [1, 0] },
    { action: 'prepare', picks: { host: 'b', from: 'a' }, txn: [1, 1], vote: yes },
    { action: 'vote', picks: { message: { to: 'a', from: 'b', yes } }, ...decided },
    // `remind` needs time to pass, and `lose` is a step of the network.
    { action: 'remind', picks: { host: 'a' }, ...decided },
    { action: 'lose', ...decided },
    { action: 'decide', picks: { host: 'b', from: 'a' }, ...done },
    { action: 'done', picks: { host: 'a', from: 'b' }, ...done },
    {
      action: 'begin',
      picks: { host: 'a' },
      txn: [2, 1],
      outcome: [undefined, outcome],
      vote: yes,
    },
  ];
};

const follow = (trace: readonly CommitState[], level: 'impl' | 'protocol' = 'impl') =>
  followTrace(campaignAt(twoPhase, level), 'x.itf.json', traceOf(trace));

describe('the trace of a model', () => {
  test('is followed by the implementation', () => {
    const { parting, violation, compared, others } = follow(transaction(true));
    expect({ parting, violation }).toEqual({ parting: undefined, violation: undefined });
    expect(compared).toEqual(['txn', 'outcome', 'vote']);
    expect(others).toEqual(['sent']);
  });

  test('may have variables of the same name in two modules', () => {
    const content = traceOf(transaction(true));
    const states = content.states.map(({ 'commit::txn': txn, ...state }) => {
      return { ...state, txn, 'view::txn': byHost([7, 7]), 'view::sent': [] };
    });
    const result = followTrace(campaignAt(twoPhase), 'x.itf.json', { ...content, states });
    expect(result).toMatchObject({
      parting: undefined,
      compared: ['outcome', 'vote', 'txn'],
      others: ['commit::sent', 'view::txn', 'view::sent'],
    });
  });

  test('may name its steps in a variable', () => {
    const txn = (a: number) => ({
      '#map': [
        ['a', a],
        ['b', 0],
      ],
    });
    const begin = { txn: txn(1), step: { action: 'begin', host: 'a' } };
    const content = { vars: ['txn', 'step'], states: [{ ...begin, txn: txn(0) }, begin] };
    expect(followTrace(campaignAt(twoPhase), 'x.itf.json', content).parting).toBeUndefined();
    const wrong = { ...content, states: [content.states[0], { ...begin, txn: txn(2) }] };
    expect(followTrace(campaignAt(twoPhase), 'x.itf.json', wrong).parting?.state).toBe(1);
  });

  test('may come from TLC', () => {
    const state = [
      [1, { txn: { a: 0, b: 0 } }],
      [2, { txn: { a: 1, b: 0 } }],
      [3, { txn: { a: 1, b: 1 } }],
    ] as const;
    const transition = (from: number, name: string, context?: object) => {
      return [state[from - 1], { name, location: { module: 'Commit' }, context }, state[from]];
    };
    const [begin, prepare] = [{ host: 'a' }, { host: 'b', from: 'a' }];
    const action = [transition(1, 'begin', begin), transition(2, 'prepare', prepare)];
    for (const content of [
      { state, action },
      { vars: ['txn'], counterexample: { state, action } },
    ]) {
      const result = followTrace(
        campaignAt(twoPhase),
        'x.json',
        convertTlcTrace('x.json', content),
      );
      expect(result).toMatchObject({ parting: undefined, compared: ['txn'] });
      expect(result.record.steps).toHaveLength(2);
    }
    const hostless = { state, action: [transition(1, 'begin'), transition(2, 'prepare')] };
    expect(() => convertTlcTrace('x.json', hostless)).toThrow('give actions a parameter `host`');
    expect(() => convertTlcTrace('x.json', { state: [1], action: [] })).toThrow(
      'is not a TLC trace',
    );
  });

  test('may deliver duplicate messages that have no effect', () => {
    const trace = transaction(true);
    const [last = expect.fail(), duplicate = expect.fail()] = [trace.at(-1), trace.at(-2)];
    for (const level of ['impl', 'protocol'] as const) {
      expect(follow([...trace.slice(0, -1), duplicate, last], level).parting).toBeUndefined();
    }
    const wrong = { ...duplicate, txn: [1, 5] } as const;
    expect(follow([...trace.slice(0, -1), wrong], 'protocol').parting?.reason).toBe(
      'the states differ',
    );
  });

  test('determines the choices of protocol hosts', () => {
    expect(follow(transaction(false), 'protocol').parting).toBeUndefined();
    // The implementation chooses its own vote.
    expect(follow(transaction(false)).parting).toMatchObject({
      state: 2,
      difference: { path: 'b.vote', expected: false, actual: true },
    });
  });

  test('diverges at the first state that the system does not reach', () => {
    const valid = transaction(true);
    for (const [state, modelState] of valid.entries()) {
      const wrong = { ...modelState, txn: [modelState.txn[0], modelState.txn[1] + 5] } as const;
      const { parting } = follow(valid.with(state, wrong));
      expect(parting).toMatchObject({ state, difference: { path: 'b.txn' } });
    }
  });

  test.each([
    ['begin', { host: 'c' }, 'there is no host c, only a, b'],
    ['start', { host: 'a' }, 'hosts have no action start, only begin, remind, prepare'],
    [
      'vote',
      { host: 'a', from: 'b' },
      'a cannot vote, because this is false: such a message has been',
    ],
    ['remind', { host: 'a' }, 'a cannot remind now'],
  ])('explains why %s is impossible with %j', (action, picks, reason) => {
    const { parting } = follow([
      { action: 'init', txn: [0, 0] },
      { action, picks, txn: [0, 0] },
    ]);
    expect(parting?.reason).toContain(reason);
  });

  test.each([
    [{ vars: [], states: [] }, 'is not an ITF trace'],
    [{ vars: [], states: [{ x: { '#set': 1 } }] }, 'in state 0, "#set" is not followed'],
    [{ vars: [], states: [{ x: 1 }] }, 'has no variable that is a map from hosts'],
    [
      { vars: [], states: [{ x: { a: 1 } }] },
      'none is a map from hosts to one of their state fields',
    ],
    [{ vars: [], states: [{ txn: { a: 0 } }, { txn: { a: 0 } }] }, 'the action is missing'],
    [
      { vars: [], states: [{ 'model::txn': { a: 5 }, 'view::txn': { a: 0 } }] },
      'has the variables model::txn and view::txn, which all match the field txn',
    ],
  ])('is rejected with a reason if invalid (%#)', (content, reason) => {
    expect(() => followTrace(campaignAt(twoPhase), 'x.itf.json', content)).toThrow(reason);
  });
});

test('an exported trace matches its behaviour, and a modified one diverges', () => {
  const service = campaignAt(ring);
  const { failure } = runBatch(service, { options: { hosts: 2 }, seed: 1, runs: 1_000 });
  const { record } = rerun(service, failure as CampaignFailure);
  const json = JSON.stringify(toItf(record, failure));
  const divergenceAfter = (change: (states: Record<string, unknown>[]) => void) => {
    const content = JSON.parse(json);
    change(content.states);
    return findDivergence('x.itf.json', content, record);
  };
  expect(divergenceAfter(() => {})).toBeUndefined();
  expect(record.steps.length).toBeGreaterThan(3);
  for (const state of [0, ...record.steps.keys()]) {
    const hosts = divergenceAfter((states) =>
      Object.assign(states[state] ?? {}, { hosts: { a: 1 } }),
    );
    expect(hosts).toMatchObject({
      state,
      difference: { path: expect.stringMatching(/^\.hosts\.a/) },
    });
    if (state === 0) continue;
    const step = divergenceAfter((states) =>
      Object.assign(states[state] ?? {}, { 'mbt::actionTaken': 'x' }),
    );
    expect(step).toMatchObject({ state, difference: { path: 'step.action', expected: 'x' } });
  }
  const longer = divergenceAfter((states) => states.push({ ...states.at(-1) }));
  expect(longer && formatDivergence(longer)).toContain('the behaviour ends before it');
});
