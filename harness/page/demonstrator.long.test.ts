import { expect, test } from 'vitest';
import { load } from '../dev/differential/compare.ts';
import { generateWhole } from '../dev/differential/generate.ts';
import { defineSystem } from '../models/defineSystem.ts';
import { Demonstrator, follow, modelOf } from './demonstrator.ts';
import { describedSystem } from './stepper/describedSystem.ts';
import { NO_MUTATION } from './stepper/steppedSystem.ts';
import { Stepper } from './stepper/stepper.ts';

/** The replies have an optional field, and the requests have bytes. */
const { compiled: cell } = defineSystem({
  name: 'cell',
  hosts: 1,
  settings: { wrong: ['none', 'third', 'harmless'] },
  onlyIfAsked: ['wrong'],
  messages: {
    get: { id: 'number', key: 'bytes' },
    got: { id: 'number', value: { optional: 'string' } },
  },
  initial: () => ({}),
  on: {
    get({ message: { id }, settings: { wrong }, from, send }) {
      send(from, { type: 'got', id, value: wrong === 'third' && id === 3 ? 'x' : undefined });
    },
  },
  clients: {
    count: 1,
    sends: ['get'],
    request: ({ id }) => ({ type: 'get', id, key: Uint8Array.of(id % 256) }),
    answers: (message, request) => message.type === 'got' && message.id === request.id,
    machine: {
      initial: 0,
      handle: (state, { id }) => ({ state, reply: { type: 'got', id, value: undefined } }),
    },
  },
});

const demonstrate = (system, rule: string) =>
  new Demonstrator(system, []).demonstrate(rule, () => {});

function replay(system, rule: string, script): Stepper {
  const stepper = new Stepper(describedSystem(system, []), rule, script.settings);
  for (const step of stepper.replay(script)) step();
  return stepper;
}

test("the stepper allows the explorer's behaviour of a correct protocol", () => {
  const { outcome, script } = demonstrate(cell, NO_MUTATION);
  const { packets, violation } = replay(cell, NO_MUTATION, script).behaviour();
  expect([outcome, packets.at(-1).text, violation]).toEqual(['goal', 'got(id 1)', undefined]);
});

test('the stepper replays the tours of random descriptions to the same verdict', () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 150; seed++) {
    const { compiled } = defineSystem(load(generateWhole(seed)).description);
    const { outcome, script } = new Demonstrator(compiled, []).tour();
    expect(() => replay(compiled, NO_MUTATION, script), `seed ${seed}`).not.toThrow();
    outcomes.add(outcome);
  }
  expect([...outcomes].sort()).toEqual(['goal', 'violation']);
});

test('a stepper that reads the description in another way is noticed', () => {
  const { script } = demonstrate(cell, NO_MUTATION);
  const machine = { initial: 0, handle: (state) => ({ state, reply: { type: 'got', id: 0 } }) };
  const otherClients = { ...cell, clients: { ...cell.clients, machine } };
  expect(() => replay(otherClients, NO_MUTATION, script)).toThrow(/violates .*instead of nothing/);
  const otherHandler = { ...cell, on: { get() {} } };
  expect(() => replay(otherHandler, NO_MUTATION, script)).toThrow('"a get" has another effect');
});

test("the stepper replays a campaign's counterexample, with requests that the explorer lacks", () => {
  const { verdict, script } = demonstrate(cell, 'third');
  expect(verdict).toMatch(/^✗ Violated: one machine could have given every answer/);
  expect(replay(cell, 'third', script).behaviour().packets.at(-1).text).toBe(
    'got(id 3, value "x")',
  );
});

test('a mistake without a counterexample says so', { tags: 'deep' }, () => {
  expect(demonstrate(cell, 'harmless')).toMatchObject({
    outcome: 'nothing',
    verdict: 'No counterexample was found.',
  });
});

test('a stall that the explorer cannot check is shown as it was simulated', () => {
  const { compiled } = defineSystem({
    name: 'late',
    hosts: 1,
    settings: { wrong: [false, true] },
    onlyIfAsked: ['wrong'],
    clocks: { drift: 0 },
    messages: { unused: {} },
    initial({ set }) {
      set('finish', 100);
      return { isDone: false };
    },
    timers: { finish: ({ settings, update }) => update({ isDone: !settings.wrong }) },
    eventually: { 'the host finishes': ({ hosts }) => hosts[0].state.isDone },
  });
  const { verdict, explanation, script, recorded } = demonstrate(compiled, 'true');
  expect([verdict, script]).toEqual(['✗ Violated: the host finishes.', undefined]);
  expect(explanation).toMatch(/liveness property/);
  expect(recorded.steps.map(({ action }) => action)).toContain('finish');
});

test('a simulated behaviour is found in the model if its configuration lacks the initial choices', async () => {
  const system = defineSystem({
    name: 'chooser',
    hosts: 1,
    messages: {},
    initial: ({ choose }) => ({ n: choose([0, 1]) }),
    durable: [],
    actions: { raise: ({ update }) => update({ n: 2 }) },
    invariants: { low: ({ hosts }) => hosts[0].state.n < 2 },
  });
  const { record } = system.campaigns[0]
    .behaviours({ hosts: 1, settings: {} })
    .replay({ events: [{ step: 'a', action: 'raise', choice: [], clock: 0 }] }, { record: true });
  const [instance] = (await system.exploration()).instances({});
  expect(follow(modelOf(instance), record)?.violation).toBeDefined();
});
