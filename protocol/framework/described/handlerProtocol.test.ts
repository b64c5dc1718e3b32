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
