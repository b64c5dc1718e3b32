import { expect, test } from 'vitest';
import { compile } from './compile.ts';

const description = (overrides = {}) => ({
  name: 'votes',
  hosts: [3, 5],
  settings: { quorum: { majority: 'more than half', all: 'each host' } },
  messages: {
    vote: { term: 'number', why: { optional: ['log', 'term'] } },
    append: { entries: { list: { term: 'number' }, max: 9 }, match: { map: ['string', 'number'] } },
  },
  initial: ({ me, hosts, settings, set }) => {
    set('election', [150, 300]);
    return { term: 0, votedFor: undefined, isFirst: me === hosts[0], quorum: settings.quorum };
  },
  timers: { election() {} },
  actions: { poll() {}, repeat: { after: 100, do() {} } },
  on: { vote() {} },
  durable: ['term', 'votedFor'],
  invariants: { 'it is so': () => true },
  ...overrides,
});
const errorOf = (overrides) => {
  try {
    compile(description(overrides));
  } catch (error) {
    expect(error).toBeInstanceOf(TypeError);
    return error.message;
  }
};

test.each([
  [{}],
  [{ durable: () => ['term'] }],
  [{ durable: undefined, on: undefined }],
  // Campaigns report this exception, with its location.
  [{ initial: () => null.x }],
  // An action may share its name with a message that has no handler.
  [{ actions: { append() {} } }],
  [
    {
      spec: new (class {
        view() {}
      })(),
    },
  ],
])('accepts %j', (overrides) => {
  expect(errorOf(overrides)).toBeUndefined();
});

const field = (kind) => ({ messages: { vote: { yes: kind } } });

test.each([
  [{ invariants: undefined }, /there is no property to check/],
  [{ initial: undefined }, '`initial` is missing'],
  [
    { packetInvariant: {} },
    'a description has no `packetInvariant`; did you mean `packetInvariants`?',
  ],
  [{ initial: { term: 0 } }, '`initial` must be a function, not {term: 0}'],
  [
    { hosts: ['a', 'b'] },
    '`hosts` must be the number of hosts, such as 3 or [3, 5], not ["a", "b"]',
  ],
  [{ hosts: 0 }, '`hosts` must be a number from 1 to 100, not 0'],
  [{ hosts: [3, 1e9] }, '`hosts` must be a number from 1 to 100'],
  [{ hosts: [] }, '`hosts` must be the number of hosts'],
  [{ name: 5 }, '`name` must be a non-empty string, not 5'],
  [{ strangers: 'x' }, '`strangers` must be true or false, not "x"'],
  [{ within: -1 }, '`within` must be a number from 1 to'],
  [
    { actions: { poll: { after: Number.NaN, do() {} } } },
    '`actions.poll.after` must be a number from 0',
  ],
  [{ settings: { quorum: [] } }, '`settings.quorum` must be a list of the values that it can have'],
  [{ settings: { quorum: [Number.NaN] } }, '`settings.quorum` must be a list'],
  [{ onlyIfAsked: ['majority'] }, '`onlyIfAsked` has `majority`, which is not a setting'],
  [{ clocks: { tick: 0 } }, '`clocks.tick` must be a number from 1'],
  [{ clocks: () => ({ drift: 7 }) }, '`clocks.drift` must be a fraction'],
  [{ impossible: () => 5 }, '`impossible` must return a list of actions, not 5'],
  [{ initial: async () => ({ term: 0 }) }, '`initial` must return the state of a host'],
  [{ host: 3, hosts: undefined }, 'a description has no `host`; did you mean `hosts`?'],
  [{ eventualy: {} }, 'a description has no `eventualy`; did you mean `eventually`?'],
  [{ fairness: 'strong' }, 'a description has no `fairness`; it may have name, about, hosts'],
  [{ spec: { view() {}, temporal: {} } }, '`spec` has no `temporal`'],
  [{ spec: { view() {}, next: { grows: true } } }, '`spec.next.grows` must be a function'],
  [{ ghost: { initial() {}, received() {} } }, '`ghost` has no `received`'],
  [{ clocks: () => ({ drfit: 0 }) }, '`clocks` has no `drfit`; did you mean `drift`?'],
  [{ actions: { go: { after: 1, do() {}, priority: 1 } } }, '`actions.go` has no `priority`'],
  [{ invariants: Object.create({ holds: () => false }) }, '`invariants` must be a plain object'],
  [
    { clients: { sends: ['voet'], request() {}, answers() {}, machine: { handle() {} } } },
    '`clients.sends` has `voet`, which `messages` does not list',
  ],
  [{ spec: { veiw() {} } }, '`spec` has no `veiw`; did you mean `view`?'],
  [{ clients: { request() {}, answers() {} } }, '`clients` lacks `machine`'],
  [
    { clocks: { drift: 5 } },
    '`clocks.drift` must be a fraction, such as 0.01 for one per cent, not 5',
  ],
  [
    { actions: { poll: { afer: 9, do() {} } } },
    '`actions.poll` has no `afer`; did you mean `after`?',
  ],
  [{ timers: {} }, '`initial` sets the timer `election`, which `timers` does not handle'],
  [
    { initial: () => ({ isValid() {} }) },
    '`initial` returns the field `isValid`, which is not plain data',
  ],
  [
    { invariants: [() => true] },
    /^votes: `invariants` must be an object with a function under each name/,
  ],
  [{ actions: { poll: 1 } }, '`actions.poll` must be a function or an object, not 1'],
  [{ on: { vot() {} } }, '`on` has `vot`, which `messages` does not list; did you mean `vote`?'],
  [{ on: { reply() {} } }, /`messages` does not list$/],
  [{ actions: { vote() {} } }, 'give `actions.vote` another name'],
  [{ timers: { poll() {} } }, 'give `timers.poll` another name'],
  [
    { durable: ['votedfor'] },
    '`durable` has `votedfor`, which `initial` does not define; did you mean `votedFor`?',
  ],
  [{ durable: () => ['log'] }, '`durable` has `log`, which `initial` does not define'],
  [{ durable: 'term' }, '`durable` must be a list of fields, not "term"'],
  [{ messages: ['vote'] }, '`messages` must be an object, not ["vote"]'],
  [
    { messages: { vote: ['term'] } },
    "`messages.vote` must be an object with the message's fields, not",
  ],
  [{ messages: { vote: { type: 'string' } } }, '`messages.vote` has a field `type`'],
  [
    field('bool'),
    '`messages.vote.yes`: "bool" is not a valid field kind; did you mean \'boolean\'?',
  ],
  [field('nubmer'), "did you mean 'number'?"],
  [field(String), "did you mean 'string'?"],
  [field('date'), /is not a valid field kind$/],
  [
    field(['string']),
    '`messages.vote.yes` allows the word "string" and nothing else; a list is `{ list: \'string\' }`',
  ],
  [
    field({ list: { deep: { optional: 'int' } } }),
    '`messages.vote.yes.list.deep`: "int" is not a valid field kind; did you mean \'number\'?',
  ],
  [
    field({ map: ['string', { set: 'str' }] }),
    '`messages.vote.yes.map[1].set`: "str" is not a valid field kind',
  ],
  [field({ map: 'string' }), '`messages.vote.yes`: a map has two kinds'],
  [field({ set: { id: 'number' } }), 'use a list'],
  [field({ list: 'number', max: 'many' }), '`max` is a whole number, not "many"'],
  [
    field({ list: { optional: 'number' } }),
    'only a field of a message or a record can be optional',
  ],
  [field({ optional: {} }), 'a record has at least one field'],
])('rejects %j', (overrides, expected) => {
  expect(errorOf(overrides)).toMatch(expected);
});

test.each([
  ['network', 'lossy', 'relaible', "`network` must be 'lossy'"],
  ['clocks', {}, { drfit: 0 }, 'did you mean `drift`?'],
])(
  '`%s` is validated for every value of a setting, and every size',
  (part, valid, invalid, error) => {
    const base = {
      name: 'varied',
      hosts: [1, 2],
      settings: { isOdd: [false, true] },
      messages: {},
      initial: () => ({}),
      invariants: { holds: () => true },
    };
    const bySetting = ({ settings }) => (settings.isOdd ? invalid : valid);
    const bySize = ({ hosts }) => (hosts.length === 2 ? invalid : valid);
    for (const compute of [bySetting, bySize])
      expect(() => compile({ ...base, [part]: compute })).toThrow(error);
  },
);
