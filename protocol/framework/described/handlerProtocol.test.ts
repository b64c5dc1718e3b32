import { expect, test } from 'vitest';
import { handlerProtocol } from './handlerProtocol.ts';

/** Host `a`, which hears `ask` and `copy` from host `b` and from a client. */
function heardFrom(accepts) {
  const handler = ({ state, update }) => update({ n: state.n + 1 });
  const hosts = {
    messages: { ask: {}, copy: {} },
    initial: () => ({ n: 0 }),
    on: { ask: handler, copy: handler },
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

test('hosts hear each other, and from clients what clients may send', () => {
  expect(heardFrom(undefined)).toEqual([['ask', 'copy'], ['ask', 'copy'], []]);
  expect(heardFrom(['ask'])).toEqual([['ask', 'copy'], ['ask'], []]);
});
