import { describe, expect, test } from 'vitest';
import { Random } from '../../simulator/random.ts';
import { forgedMessage } from '../compile/forgedMessage.ts';
import { defineMessages, defineSystem } from '../defineSystem.ts';
import { formatStep, packetStep } from './syntax.ts';

const messages = defineMessages({
  put: { id: 'number', key: ['left', 'right'] },
  done: { id: 'number' },
  copy: {
    mode: ['fast', 'slow'],
    owner: { optional: 'string' },
    data: { optional: 'bytes' },
    last: { optional: { term: 'number', sure: { optional: 'boolean' } } },
    log: { optional: { list: { term: 'number', kind: ['add', 'drop'] }, max: 2 } },
    voters: { optional: { set: 'string' } },
    sizes: { optional: { map: [['small', 'large'], 'number'] } },
  },
});

const system = defineSystem({
  name: 'copies',
  hosts: { primary: 1, backup: 1 },
  messages,
  roles: (role) => ({
    primary: role({
      initial: () => ({
        status: 'waiting',
        label: 'unnamed',
        latest: 'never' as string | number,
        writer: undefined as string | undefined,
        failure: undefined as string | undefined,
        vote: { term: 0, granted: false },
        log: [] as readonly { term: number }[],
        counts: {} as Readonly<Record<string, number>>,
        keys: new Set<string>(),
      }),
      durable: ['log'],
      actions: {
        spread({ roles, choose, send }) {
          send(roles.backup, { type: 'copy', mode: choose(['fast', 'slow']) });
        },
      },
      on: {
        put({ state, message: { id, key }, from, send, update }) {
          update({
            status: id < 0 ? 'corrupt' : 'serving',
            label: `put ${id}`,
            latest: id,
            writer: from,
            log: [{ term: id }],
            counts: { ...state.counts, [from]: id },
            keys: new Set([key]),
          });
          send(from, { type: 'done', id });
        },
      },
    }),
    backup: role({
      initial: () => ({ mode: 'fast' }),
      on: { copy: ({ message: { mode }, update }) => update({ mode }) },
    }),
  }),
  clients: {
    sends: ['put'],
    request: ({ id, choose }) => ({ type: 'put', id, key: choose(['left']) }),
    answers: (message, { id }) => message.type === 'done' && message.id === id,
    machine: { initial: 0, handle: (state, { id }) => ({ state, reply: { type: 'done', id } }) },
  },
});

const replay = (...lines: readonly string[]) => system.replay(`${lines.join('\n')}\n`);

describe('a denial', () => {
  test.each([
    [
      'expect not primary(status "wating")',
      '`status` is never "wating", but a value like "waiting", "serving"',
    ],
    ['expect not primary(status is waiting)', 'is never is waiting'],
    ['expect not primary(status true)', 'is never true'],
    ['expect not primary(writer null)', 'is never null'],
    ['expect not primary(writer client9)', 'is never client9'],
    ['expect not primary(label put 1 and latest 1)', 'put it in quotation marks'],
    ['expect not primary(label "pu…)', 'is cut off'],
    ['expect not primary(label "pu…")', 'is cut off'],
    ['expect not primary(log [{term: 1}, {t…)', 'is cut off'],
    ['expect not primary(log Set {})', 'is never Set {}'],
    ['expect not primary(log [{trem: 1}])', 'a key in an element of `log` is never trem'],
    ['expect not primary(log[0].term high)', 'is never high'],
    ['expect not primary(log.size 0)', 'has no part size'],
    ['expect not primary(vote {term: 0})', 'always has `granted`'],
    ['expect not primary(vote.term > 0)', 'is never > 0'],
    ['expect not primary(vote.status 0)', 'is never status'],
    ['expect not primary(vote.granted 0)', 'is never 0'],
    ['expect not primary(counts.clinet1 1)', 'is never clinet1'],
    ['expect not primary(keys Set {lfet})', 'is never lfet'],
    ['expect not backup(status waiting)', 'there is no field "status"'],
    ['reach not primary(status wating)', 'is never wating'],
    ['expect not primary sent copy(mode quick)', 'like "fast", "slow"'],
    ['expect not primary sent copy(mode nothing)', 'is never nothing'],
    ['expect not primary sent copy(owner null)', 'is never null'],
    ['expect not primary sent copy(data 3 bytes 00)', 'is never 3 bytes 00'],
    ['expect not primary sent copy(owner 3 bytes 00)', 'put it in quotation marks'],
    ['expect not primary sent copy(last {sure: true})', 'always has `term`'],
    ['expect not primary sent copy(log [{term: 1, kind: put}])', 'is never put'],
    ['expect not primary sent copy(log [nothing, nothing, nothing])', 'at most 2 elements'],
    ['expect not primary sent copy(sizes {medium: 1})', 'is never medium'],
    ['expect not primary sent copy to backup at 5', 'there is no host or client "at"'],
    ['expect not primary sent done(id one)', 'is never one'],
    ['expect not client1 sent done', 'generates no such request'],
    ['impossible client1 sends put(key right)', 'generates no such request'],
    ['impossible client1 sends put to client2', 'there is no host "client2"'],
    ['impossible backup receives copy from client1', 'generates no such request'],
    ['impossible backup receives put', 'no handler of backup for "put"'],
    ['impossible backup spread', 'no action of backup "spread"'],
    ['impossible backup idle', 'no action of backup "idle"'],
    ['impossible backup restarts', 'never restarts'],
    ['impossible primary restarts choosing 1', 'unexpected `choosing 1`'],
    ['impossible primary spread choosing fsat', 'choice 1 is never fsat'],
    ['impossible primary spread choosing fast, 2', 'makes no choice 2'],
  ])('`%s` is an error', (line, message) => {
    expect(() => replay(line)).toThrow(new RegExp(`^scenario:1: .*${RegExp.escape(message)}`, 's'));
  });

  test('passes if it could fail, although the scenario has no such value', () => {
    replay(
      'expect not primary(status serving), not primary(status corrupt), not primary(latest 700)',
      'expect not primary(label "put 700"), not primary(writer client3), not primary(failure "anything")',
      'expect not primary(log [{term: 7}]), not primary(log[3].term 1), not primary(log.length 9)',
      'expect not primary(counts {client3: 1}), not primary(keys [right]), not primary(vote.term 9)',
      'expect not primary sent copy(last {term: 1}, sizes["small"] = 2, owner nothing) to backup client1',
      'impossible backup receives copy(mode slow)',
      'impossible primary receives put(id 900) from client1',
    );
  });

  test('may name any message of the table', () => {
    const random = new Random(1);
    const denials = Array.from({ length: 200 }, () => {
      const packet = { src: 'primary', dst: 'backup', msg: forgedMessage(messages, random, []) };
      return `expect not ${formatStep(packetStep('sends', packet))}`;
    });
    replay(...denials);
  });

  test('applies to each receiver', () => {
    expect(() =>
      replay('primary spread choosing fast', 'expect not primary sent copy to primary backup'),
    ).toThrow('does not hold');
  });
});

const picking = (options, pick) =>
  defineSystem({
    name: 'picking',
    hosts: 1,
    messages: {},
    initial: () => ({ status: 'waiting', number: -1 }),
    actions: {
      pick: (turn) => turn.update({ number: turn.choose([...Array(options).keys()]) }),
      ...pick,
    },
    invariants: {},
  });

test('a step is not called impossible if its choices were only sampled', () => {
  const scenario = 'impossible a pick choosing 7\n';
  expect(() => picking(100, {}).replay(scenario)).toThrow('This step is possible here');
  expect(() => picking(5_000, {}).replay(scenario)).toThrow('pick has too many choices');
});

test('a value that only a handler of another module sets can be denied', () => {
  const value = ['un', 'heard'].join('');
  const fail = new Function(
    `return ({ state, update }) => { if (state.number > 9) update({ status: '${value}' }); }`,
  )();
  const scenario = `expect not a(status "${value}")\n`;
  expect(() => picking(2, {}).replay(scenario)).toThrow('could never fail');
  picking(2, { fail }).replay(scenario);
});
