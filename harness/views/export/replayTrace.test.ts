import { describe, expect, test } from 'vitest';
import ring from '../../examples/ring.ts';
import twoPhase from '../../examples/twoPhase.ts';
import { runBatch } from '../../search/campaign/batch.ts';
import type { CampaignFailure } from '../../search/campaign/failure.ts';
import { rerun } from '../../search/campaign/rerun.ts';
import { campaignAt } from '../../system/system.ts';
import { toItf } from './itf.ts';
import { toItfValue } from './itfValue.ts';
import { followTrace, partingFrom, tellParting } from './replayTrace.ts';
import { withoutTlc } from './tlcTrace.ts';

/** What a model of two-phase commit with two hosts has at one moment, in short. */
interface Moment {
  /** The step that led there, as `quint run --mbt` has it. */
  readonly action: string;
  readonly picks?: Readonly<Record<string, unknown>>;
  readonly txn: readonly [a: number, b: number];
  readonly outcome?: readonly (string | undefined)[];
  readonly vote?: boolean | undefined;
}

const option = (value: unknown) =>
  value === undefined ? toItfValue(value) : { tag: 'Some', value: toItfValue(value) };

const byHost = (values: readonly unknown[]) => ({
  '#map': ['a', 'b'].map((host, place) => [host, values[place]]),
});

const traceOf = (moments: readonly Moment[]) => ({
  vars: ['commit::txn', 'commit::outcome', 'commit::vote', 'commit::sent'],
  states: moments.map(({ action, picks = {}, txn, outcome = [], vote }) => ({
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

/** A transaction from its beginning to the next one. */
const transaction = (yes: boolean): readonly Moment[] => {
  const outcome = yes ? 'commit' : 'abort';
  const decided = { txn: [1, 1], vote: yes, outcome: [outcome] } as const;
  const done = { txn: [1, 1], vote: yes, outcome: [outcome, outcome] } as const;
  return [
    { action: 'init', txn: [0, 0] },
    { action: 'begin', picks: { host: 'a' }, txn: [1, 0] },
    { action: 'prepare', picks: { host: 'b', from: 'a' }, txn: [1, 1], vote: yes },
    { action: 'vote', picks: { message: { to: 'a', from: 'b', yes } }, ...decided },
    // Time must pass before this one, and the network does the next.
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

const follow = (moments: readonly Moment[], level: 'impl' | 'protocol' = 'impl') =>
  followTrace(campaignAt(twoPhase, level), 'x.itf.json', traceOf(moments));

describe('the trace of a model', () => {
  test('is followed by hosts that run', () => {
    const { parting, refusal, compared, others } = follow(transaction(true));
    expect({ parting, refusal }).toEqual({ parting: undefined, refusal: undefined });
    expect(compared).toEqual(['txn', 'outcome', 'vote']);
    expect(others).toEqual(['sent']);
  });

  test('may have other variables of one name in two modules', () => {
    const content = traceOf(transaction(true));
    const states = content.states.map(({ 'commit::txn': txn, ...state }) => {
      return { ...state, txn, 'view::txn': byHost([7, 7]), 'view::sent': [] };
    });
    const followed = followTrace(campaignAt(twoPhase), 'x.itf.json', { ...content, states });
    expect(followed).toMatchObject({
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

  test('may be one of TLC', () => {
    const state = [
      [1, { txn: { a: 0, b: 0 } }],
      [2, { txn: { a: 1, b: 0 } }],
      [3, { txn: { a: 1, b: 1 } }],
    ] as const;
    const taken = (from: number, name: string, context?: object) => {
      return [state[from - 1], { name, location: { module: 'Commit' }, context }, state[from]];
    };
    const [begin, prepare] = [{ host: 'a' }, { host: 'b', from: 'a' }];
    const action = [taken(1, 'begin', begin), taken(2, 'prepare', prepare)];
    for (const content of [
      { state, action },
      { vars: ['txn'], counterexample: { state, action } },
    ]) {
      const followed = followTrace(campaignAt(twoPhase), 'x.json', withoutTlc('x.json', content));
      expect(followed).toMatchObject({ parting: undefined, compared: ['txn'] });
      expect(followed.record.steps).toHaveLength(2);
    }
    const hostless = { state, action: [taken(1, 'begin'), taken(2, 'prepare')] };
    expect(() => withoutTlc('x.json', hostless)).toThrow('give actions a parameter `host`');
    expect(() => withoutTlc('x.json', { state: [1], action: [] })).toThrow('is no trace of TLC');
  });

  test('may have messages that arrive once more and change nothing', () => {
    const moments = transaction(true);
    const [last = expect.fail(), once = expect.fail()] = [moments.at(-1), moments.at(-2)];
    for (const level of ['impl', 'protocol'] as const) {
      expect(follow([...moments.slice(0, -1), once, last], level).parting).toBeUndefined();
    }
    const wrong = { ...once, txn: [1, 5] } as const;
    expect(follow([...moments.slice(0, -1), wrong], 'protocol').parting?.reason).toBe(
      'the states differ',
    );
  });

  test('shows what hosts of the protocol choose', () => {
    expect(follow(transaction(false), 'protocol').parting).toBeUndefined();
    // The one that runs votes in its own way.
    expect(follow(transaction(false)).parting).toMatchObject({
      state: 2,
      difference: { path: 'b.vote', expected: false, actual: true },
    });
  });

  test('is refused at the first state that the system does not reach', () => {
    const right = transaction(true);
    for (const [state, moment] of right.entries()) {
      const wrong = { ...moment, txn: [moment.txn[0], moment.txn[1] + 5] } as const;
      const { parting } = follow(right.with(state, wrong));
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
  ])('says why hosts do not %s as %j', (action, picks, reason) => {
    const { parting } = follow([
      { action: 'init', txn: [0, 0] },
      { action, picks, txn: [0, 0] },
    ]);
    expect(parting?.reason).toContain(reason);
  });

  test.each([
    [{ vars: [], states: [] }, 'is no ITF trace'],
    [{ vars: [], states: [{ x: { '#set': 1 } }] }, 'in state 0, "#set" is not followed'],
    [{ vars: [], states: [{ x: 1 }] }, 'has no variable that is a map from hosts'],
    [{ vars: [], states: [{ x: { a: 1 } }] }, 'none is a map from hosts to what the system knows'],
    [{ vars: [], states: [{ txn: { a: 0 } }, { txn: { a: 0 } }] }, 'nothing says which action'],
    [
      { vars: [], states: [{ 'model::txn': { a: 5 }, 'view::txn': { a: 0 } }] },
      'has the variables model::txn and view::txn, and the system one txn',
    ],
  ])('is refused with a reason (%#)', (content, reason) => {
    expect(() => followTrace(campaignAt(twoPhase), 'x.itf.json', content)).toThrow(reason);
  });
});

test('an exported trace is that of its behaviour, and a changed one is not', () => {
  const service = campaignAt(ring);
  const { failure } = runBatch(service, { options: { hosts: 2 }, seed: 1, runs: 1_000 });
  const { record } = rerun(service, failure as CampaignFailure);
  const written = JSON.stringify(toItf(record, failure));
  const part = (change: (states: Record<string, unknown>[]) => void) => {
    const content = JSON.parse(written);
    change(content.states);
    return partingFrom('x.itf.json', content, record);
  };
  expect(part(() => {})).toBeUndefined();
  expect(record.steps.length).toBeGreaterThan(3);
  for (const state of [0, ...record.steps.keys()]) {
    const hosts = part((states) => Object.assign(states[state] ?? {}, { hosts: { a: 1 } }));
    expect(hosts).toMatchObject({
      state,
      difference: { path: expect.stringMatching(/^\.hosts\.a/) },
    });
    if (state === 0) continue;
    const step = part((states) => Object.assign(states[state] ?? {}, { 'mbt::actionTaken': 'x' }));
    expect(step).toMatchObject({ state, difference: { path: 'step.action', expected: 'x' } });
  }
  const longer = part((states) => states.push({ ...states.at(-1) }));
  expect(longer && tellParting(longer)).toContain('the behaviour ends before it');
});
