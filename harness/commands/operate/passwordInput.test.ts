import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { readPassword } from './passwordInput.ts';

async function read(...chunks: readonly (string | Buffer)[]) {
  const warnings: string[] = [];
  const input = Readable.from(chunks.map((chunk) => Buffer.from(chunk)));
  return [await readPassword(input, (line) => warnings.push(line)), warnings.join()];
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

test.each([
  'sécret',
  'sécret\n\n',
  'sécret\r',
  '\ufeffsécret\r\n',
  utf16('\ufeffsécret\r\n'),
  utf16('\ufeffsécret\r\n').swap16(),
])('reads the password in %j, in one chunk or byte by byte', async (file) => {
  const bytes = [...Buffer.from(file)].map((byte) => Buffer.of(byte));
  for (const chunks of [[file], bytes]) expect(await read(...chunks)).toEqual(['sécret', '']);
});

test.each([
  ['secret \r\n', 'secret ', 'blank'],
  ['"secret" \r\n', '"secret" ', 'quotes'],
  ['secret\nmore\n', 'secret', 'several lines'],
])('warns of %j', async (file, password, warning) => {
  expect(await read(file)).toEqual([password, expect.stringContaining(warning)]);
});

test.each([
  ['\ufeff\r\n', 'is empty; --none'],
  ['\nsecret\n', 'first line'],
  [Buffer.from('sécret\n', 'latin1'), 'standard input: it is not UTF-8 text'],
  [Buffer.from('café', 'latin1'), 'standard input: it is not UTF-8 text'],
  [utf16('secret\r\n'), 'line 1 has zero bytes'],
  ['x'.repeat(2 ** 21), 'too long'],
])('rejects input %#', (file, message) => expect(read(file)).rejects.toThrow(message));
