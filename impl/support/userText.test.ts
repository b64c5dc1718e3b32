import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { decodeUserText, UserTextDecoder } from './userText.ts';

function decodeBytewise(bytes: Uint8Array): string {
  const decoder = new UserTextDecoder();
  const parts = [...bytes].flatMap((byte) => [...decoder.write(Uint8Array.of(byte))]);
  decoder.end();
  return parts.join('');
}

/** Decodes two chunks with `decode`. */
function decodeSplit(bytes: Buffer, at: number): string {
  const decoder = new UserTextDecoder();
  const text = decoder.decode(bytes.subarray(0, at)) + decoder.decode(bytes.subarray(at));
  decoder.end();
  return text;
}

/** In UTF-16, one byte of "Ċ" is that of a newline. */
const TEXT = 'schön\r\nĊ 😀\n\ufeff\ufffd';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

test.each([
  ['UTF-8', Buffer.from(TEXT), TEXT],
  ['UTF-8 with a mark', Buffer.from(`\ufeff${TEXT}`), TEXT],
  ['UTF-16LE', utf16(`\ufeff${TEXT}`), TEXT],
  ['UTF-16BE', utf16(`\ufeff${TEXT}`).swap16(), TEXT],
  ['one character', Buffer.from('a'), 'a'],
  ['nothing', Buffer.alloc(0), ''],
])('decodes %s, whole or byte by byte', (_, bytes, text) => {
  expect(decodeUserText(bytes)).toBe(text);
  expect(decodeBytewise(bytes)).toBe(text);
});

test.each([
  ['Windows-1252', Buffer.from('a\n\nschön\n', 'latin1'), 'UTF-8 text (line 3 has invalid bytes)'],
  ['UTF-16 without a mark', utf16('a\n'), 'UTF-8 text (line 1 has zero bytes)'],
  ['UTF-32', Buffer.from('fffe000061000000', 'hex'), 'UTF-16LE text (line 1 has zero bytes)'],
  ['half a mark', Buffer.of(0xff), 'UTF-8 text (line 1 has invalid bytes)'],
  ['gzip', gzipSync(TEXT), 'UTF-8 text (line 1 has invalid bytes)'],
  ['half a character', Buffer.from('\né').subarray(0, -1), 'UTF-8 text (line 2 is cut off inside'],
  ['a lone surrogate', utf16('\ufeff\ud800a'), 'UTF-16LE text (line 1 has invalid bytes)'],
])('rejects %s, whole or byte by byte', (_, bytes, problem) => {
  expect(() => decodeUserText(bytes)).toThrow(`it is not ${problem}`);
  expect(() => decodeBytewise(bytes)).toThrow(`it is not ${problem}`);
});

test.for([
  ['UTF-8', (text) => Buffer.from(text), `ö\n\n${TEXT}\nend`],
  ['UTF-16', (text) => utf16(`\ufeff${text}`), `ö\n\n${TEXT}\nend`],
  ['UTF-16 whose bytes are valid UTF-8', (text) => utf16(`\ufeff${text}`), '上中上中上中'],
])('decode returns the text of %s, wherever a chunk ends', ([, encode, text]) => {
  const bytes = encode(text);
  for (let at = 0; at <= bytes.length; at++) expect(decodeSplit(bytes, at)).toBe(text);
});

test.for([
  ['a\n\n\nb\n\xf6\nc\n', 'line 5 has invalid bytes'],
  ['a\n\n\nb\n\0\nc\n', 'line 5 has zero bytes'],
  ['a\nb\n\n\n\xf6', 'line 5 has invalid bytes'],
  ['a\n\xc3b\xb6', 'line 2 has invalid bytes'],
])('decode rejects %j, wherever a chunk ends', ([text, problem]) => {
  const bytes = Buffer.from(text, 'latin1');
  for (let at = 0; at <= bytes.length; at++) expect(() => decodeSplit(bytes, at)).toThrow(problem);
});
