import { expect, test } from 'vitest';
import {
  client,
  decodeChecked,
  feed,
  hex,
  server,
  withoutProtocol,
} from '../../../dev/testing/servers/wire.ts';
import { PostgresDecoder } from './postgresDecoder.ts';
import { integer, message } from './postgresMessages.ts';

const [int2, int4] = [(n: number) => integer(n, 2), (n: number) => integer(n, 4)];
type Value = string | Buffer | null;
const values = (all: readonly Value[]) => [
  int2(all.length),
  ...all.flatMap((v) => (v === null ? [int4(-1)] : [int4(Buffer.byteLength(v)), Buffer.from(v)])),
];

const startup = (...options: string[]) => message('', int4(3 << 16), 'user', 'app', ...options, '');
const parse = (name: string, sql: string, ...types: number[]) =>
  message('P', name, sql, int2(types.length), ...types.map(int4));
const bind = (name: string, parameters: readonly Value[] = [], format = 0) =>
  message('B', '', name, int2(1), int2(format), ...values(parameters), int2(1), int2(format));
const EXECUTE = message('E', '', int4(0));
const run = (sql: string) => Buffer.concat([parse('', sql), bind(''), EXECUTE]);
const [SYNC, FLUSH, PARSED, BOUND] = [message('S'), message('H'), message('1'), message('2')];
const column = (name: string, type: number) =>
  message('T', int2(1), name, Buffer.alloc(6), int4(type), Buffer.alloc(8));
const row = (...all: Value[]) => message('D', ...values(all));
const complete = (tag: string) => message('C', tag);
const ready = (status = 'I') => message('Z', Buffer.from(status));
const error = (code: string, text: string, severity = 'ERROR') =>
  message('E', `V${severity}`, `C${code}`, `M${text}`, '');

const LOGIN = [
  client(startup()),
  server(message('R', int4(0)), message('K', int4(77), hex('00000001')), ready()),
];
const lines = (...turns: typeof LOGIN) =>
  withoutProtocol(decodeChecked('postgres', ...LOGIN, ...turns));

test('a login shows the user and no password, also with the long keys of version 3.2', () => {
  const turns = [
    client(message('', int4(80_877_103))),
    server('N'),
    client(message('', int4((3 << 16) + 2), 'user', 'app', '')),
    server(message('R', int4(3))),
    client(message('p', 'secret')),
    server(message('R', int4(0)), message('K', int4(77), Buffer.alloc(32)), ready()),
    client(message('Q', "alter role app password 'it''s secret' valid until 'infinity'")),
  ];
  expect(decodeChecked('postgres', ...turns)).toEqual([
    'protocol: request for encryption',
    'protocol: no encryption',
    'protocol: login as app',
    'protocol: authentication',
    'protocol: authentication',
    'protocol: ready',
    "> alter role app password '***' valid until 'infinity'",
  ]);
  const decoder = new PostgresDecoder();
  feed(decoder, ...turns);
  expect(decoder.session).toBe(77);
});

test('cancellation, encryption and replication have only protocol events', () => {
  expect(
    decodeChecked('postgres', client(message('', int4(80_877_102), int4(77), int4(1)))),
  ).toEqual(['protocol: cancel the statement of session 77']);
  expect(
    decodeChecked(
      'postgres',
      client(message('', int4(80_877_103))),
      server('S'),
      client(startup()),
    ).at(-1),
  ).toBe('protocol: not decoded from here on: the connection is encrypted');
  expect(
    decodeChecked(
      'postgres',
      client(startup('replication', 'true'), message('Q', 'START_REPLICATION 0/1')),
      server(message('W', hex('000000')), message('d', 'w...'), message('d', 'k...')),
    ),
  ).toEqual([
    'protocol: login as app for replication',
    'protocol: replication begins',
    'protocol: replication',
  ]);
});

test('a named statement is reused with the types and columns that were described once', () => {
  expect(
    lines(
      client(parse('s', 'select $1'), message('D', 'Ss'), FLUSH),
      server(PARSED, message('t', int2(1), int4(23)), column('n', 23)),
      client(bind('s', [int4(7)], 1), EXECUTE, SYNC, bind('s', [null]), EXECUTE, SYNC),
      server(BOUND, row(int4(7)), complete('SELECT 1'), ready()),
      server(BOUND, row(null), complete('SELECT 1'), ready()),
    ),
  ).toEqual(['> select $1 [7]', '> select $1 [NULL]', 'ok: {n: 7}', 'ok: {n: NULL}']);
});

test('a Parse with a duplicate name keeps the older statement', () => {
  expect(
    lines(
      client(parse('s', 'first'), SYNC),
      server(PARSED, ready()),
      client(parse('s', 'second'), SYNC),
      server(error('42P05', 'exists'), ready()),
      client(bind('s'), EXECUTE),
    ),
  ).toEqual(['> second', 'error: ERROR 42P05: exists', '> first']);
});

test.each([
  [16, '01', 'true'],
  [21, 'fffe', '-2'],
  [20, '7fffffffffffffff', '9223372036854775807'],
  [700, '3dcccccd', '0.1'],
  [701, '3ff8000000000000', '1.5'],
  [1700, '0003 0001 4000 0003 0001 0929 1a7c', '-12345.678'],
  [1700, '0001 fffe 0000 0006 0064', '0.000001'],
  [1700, '0000 0000 c000 0000', "'NaN'"],
  [25, '6127620a', "'a''b\\n'"],
  [3802, '01 7b7d', "'{}'"],
  [2950, '000102030405060708090a0b0c0d0e0f', "'00010203-0405-0607-0809-0a0b0c0d0e0f'"],
  [1114, 'ffffffffffffffff', "'1999-12-31 23:59:59.999999'"],
  [1184, '0000000000989680', "'2000-01-01 00:00:10+00'"],
  [1184, '7fffffffffffffff', "'infinity'"],
  [1082, '0000001f', "'2000-02-01'"],
  [1007, '00000001 00000001 00000017 00000002 00000001 00000004 00000005 ffffffff', "'{5,NULL}'"],
  [869, '0220', '0x0220'],
  [23, '01', '0x01'],
])('a binary value of type %d, %s, is %s', (type, digits, literal) => {
  expect(lines(client(parse('', 'q', type), bind('', [hex(digits)], 1), EXECUTE))).toEqual([
    `> q [${literal}]`,
  ]);
});

test('after an error the statements until Sync are skipped, whenever they are sent', () => {
  expect(
    lines(
      client(run('a'), run('b'), run('c')),
      server(PARSED, BOUND, complete('UPDATE 1'), error('42601', 'syntax')),
      client(run('d'), SYNC, run('e'), SYNC),
      server(ready(), PARSED, BOUND, complete('DELETE 2'), ready()),
    ),
  ).toEqual([
    ...['> a', '> b', '> c', 'ok: UPDATE 1', 'error: ERROR 42601: syntax', 'skipped: not executed'],
    ...['> d', 'skipped: not executed', '> e', 'ok: DELETE 2'],
  ]);
});

test('a Parse that fails before its Execute is sent is reported once', () => {
  expect(
    lines(
      client(parse('', 'a')),
      server(error('40P01', 'deadlock detected')),
      client(bind(''), EXECUTE, SYNC),
      server(ready()),
    ),
  ).toEqual(['> a', 'error: ERROR 40P01: deadlock detected']);
});

test('the result of a statement outside of a transaction waits for its commit', () => {
  const decoder = new PostgresDecoder();
  feed(decoder, ...LOGIN, client(run('a'), SYNC));
  expect(feed(decoder, server(PARSED, BOUND, complete('UPDATE 1')))).toEqual([]);
  expect(decoder.isBusy).toBe(true);
  expect(feed(decoder, server(error('40001', 'conflict'), ready()))).toEqual([
    'error: ERROR 40001: conflict',
  ]);
  expect(decoder.isBusy).toBe(false);
});

test('COPY data produces no events, and a Sync during COPY gets no response', () => {
  const [data, done, copyIn] = [message('d', '1'), message('c'), message('G', hex('000000'))];
  const copyStart = server(PARSED, BOUND, copyIn);
  const copyEnd = [
    server(complete('COPY 1'), ready()),
    client(message('Q', '')),
    server(message('I'), ready()),
  ];
  const expected = ['> copy', 'ok: COPY 1', '> ', 'ok: empty statement'];
  expect(
    lines(client(run('copy'), SYNC), copyStart, client(data, SYNC, done, SYNC), ...copyEnd),
  ).toEqual(expected);
  expect(lines(client(run('copy'), SYNC, data, done, SYNC), copyStart, ...copyEnd)).toEqual(
    expected,
  );
});

test('a fatal error is a result if a statement is pending, otherwise a push', () => {
  const fatal = server(error('57P01', 'terminating', 'FATAL'));
  expect(lines(fatal)).toEqual(['push: FATAL 57P01: terminating']);
  expect(lines(client(message('Q', 'a'), run('b'), SYNC), fatal)).toEqual([
    '> a',
    '> b',
    'error: FATAL 57P01: terminating',
    'skipped: not executed',
  ]);
});

test('long statements, values and results are truncated', () => {
  const long = 'é'.repeat(40_000);
  const truncated = `'${'é'.repeat(97)}…'`;
  const tags = Array.from({ length: 20 }, (_, i) => complete(`UPDATE ${i}`));
  expect(
    lines(
      client(
        parse('', long),
        bind('', [long, 'lost']),
        EXECUTE,
        SYNC,
        message('Q', 'a -- note\nb'),
      ),
      server(PARSED, BOUND, complete('UPDATE 1'), ready()),
      server(...tags, column('c', 25), row(long), row('b'), row('c'), row('d')),
      server(complete('SELECT 4'), ready()),
    ),
  ).toEqual([
    `> ${'é'.repeat(7999)}… [${truncated}, …]`,
    '> a -- note\nb',
    'ok: UPDATE 1',
    `ok: UPDATE 0; UPDATE 1; UPDATE 2; UPDATE 3; UPDATE 4; UPDATE 5; …; 4 rows: {c: ${truncated}}, {c: 'b'}, {c: 'c'}, …`,
  ]);
});
