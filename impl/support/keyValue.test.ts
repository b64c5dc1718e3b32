import { describe, expect, test } from 'vitest';
import { flag, parseKeyValues, port, positionalsFirst, text, wholeNumber } from './keyValue.ts';
import { UsageError } from './usageError.ts';

const kinds = { addr: text, port, verbose: flag, useSSL: flag, runs: wholeNumber(0, 9) };

describe('options of the form key=value', () => {
  test('are parsed by kind, with case-insensitive keys', () => {
    const args = ['ADDR=Host', 'Port=4001', 'verbose=true', 'usessl=false', 'runs=0'];
    expect(parseKeyValues(args, kinds)).toEqual({
      addr: 'Host',
      port: 4001,
      verbose: true,
      useSSL: false,
      runs: 0,
    });
  });

  test('are absent from the result unless specified', () => {
    expect(parseKeyValues([], kinds)).toEqual({});
  });

  test('may have the equals sign in their value', () => {
    expect(parseKeyValues(['addr=a=b='], kinds)).toEqual({ addr: 'a=b=' });
  });

  test('use the last value of a repeated key', () => {
    expect(parseKeyValues(['port=1', 'runs=2', 'PORT=3'], kinds)).toEqual({ port: 3, runs: 2 });
    expect(() => parseKeyValues(['port=0', 'port=1'], kinds)).toThrow('port=0 is not valid');
  });

  test.each([
    [
      'a word without a value',
      ['verbose'],
      /^"verbose" is not an option; options are addr= port= /,
    ],
    ['an unknown key', ['colour=red'], /^There is no option "colour"; the options are addr= /],
    ['a typo', ['prot=1'], /^There is no option "prot"; did you mean port=\? the options are /],
    ['a method of Object.prototype', ['toString=1'], /^There is no option "toString"; the options/],
    ['the key __proto__', ['__proto__=1'], /^There is no option "__proto__"/],
    ['an empty value', ['addr='], /^addr= is not valid: addr must not be empty$/],
    ['a flag in capitals', ['verbose=True'], /must be true or false$/],
    ['a port of 0', ['port=0'], /must be a whole number from 1 to 65535$/],
    ['a port too high', ['port=65536'], /must be a whole number from 1 to 65535$/],
    ['a negative number', ['runs=-1'], /must be a whole number from 0 to 9$/],
    ['a fraction', ['runs=1.5'], /must be a whole number/],
    ['a number in another notation', ['port=1e3'], /must be a whole number/],
    ['a number with a leading space', ['port= 1'], /must be a whole number/],
  ])('reject %s', (_, args, message) => {
    expect(() => parseKeyValues(args, kinds)).toThrow(UsageError);
    expect(() => parseKeyValues(args, kinds)).toThrow(message);
  });
});

describe('positional arguments', () => {
  const names = ['service file', 'private key file'];
  const reorder = (...args: string[]) => positionalsFirst(args, names, Object.keys(kinds));

  test('may appear anywhere among the options', () => {
    const expected = ['a.txt', 'b.txt', 'port=1', 'addr=x'];
    expect(reorder('a.txt', 'b.txt', 'port=1', 'addr=x')).toEqual(expected);
    expect(reorder('port=1', 'a.txt', 'addr=x', 'b.txt')).toEqual(expected);
    expect(reorder('port=1', 'addr=x', 'a.txt', 'b.txt')).toEqual(expected);
  });

  test('may have an equals sign', () => {
    expect(reorder('old=1/a.txt', 'old=1/b.txt', 'port=1')).toEqual([
      'old=1/a.txt',
      'old=1/b.txt',
      'port=1',
    ]);
    expect(reorder('port=1', 'old=1/a.txt', 'b.txt')).toEqual(['old=1/a.txt', 'b.txt', 'port=1']);
  });

  test('leave surplus arguments for the option parser to reject', () => {
    expect(reorder('colour=red', 'a.txt', 'b.txt', 'c.txt')).toEqual([
      'a.txt',
      'b.txt',
      'colour=red',
      'c.txt',
    ]);
  });

  test.each([
    ['service file', []],
    ['private key file', ['a.txt', 'port=1']],
    ['private key file', ['prot=1', 'a.txt']],
  ])('are reported when missing: the %s in %j', (missing, args) => {
    expect(() => reorder(...args)).toThrow(UsageError);
    expect(() => reorder(...args)).toThrow(`The ${missing} is missing; add --help`);
  });
});
