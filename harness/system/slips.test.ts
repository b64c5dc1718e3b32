import { expect, test } from 'vitest';
import { requireWhole } from './slips.ts';

const description = (changes = {}) => ({
  name: 'votes',
  hosts: [3, 5],
  settings: { quorum: { most: 'more than half', all: 'each host' } },
  messages: {
    vote: { term: 'number', why: { optional: ['log', 'term'] } },
    append: { entries: { list: { term: 'number' }, max: 9 }, match: { map: ['string', 'number'] } },
  },
  initial: ({ me, hosts, settings, set }) => {
    set('election', [150, 300]);
    return { term: 0, votedFor: undefined, isFirst: me === hosts[0], quorum: settings.quorum };
  },
  timers: { election() {} },
  actions: { ask() {}, repeat: { after: 100, do() {} } },
  on: { vote() {} },
  durable: ['term', 'votedFor'],
  invariants: { 'it is so': () => true },
  ...changes,
});
const slipIn = (changes) => {
  try {
    requireWhole(description(changes));
  } catch (error) {
    expect(error).toBeInstanceOf(TypeError);
    return error.message;
  }
};

test.each([
  [{}],
  [{ durable: () => ['term'] }],
  [{ durable: undefined, on: undefined }],
  // The campaign tells what it throws, with the place.
  [{ initial: () => null.x }],
  // Unknown parts are ignored, and an action may be called like a message without a handler.
  [{ id: 7, note: 'x', one: 1, invariants2: [], actions: { append() {} } }],
  [
    {
      spec: new (class {
        view() {}
      })(),
    },
  ],
])('nothing is wrong with %j', (changes) => {
  expect(slipIn(changes)).toBeUndefined();
});

const field = (kind) => ({ messages: { vote: { yes: kind } } });

test.each([
  [{ invariants: undefined }, /nothing is said about what must be true/],
  [{ initial: undefined }, '`initial` is missing'],
  [{ packetInvariant: {} }, 'there is no `packetInvariant`; did you mean `packetInvariants`?'],
  [{ initial: { term: 0 } }, '`initial` is a function, and not {term: 0}'],
  [{ hosts: ['a', 'b'] }, '`hosts` is how many there are, such as 3 or [3, 5], and not ["a", "b"]'],
  [{ hosts: 0 }, '`hosts` is a number from 1 to 100, and not 0'],
  [{ hosts: [3, 1e9] }, '`hosts` is a number from 1 to 100'],
  [{ hosts: [] }, '`hosts` is how many there are'],
  [{ name: 5 }, '`name` is a text, and not 5'],
  [{ strangers: 'x' }, '`strangers` is true or false, and not "x"'],
  [{ within: -1 }, '`within` is a number from 1 to'],
  [{ actions: { ask: { after: Number.NaN, do() {} } } }, '`actions.ask.after` is a number from 0'],
  [{ settings: { quorum: [] } }, '`settings.quorum` is a list of the values that it can have'],
  [{ settings: { quorum: [Number.NaN] } }, '`settings.quorum` is a list'],
  [{ onlyIfAsked: ['most'] }, '`onlyIfAsked` has `most`, which is no setting'],
  [{ clocks: { tick: 0 } }, '`clocks.tick` is a number from 1'],
  [{ clocks: () => ({ drift: 7 }) }, '`clocks.drift` is a share'],
  [{ impossible: () => 5 }, '`impossible` gives a list of actions, and not 5'],
  [{ initial: async () => ({ term: 0 }) }, '`initial` gives the state of a host'],
  [{ host: 3, hosts: undefined }, 'there is no `host`; did you mean `hosts`?'],
  [{ eventualy: {} }, 'there is no `eventualy`; did you mean `eventually`?'],
  [{ spec: { veiw() {} } }, '`spec` has no `veiw`; did you mean `view`?'],
  [{ clients: { request() {}, answers() {} } }, '`clients` lacks `machine`'],
  [{ clocks: { drift: 5 } }, '`clocks.drift` is a share, such as 0.01 for one per cent, and not 5'],
  [
    { actions: { ask: { afer: 9, do() {} } } },
    '`actions.ask` has no `afer`; did you mean `after`?',
  ],
  [{ timers: {} }, '`initial` sets the timer `election`, which `timers` does not handle'],
  [
    { initial: () => ({ isValid() {} }) },
    '`initial` gives a host `isValid`, which is no plain data',
  ],
  [
    { invariants: [() => true] },
    /^votes: `invariants` is an object with a function under each name/,
  ],
  [{ actions: { ask: 1 } }, '`actions` has 1 under "ask", and not a function'],
  [
    { on: { vot() {} } },
    '`on.vot` is for a message that `messages` does not list; did you mean `vote`?',
  ],
  [{ on: { reply() {} } }, /`messages` does not list$/],
  [{ actions: { vote() {} } }, 'give `actions.vote` another name'],
  [{ timers: { ask() {} } }, 'give `timers.ask` another name'],
  [
    { durable: ['votedfor'] },
    '`durable` has `votedfor`, which `initial` does not define; did you mean `votedFor`?',
  ],
  [{ durable: () => ['log'] }, '`durable` has `log`, which `initial` does not define'],
  [{ durable: 'term' }, '`durable` is a list of fields, and not "term"'],
  [{ messages: ['vote'] }, '`messages` is an object, and not ["vote"]'],
  [
    { messages: { vote: ['term'] } },
    "`messages.vote` is an object with the message's fields, and not",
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
    '`messages.vote.yes` is the word "string" and nothing else; a list is `{ list: \'string\' }`',
  ],
  [
    field({ list: { deep: { optional: 'int' } } }),
    '`messages.vote.yes.list.deep`: "int" is not a valid field kind; did you mean \'number\'?',
  ],
  [field({ map: ['string', { set: 'str' }] }), '`messages.vote.yes.map[1].set`: "str" is no kind'],
  [field({ map: 'string' }), '`messages.vote.yes`: a map has two kinds'],
  [field({ set: { id: 'number' } }), 'use a list'],
  [field({ list: 'number', max: 'many' }), '`max` is a whole number, not "many"'],
  [
    field({ list: { optional: 'number' } }),
    'only a field of a message or a record can be optional',
  ],
  [field({ optional: {} }), 'a record has at least one field'],
])('%j is told', (changes, words) => {
  expect(slipIn(changes)).toMatch(words);
});
