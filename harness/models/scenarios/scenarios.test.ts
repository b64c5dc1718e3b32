import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { World } from '../../../impl/framework/runningHost.ts';
import type { MessageOf } from '../../../spec/framework/support/messages.ts';
import { runBatch } from '../../campaign/batch.ts';
import { rerun } from '../../campaign/counterexamples/rerun.ts';
import { OTHERS_ARE_UP, rebooting } from '../../dev/testing/checkers/rebooting.ts';
import { ROOT } from '../../dev/testing/pages.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import chain from '../../examples/chain.ts';
import diskless from '../../examples/diskless.ts';
import lease from '../../examples/lease.ts';
import paxosCommit from '../../examples/paxosCommit.ts';
import ring from '../../examples/ring.ts';
import { explore } from '../../explorer/engine/breadthFirst.ts';
import { defineMessages, defineSystem } from '../defineSystem.ts';
import { campaignAt, type System } from '../system.ts';
import { parseScenario } from './syntax.ts';

const STALE_REPLY = readFileSync(join(ROOT, 'harness/examples/diskless.scenario'), 'utf8');
const careless = { recovery: 'careless' };
const folder = testFolder();

const lines = (...all: readonly string[]): string => `${all.join('\n')}\n`;
const started = (...steps: readonly string[]): string => lines('a start', 'b start', ...steps);

const modelFrom = async (system: System, settings: object) => {
  const [instance] = (await system.exploration?.())?.instances({ ...settings }) ?? [];
  if (instance === undefined) throw new Error('no instance');
  return instance.model();
};

describe('a scenario as a test', () => {
  test('tells a bug from its repair', () => {
    const scenario = `${STALE_REPLY}expect b(status recovering), not b(status "ready")`;
    diskless.replay(scenario);
    expect(() => diskless.replay(scenario, { settings: careless })).toThrow(
      /scenario:18: expect b.*does not hold.*b\(boot 3, status "ready", value 0\)/s,
    );
  });

  test.each([
    ['./a #1/b.ts', './a #1/b.ts'],
    ['./b.ts  # a comment', './b.ts'],
    ['"./a # b.ts" # a comment', './a # b.ts'],
  ])('reads the path in `system: %s`', (value, path) => {
    const { system, level } = parseScenario('s', `system: ${value}\nlevel: impl #1\na start`);
    expect([system, level]).toEqual([path, 'impl']);
  });

  test('applies a clock reading to an impossible step, and only to that', () => {
    const early = defineSystem({
      name: 'early',
      clocks: { drift: 0 },
      hosts: 1,
      messages: {},
      initial: () => ({ isDone: false }),
      actions: {
        finish({ now, update }) {
          if (now < 100) update({ isDone: true });
        },
      },
      invariants: { 'there is one host': ({ hosts }) => hosts.length === 1 },
    });
    early.replay(lines('impossible a finish at 150', 'a finish'));
    expect(() => early.replay(lines('impossible a finish at 50'))).toThrow('is possible here');
  });

  test('rejects a setting that the description does not have', () => {
    const settings = { recover: 'careless' };
    expect(() => diskless.replay(STALE_REPLY, { settings })).toThrow('no setting "recover"');
  });

  test('reads a nested record with or without colons', () => {
    const nested = defineSystem({
      name: 'nested',
      hosts: 1,
      messages: {},
      initial: () => ({ vote: { term: 1, key: 'a:b' } }),
      actions: { vote: ({ update }) => update({ vote: { term: 2, key: 'a:b' } }) },
      invariants: { 'there is one host': ({ hosts }) => hosts.length === 1 },
    });
    for (const vote of ['{term: 1, key: "a:b"}', '{term:1,key:"a:b"}', '{term 1, key "a:b"}'])
      nested.replay(lines(`expect a(vote ${vote})`));
    expect(() => nested.replay(lines('expect a(vote {term 1, key "a b"})'))).toThrow('not hold');
  });

  test('fails if the linearizability check stays undecided', () => {
    const reply = { type: 'added' } as const;
    const appending = defineSystem({
      name: 'appending',
      hosts: 1,
      messages: { add: { value: 'number' }, added: {} },
      initial: () => ({}),
      on: { add: ({ from, send }) => send(from, reply) },
      clients: {
        count: 7,
        sends: ['add'],
        request: ({ choose }) => ({ type: 'add', value: choose([1, 2, 3, 4, 5, 6, 7]) }),
        answers: ({ type }) => type === 'added',
        machine: {
          initial: [] as number[],
          handle: (values, { value }) => ({ state: [...values, value], reply }),
        },
      },
    });
    const concurrent = (length: number) =>
      lines(
        ...Array.from({ length }, (_, i) => `client${i + 1} sends add(value ${i + 1})`),
        'a receives add from client1',
      );
    appending.replay(concurrent(3));
    expect(() => appending.replay(concurrent(7))).toThrow('check stayed undecided');
  });

  test('is read as editors save it', () => {
    const text = '\uFEFF# é\r\n\r\nhosts: 2  # two\r\n\tA start # first\r\nexpect A(boot 1)';
    for (const encoding of ['utf8', 'utf16le'] as const) {
      const path = join(folder, `${encoding}.scenario`);
      writeFileSync(path, text, encoding);
      diskless.replay(path);
      writeFileSync(path, text.replace('boot 1', 'boot 2'), encoding);
      expect(() => diskless.replay(path)).toThrow(`${path}:5: expect A(boot 2)`);
    }
  });

  test.each([
    [
      started('b receives copy'),
      /:3: b receives copy.*not possible.*b restarts.*client1 sends read\(id 1\) to a/s,
    ],
    [started('client1 sends write'), /ambiguous.*write\(id 1, value 1\) to a.*to b/s],
    [started('a restarts', 'b restarts'), /:4: b restarts.*not possible/s],
    [started('impossible a restarts'), 'This step is possible here.'],
    [started('client1 sends read to a', 'client1 sends write to a'), /:4:.*not possible/s],
    [started('impossible a receives cpy'), 'there is no message "cpy"'],
    [started('expect not a(valeu 1)'), 'there is no field "valeu"'],
    [started('expect not "a goal"'), 'there is no goal "a goal"'],
    [started('expect not a(status = "ready")'), 'This does not hold'],
    [started('expect not a sent copy(value "B")'), 'is never "B"'],
    [started('c start'), 'there is no host "c"'],
    [started('a receives read(id 1'), /:3:.*`\)` is missing/s],
    [started('client3 sends read to a', 'heal'), '`heal` needs client3 as a new client'],
    [started('heal', 'a start'), '`heal` must be last'],
    [started('hosts: 2'), 'the header must precede the steps'],
    [lines('settings: recovery sloppy', 'a start'), 'recovery must be one of careful, careless'],
    [lines('initial: a(1)', 'a start'), '`initial:` must list the choices of an initial state'],
    [lines('# nothing'), 'has no steps'],
  ])('%j fails', (scenario, message) => {
    expect(() => diskless.replay(scenario)).toThrow(message);
  });

  test('delivers only among the named hosts', () => {
    const write = started('client1 sends write to a');
    diskless.replay(`${write}deliver a\nexpect a(value 1), b(value 0), not a sent answer`);
    diskless.replay(`${write}deliver\nexpect a sent answer(value 1) to client1\nheal`);
  });

  test('names the line of a violation', () => {
    expect(() => rebooting().replay(lines('a boot', 'b boot', 'a restarts', 'b restarts'))).toThrow(
      /:4: b restarts.*at most one is down/s,
    );
  });

  test('runs the implementation, if there is one', () => {
    const scenario = lines('a boot', 'b boot', 'a restarts', 'reach a(boots 3)');
    const { implementation } = rebooting().description;
    const faults = { mayCrash: OTHERS_ARE_UP };
    rebooting({ faults }).replay(scenario);
    const forgetful = rebooting({
      faults,
      implementation: { ...implementation, create: (context) => implementation?.create(context) },
    } as never);
    expect(() => forgetful.replay(scenario)).toThrow(/:3: a restarts.*B5/s);
    forgetful.replay(scenario, { level: 'protocol' });
  });

  test('reports a waypoint that cannot be reached', () => {
    const system = rebooting({ faults: { mayCrash: OTHERS_ARE_UP, restarts: 1 } });
    expect(() => system.replay(lines('reach a(boots 3)'))).toThrow('cannot reach this from here');
  });
});

describe('a scenario as a start', () => {
  test('leads the explorer to a deep bug, and is part of its counterexample', async () => {
    const from = STALE_REPLY;
    const { counterexample } = explore(await modelFrom(diskless, { from, ...careless }));
    const actions = counterexample?.behaviour.steps.map(({ action }) => action);
    expect(actions?.slice(0, 3)).toEqual(['start', 'start', 'restart']);
    expect(actions).toHaveLength(23);
  });

  test('shows the explorer a violation that it meets', async () => {
    const system = rebooting({ exploreWhile: () => false });
    const from = lines('a boot', 'b boot', 'a restarts', 'b restarts');
    const { counterexample } = explore(await modelFrom(system, { from }));
    const actions = counterexample?.behaviour.steps.map(({ action }) => action);
    expect(actions).toEqual(['boot', 'boot', 'restart', 'restart']);
    const reaching = `${STALE_REPLY}reach b(boot 9)`;
    const found = explore(
      await modelFrom(diskless, { from: reaching, ...careless }),
    ).counterexample;
    expect(found?.behaviour.steps).toHaveLength(23);
  });

  test('does not let the explorer pass a violation that its ticks miss', async () => {
    const system = defineSystem({
      name: 'punctual',
      clocks: { drift: 0 },
      hosts: 1,
      messages: {},
      initial: () => ({ isDone: false }),
      actions: { finish: ({ now, update }) => update({ isDone: now === 50 }) },
      invariants: { 'it is never done': ({ hosts }) => !hosts[0].state.isDone },
    });
    const model = await modelFrom(system, { from: lines('a finish at 50') });
    expect(() => explore(model)).toThrow(/cannot repeat the violation.*it is never done/s);
  });

  test('sets the level of a check, unless the options do', () => {
    const { implementation } = rebooting().description;
    const forgetful = rebooting({
      faults: { mayCrash: OTHERS_ARE_UP, restarts: 2 },
      implementation: { ...implementation, create: (context) => implementation?.create(context) },
    } as never);
    const options = {
      seed: 1,
      runs: 5,
      from: lines('level: protocol', 'a boot', 'b boot', 'a restarts'),
    };
    forgetful.check(options);
    expect(() => forgetful.check({ ...options, level: 'impl' })).toThrow('B5');
  });

  test('must end within `exploreWhile`', async () => {
    const system = defineSystem({ ...diskless.description, exploreWhile: () => false });
    const model = await modelFrom(system, { from: started() });
    expect(() => explore(model)).toThrow('the scenario ends outside `exploreWhile`');
  });

  test('leads a campaign to a failure that replays without it', () => {
    const service = campaignAt(diskless);
    const batch = (settings: object) =>
      runBatch(service, { seed: 1, runs: 20, options: { steps: 30, settings: { ...settings } } });
    const from = `${STALE_REPLY}a restarts`;
    const { failure } = batch({ from, ...careless });
    const saved = JSON.parse(JSON.stringify(failure));
    expect(saved.config).toEqual({ hosts: 2, settings: careless });
    for (const full of [false, true])
      expect(rerun(service, saved, { full }).violation?.clause).toMatch(/^one machine/);
    expect(batch({ from: STALE_REPLY })).toMatchObject({
      failure: undefined,
      tally: { unclear: 0 },
    });
  });

  test('continues the calls of clients, and an implementation', () => {
    const from = started(
      'client1 sends write to a',
      'deliver',
      'client1 sends read to a',
      'client3 sends write to b',
    );
    const options = { steps: 40, settings: { from } };
    expect(runBatch(campaignAt(diskless), { seed: 1, runs: 20, options })).toMatchObject({
      failure: undefined,
      tally: { unclear: 0 },
    });
    const system = rebooting({ faults: { mayCrash: OTHERS_ARE_UP, restarts: 1 } });
    system.check({ seed: 1, runs: 5, from: lines('a boot', 'b boot', 'a restarts') });
    expect(() => system.check({ from: lines('a boot', 'a boot') })).toThrow('not possible');
  });
});

describe('a saved counterexample', () => {
  test.each([
    ['choices of sizes', ring, 'protocol', {}],
    ['clocks', lease, 'protocol', { wrong: 'drift' }],
    ['initial choices', chain, 'protocol', { wrong: 'no-resend' }],
    ['quorums', paxosCommit, 'protocol', { wrong: 'always-abort' }],
    ['an implementation', rebooting(), 'impl', {}],
    ['liveness', rebooting({ invariants: {}, eventually: { never: () => false } }), 'impl', {}],
  ] as const)('repeats a violation with %s', (_, system, level, settings) => {
    const options = { steps: 100, settings };
    const { failure } = runBatch(campaignAt(system, level), { seed: 1, runs: 300, options });
    const { config, schedule = { events: [] }, refusal } = failure ?? {};
    const text = system.scenarios?.save({ config, level, schedule, module: './system.ts' }) ?? '';
    expect(system.scenarios?.replay(text, {}).outcome.violation?.clause).toBe(refusal?.clause);
    expect(refusal).toBeDefined();
  });
});

describe('an implementation with its own wire format and optional fields', () => {
  const messages = defineMessages({
    put: { id: 'number', note: { optional: 'string' } },
    done: { id: 'number', note: { optional: 'string' } },
  });
  type Message = MessageOf<typeof messages>;
  const encode = (message: Message) => Buffer.from(JSON.stringify(message));
  const decode = (bytes: Uint8Array): Message => JSON.parse(Buffer.from(bytes).toString());
  const echo = (limit: number, format = { encode, decode }) =>
    defineSystem({
      name: 'echo',
      hosts: 1,
      messages,
      initial: () => ({ latest: 0 }),
      on: {
        put({ message: { id, note }, from, send, update }) {
          update({ latest: id });
          send(from, { type: 'done', id, note });
        },
      },
      invariants: { 'ids stay small': ({ hosts }) => hosts[0].state.latest < limit },
      clients: {
        sends: ['put'],
        request: ({ id, choose }) => ({ type: 'put', id, note: choose([undefined, 'x']) }),
        answers: (message, { id }) => message.type === 'done' && message.id === id,
        machine: {
          initial: 0,
          handle: (state, { id, note }) => ({ state, reply: { type: 'done', id, note } }),
        },
      },
      implementation: {
        create: () => ({
          latest: 0,
          receive(from: string, bytes: Uint8Array, world: World): undefined {
            const { id, note } = decode(bytes);
            this.latest = id;
            world.send(from, encode({ type: 'done', id, note }));
          },
        }),
        state: ({ latest }) => ({ latest }),
        ...format,
      },
    });
  const from = lines(
    'client1 sends put(id 1) to a',
    'reach a sent done(note nothing) to client1',
    'client1 sends put(note "x") to a',
    'reach a sent done(id 2, note "x") to client1',
  );

  test('follows a scenario, and continues it', () => {
    const system = echo(Number.POSITIVE_INFINITY);
    system.replay(`${from}heal`);
    system.check({ seed: 1, runs: 5, steps: 30, from });
  });

  test('has counterexamples that can be saved', () => {
    const system = echo(4);
    const options = { steps: 100, settings: { from } };
    const { failure } = runBatch(campaignAt(system), { seed: 1, runs: 20, options });
    const { config, schedule = { events: [] } } = failure ?? {};
    const text = system.scenarios?.save({ config, level: 'impl', schedule, module: './echo.ts' });
    expect(() => system.replay(text ?? '')).toThrow('ids stay small');
  });

  test('names a request that the format cannot carry', () => {
    const forgetful = {
      encode: (message: Message) => encode({ ...message, note: undefined }),
      decode,
    };
    expect(() => echo(4, forgetful).replay(from)).toThrow(/:3: client1.*format cannot carry/s);
  });
});
