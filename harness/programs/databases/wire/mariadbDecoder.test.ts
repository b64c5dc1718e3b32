import { describe, expect, test } from 'vitest';
import {
  client,
  decodeChecked,
  hex,
  server,
  withoutProtocol,
} from '../../../dev/testing/servers/wire.ts';
import { CAPABILITY, EXTENSION, packet } from './mariadbPackets.ts';

const uint32 = (value: number) => Buffer.from(Uint32Array.of(value).buffer);
const lengthPrefixed = (text: string) => String.fromCharCode(text.length) + text;

const HANDSHAKE = server(
  packet(
    0,
    '\n10.11\0',
    uint32(42),
    Buffer.alloc(9),
    hex('feff 2d 0000 ffff'),
    Buffer.alloc(7),
    uint32(0x1d),
  ),
);
const login = (flags: number, extensions = 0) =>
  client(
    packet(
      1,
      uint32(CAPABILITY.protocol41 | flags),
      Buffer.alloc(24),
      uint32(extensions),
      'app\0',
      lengthPrefixed('secret'),
    ),
  );

const query = (sql: string) => packet(0, '\x03', sql);
const ok = (status = 0, affected = 0) => packet(1, Buffer.of(0, affected, 0, status, 0, 0, 0));
const error = (code: number, text: string) =>
  packet(1, Buffer.of(0xff, code & 0xff, code >> 8), '#HY000', text);
const column = (name: string, type: number) =>
  packet(
    2,
    ['def', '', '', '', name, ''].map(lengthPrefixed).join(''),
    hex('0c 2d00 00000000'),
    Buffer.of(type, 0, 0, 0, 0, 0),
  );
const prepared = (columns: number, parameters: number) =>
  packet(1, Buffer.of(0, 1, 0, 0, 0, columns, 0, parameters, 0, 0, 0, 0));
const execute = (id: string, parameters: string) =>
  packet(0, hex(`17 ${id} 00 01000000 ${parameters}`));

describe.each([0, CAPABILITY.deprecateEof])('with the capabilities %d', (flags) => {
  const afterColumns = flags ? '' : packet(3, hex('fe 0000 0000'));
  const end = (status = 0) =>
    packet(5, flags ? Buffer.of(0xfe, 0, 0, status, 0, 0, 0) : Buffer.of(0xfe, 0, 0, status, 0));
  const lines = (...turns: (typeof HANDSHAKE)[]) =>
    withoutProtocol(
      decodeChecked(
        'mariadb',
        HANDSHAKE,
        login(flags, EXTENSION.cacheMetadata),
        server(ok()),
        ...turns,
      ),
    );

  test('several results are summarised, and an empty string does not end the rows', () => {
    expect(
      lines(
        client(query('call p()'), query('update t')),
        server(packet(1, hex('02 01')), column('s', 253), column('n', 3), afterColumns),
        server(
          packet(4, '\0', lengthPrefixed('7')),
          packet(4, hex('fbfb')),
          end(8),
          ok(0, 2),
          ok(),
        ),
      ),
    ).toEqual([
      '> call p()',
      '> update t',
      "ok: 2 rows: {s: '', n: 7}, {s: NULL, n: NULL}; 2 affected",
      'ok: UPDATE 0',
    ]);
  });

  test('a prepared statement keeps its columns and the types of its parameters', () => {
    const result = server(
      packet(1, hex('01 00')),
      afterColumns,
      packet(4, hex('00 00 feffffff')),
      end(),
    );
    expect(
      lines(
        client(packet(0, "\x16select ?, '?', ?"), execute('ffffffff', '02 01 0180 fd00 ff')),
        server(
          prepared(1, 2),
          column('?', 6),
          column('?', 6),
          afterColumns,
          column('n', 3),
          afterColumns,
        ),
        result,
        client(packet(0, hex('18 01000000 0100'), 'ahead'), execute('01000000', '00 00 05')),
        result,
      ),
    ).toEqual([
      "> select ?, '?', ? [255, NULL]",
      'ok: {n: -2}',
      "> select ?, '?', ? [5, 'ahead']",
      'ok: {n: -2}',
    ]);
  });

  test('the rows of a cursor are fetched later', () => {
    expect(
      lines(
        client(packet(0, '\x16select n')),
        server(prepared(1, 0), column('n', 1), afterColumns),
        client(execute('01000000', ''), packet(0, hex('1c 01000000 01000000'))),
        server(packet(1, hex('01 00')), end(64), packet(1, hex('00 00 09')), end()),
      ),
    ).toEqual(['> select n', '> FETCH FROM select n', 'ok: 0 rows (suspended)', 'ok: {n: 9}']);
  });
});

const lines = (...turns: (typeof HANDSHAKE)[]) =>
  withoutProtocol(decodeChecked('mariadb', HANDSHAKE, login(0), server(ok()), ...turns));

test('a login shows no password, and encryption ends the decoding', () => {
  expect(
    decodeChecked(
      'mariadb',
      HANDSHAKE,
      login(0),
      server(packet(2, hex('fe'), 'plugin\0')),
      client(packet(3, 'secret')),
      server(error(1045, 'denied')),
    ),
  ).toEqual([
    'protocol: handshake',
    'protocol: login as app',
    'protocol: authentication',
    'protocol: authentication',
    'push: ERROR 1045: denied',
  ]);
  expect(decodeChecked('mariadb', HANDSHAKE, login(CAPABILITY.ssl)).at(-1)).toMatch(
    /is encrypted$/,
  );
  expect(lines(client(query("create user a identified by 'secret'")))).toEqual([
    "> create user a identified by '***'",
  ]);
});

test('a deadlock ends the transaction, so the next statement is not a commit', () => {
  expect(
    lines(
      client(query('begin'), query('update t'), query('do 1')),
      server(ok(1), error(0xffff, 'progress'), error(1213, 'Deadlock'), ok()),
    ).slice(3),
  ).toEqual(['ok: BEGIN', 'error: ERROR 1213: Deadlock', 'ok: OK']);
});

test('an execute pipelined after a failed prepare reports the prepare error', () => {
  expect(
    lines(
      client(packet(0, '\x16selct'), execute('ffffffff', '')),
      server(error(1064, 'syntax'), error(1243, 'unknown statement')),
    ),
  ).toEqual(['> selct', 'error: ERROR 1064: syntax']);
});

test('file packets are not decoded as commands, even if their sequence numbers wrap around', () => {
  expect(
    lines(
      client(query('load data')),
      server(packet(1, hex('fb'), 'file')),
      client(packet(255, 'a'), query('not this'), packet(1)),
      server(ok(0, 2)),
      client(query('next')),
    ),
  ).toEqual(['> load data', 'ok: 2 affected', '> next']);
});

test('a statement of more than 16 MB is one statement', () => {
  expect(
    lines(client(query(`a${' '.repeat(0xff_fffd)}`), packet(1, 'rest'), query('next'))),
  ).toEqual(['> a', '> next']);
});
