import { afterEach, expect, test, vi } from 'vitest';
import { RespAccess } from './access.ts';
import { COMMANDS } from './commands.ts';
import { RespSession } from './session.ts';

afterEach(() => void vi.useRealTimers());

const show = (reply) =>
  reply instanceof Map
    ? show([...reply].flat())
    : Array.isArray(reply)
      ? `[${reply.map(show).join(' ')}]`
      : `${reply?.text ?? reply}`;

/** These replies describe this server, so they cannot be compared with those of Redis. */
async function replyTo(line, { isStore = true, keys = 2 } = {}) {
  vi.useFakeTimers({ now: 7_008 });
  const server = { notifications: isStore ? {} : undefined, info: () => ({ Server: { a: 1 } }) };
  const state = {
    id: 4,
    server,
    session: new RespSession({ server: { access: new RespAccess({}, false) }, peer: {} }),
    peer: { host: 'host', port: 1, connectedAtMs: performance.now() - 3_000 },
    execute: async () => ({ type: 'status', keys, expiring: 1 }),
  };
  const [name, ...words] = line.split(' ');
  return show(
    await COMMANDS.get(name).run(
      state,
      words.map((word) => Buffer.from(word)),
    ),
  );
}

const [SERVER, KEYSPACE] = [
  '# Server\r\na:1\r\n',
  '# Keyspace\r\ndb0:keys=2,expires=1,avg_ttl=0\r\n',
];
const matching = (pattern) => expect.stringMatching(pattern);

test.for([
  ['TIME', '[7 8000]'],
  ['INFO', `${SERVER}\r\n${KEYSPACE}`],
  ['INFO all', `${SERVER}\r\n${KEYSPACE}`],
  ['INFO server', SERVER],
  ['INFO keyspace', KEYSPACE],
  ['INFO keyspace', '# Keyspace\r\n', { keys: 0 }],
  ['INFO keyspace', '', { isStore: false }],
  ['CONFIG GET Data* notify*', '[databases 1 notify-keyspace-events g$xKE]'],
  ['CONFIG SET notify-keyspace-events KEA', 'OK'],
  ['CONFIG SET notify-keyspace-events KEA', matching('cannot change'), { isStore: false }],
  ['CONFIG SET timeout 1', matching('cannot change')],
  ...['GET', 'SET', 'SET timeout'].map((words) => [`CONFIG ${words}`, matching('GET or SET')]),
  [
    'CLIENT INFO',
    matching('^id=4 addr=host:1 name= age=3 db=0 sub=0 psub=0 multi=-1 user=default resp=2 '),
  ],
  ['COMMAND COUNT', `${COMMANDS.size}`],
  ['COMMAND COUNT get', matching('wrong number')],
  ['COMMAND what', "ERR unknown subcommand 'what'."],
  ['COMMAND INFO mset none', '[[mset -3 [write] 1 -1 2 [] [] [] []] undefined]'],
  ...['COMMAND', 'COMMAND INFO'].map((line) => [
    line,
    matching(/\[get 2 \[readonly] 1 1 1 .*\[ping -1 \[fast] 0 0 0 /),
  ]),
  [
    'COMMAND DOCS none mget',
    matching(/^\[mget .* group string arguments \[\[name key type key flags \[multiple]]]]]$/),
  ],
  [
    'COMMAND DOCS',
    matching(/type block token AUTH flags \[optional] arguments \[\[name username type string] /),
  ],
])('%s', async ([line, expected, options]) => {
  expect(await replyTo(line, options)).toEqual(expected);
});
