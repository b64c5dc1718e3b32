import { expect, test } from 'vitest';
import { Log } from '../../../spec/framework/log.ts';
import { handlerProtocol } from './handlerProtocol.ts';

/** Returns the message types that host `a` accepts from host `b`, from a client and from a stranger. */
function acceptedTypes(accepts) {
  const handler = ({ state, update }) => update({ n: state.n + 1 });
  const hosts = {
    messages: { request: {}, copy: {} },
    initial: () => ({ n: 0 }),
    on: { request: handler, copy: handler },
  };
  const configuration = { hosts: ['a', 'b'], settings: {} };
  const options = { timed: false, senders: ['client'], accepts };
  const { actions, init } = handlerProtocol('x', hosts, configuration, options);
  return ['b', 'client', 'mallory'].map((src) =>
    actions
      .filter(({ name }) => {
        const packet = { src, dst: 'a', msg: { type: name } };
        return (
          actions.find((each) => each.name === name).guard(init('a'), { packet, choice: [] })
          === undefined
        );
      })
      .map(({ name }) => name),
  );
}

test('hosts accept all messages from hosts, and only the listed types from clients', () => {
  expect(acceptedTypes(undefined)).toEqual([['request', 'copy'], ['request', 'copy'], []]);
  expect(acceptedTypes(['request'])).toEqual([['request', 'copy'], ['request'], []]);
});

test('an update may change only the order of a Set within a Log', () => {
  const hosts = {
    messages: {},
    initial: () => ({ log: Log.of(new Set([1, 2])) }),
    actions: { swap: ({ update }) => update({ log: Log.of(new Set([2, 1])) }) },
  };
  const configuration = { hosts: ['a'], settings: {} };
  const { actions, init } = handlerProtocol('x', hosts, configuration, { timed: false });
  const { state } = actions[0].step(init('a'), { choice: [] }).state;
  expect([...state.log.last]).toEqual([2, 1]);
});

test('a timer fires once', () => {
  const hosts = {
    messages: {},
    initial: () => ({ fired: 0 }),
    actions: { start: ({ set }) => set('alarm', 10) },
    timers: { alarm: ({ state, update }) => update({ fired: state.fired + 1 }) },
  };
  const configuration = { hosts: ['a'], settings: {} };
  const { actions, init } = handlerProtocol('x', hosts, configuration, { timed: true });
  const [start, alarm] = ['start', 'alarm'].map((name) =>
    actions.find((each) => each.name === name),
  );
  const started = start.step(init('a'), { now: 0, choice: [] }).state;
  const due = { now: 10, choice: [] };
  expect(alarm.guard(started, due)).toBeUndefined();
  const fired = alarm.step(started, due).state;
  expect([fired.state.fired, alarm.guard(fired, due)]).toEqual([1, { failed: 'the timer is set' }]);
});

test('a restart loses what is not durable, and repeats the choices of its own start', () => {
  const hosts = {
    messages: {},
    initial: ({ choose }) => ({ kept: 0, lost: choose([1, 2]) }),
    durable: ['kept'],
  };
  const configuration = { hosts: ['a'], settings: {} };
  const { start, restart } = handlerProtocol('x', hosts, configuration, { timed: false });
  const starts = [start('a', [0]), start('a', [1])];
  const crashed = starts.map((host) => ({ ...host, state: { kept: 7, lost: 7 } }));
  const recovered = [...crashed, ...crashed].map((host) => restart(host).state);
  expect(recovered).toEqual([1, 2, 1, 2].map((lost) => ({ kept: 7, lost })));
  expect(restart(starts[0]).state).toBe(starts[0].state);
});

const protocolOf = (hosts, options = { timed: false }) =>
  handlerProtocol('x', { messages: {}, ...hosts }, { hosts: ['a'], settings: {} }, options);

test.for([
  ['never restarts', undefined, [1]],
  ['has made no choice', ['n'], []],
])(
  'a host that %s records no choices, which would tell equal states apart',
  ([, durable, choices]) => {
    const { start } = protocolOf({ initial: () => ({ n: 0 }), durable });
    expect(start('a', choices)).toEqual({ me: 'a', state: { n: 0 }, since: 0, timers: {} });
  },
);

test('a restart keeps the collected messages, and sets the initial timers again', () => {
  const hosts = {
    initial({ set }) {
      set('alarm', 10);
      return { n: 0 };
    },
    timers: { alarm() {} },
    durable: ['n'],
  };
  const started = protocolOf(hosts).init('a');
  const collected = new Set([{ from: 'a', message: { type: 'vote' } }]);
  // Another instance of the protocol, which has not started this host.
  const restarted = protocolOf(hosts).restart({ ...started, timers: {}, collected });
  expect(restarted).toEqual({ ...started, collected });
});

test('a restart loses a field that `initial` does not define', () => {
  const { init, restart } = protocolOf({ initial: () => ({ kept: 0 }), durable: ['kept'] });
  expect(restart({ ...init('a'), state: { kept: 1, extra: 1 } }).state).toEqual({ kept: 1 });
});

test.for([
  ['the simulator', 3, 9, { timed: true }],
  ['the simulator', 40, 1, { timed: true }],
  ['a sampled behaviour', 40, 1, { timed: false, samples: true }],
  ['the explorer', 40, 1_600, { timed: false }],
])('in %s, two choices among %d options offer %d combinations', ([, count, offered, options]) => {
  const numbers = Array.from({ length: count }, (_, index) => index);
  const pick = ({ choose, update }) => update({ pair: [choose(numbers), choose(numbers)] });
  const { actions, init } = protocolOf(
    { initial: () => ({ pair: [] }), actions: { pick } },
    options,
  );
  expect(actions[0].choices(init('a'), 0)).toHaveLength(offered);
});
