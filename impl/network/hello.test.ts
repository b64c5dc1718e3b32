import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { RELEASE } from '../commandLine/release.ts';
import { marshal } from '../lock/messages.ts';
import {
  difference,
  encodeHello,
  GreetingReader,
  type Hello,
  isGreeting,
  type NamedParameters,
} from './hello.ts';

/** What a reader makes of frames: all greetings that are complete. */
function read(frames: readonly Uint8Array[]): Hello[] {
  const reader = new GreetingReader();
  return frames.flatMap((frame) => reader.read(frame) ?? []);
}

/** A frame of a greeting with this text. */
const saying = (text: string): Uint8Array => Buffer.from(`Greeting${text}`);

const parameters = fc.dictionary(
  fc.stringMatching(/^[a-z]{1,12}$/),
  fc.oneof(fc.boolean(), fc.maxSafeNat(), fc.stringMatching(/^[!-~]{0,20}$/)),
);

describe('a greeting', () => {
  test('arrives as it was sent, in frames of any length', () => {
    const greeting = fc.record(
      { parameters, longestRequest: fc.maxSafeNat(), refusal: fc.stringMatching(/^[!-~é]{0,20}$/) },
      { requiredKeys: [] },
    );
    fc.assert(
      fc.property(greeting, fc.integer({ min: 9, max: 300 }), (sent, longest) => {
        const frames = encodeHello(sent, longest);
        expect(frames.every((frame) => isGreeting(frame) && frame.length <= longest)).toBe(true);
        expect(read(frames)).toEqual([{ version: RELEASE, ...sent }]);
      }),
    );
    expect(() => encodeHello({}, 8)).toThrow(RangeError);
  });

  test('is one frame where the receiver takes long ones', () => {
    expect(encodeHello({ longestRequest: 5 })).toHaveLength(1);
  });

  test('is no message, and no message is one', () => {
    expect(isGreeting(marshal({ type: 'locked', epoch: Number.MAX_SAFE_INTEGER }))).toBe(false);
    expect(isGreeting(new Uint8Array(0))).toBe(false);
    expect(isGreeting(Buffer.from('Greetin'))).toBe(false);
    expect(isGreeting(Buffer.from('Greetin!'))).toBe(false);
    // To programs that do not know greetings, the first eight bytes are the number of a case.
    const [frame] = encodeHello({});
    expect(Buffer.from(frame ?? []).readBigUInt64BE()).toBeGreaterThan(2n ** 62n);
  });

  test('of a later release can be read', () => {
    const later = '{"format":9,"more":[1],"version":{"major":2},"parameters":{"valuebytes":5}}\n';
    expect(read([saying(later)])).toEqual([{ parameters: { valuebytes: 5 } }]);
  });

  test('shows nothing but text', () => {
    const escapes = '\u001b[2J\u0007evil\r\n\u202e';
    const [greeting] = read(encodeHello({ refusal: escapes, parameters: { [escapes]: escapes } }));
    const shown = '\\u001b[2J\\u0007evil\\r\\n\\u202e';
    expect(greeting?.refusal).toBe(shown);
    expect(greeting?.parameters).toEqual({ [shown]: shown });
  });

  test.each([
    ['no JSON', saying('hello\n')],
    ['no object', saying('5\n')],
    ['an empty frame', saying('')],
    ['more than 64 KiB', saying(`{"version":"${'x'.repeat(64 * 1024)}"}\n`)],
  ])('that is %s says nothing, and the next is read', (_, frame) => {
    expect(read([frame, ...encodeHello({ refusal: 'full' })])).toEqual([
      {},
      { version: RELEASE, refusal: 'full' },
    ]);
  });

  test('of any bytes at all is read without harm', () => {
    const json = fc.json().map((text) => Buffer.from(`${text}\n`));
    fc.assert(
      fc.property(fc.array(fc.oneof(json, fc.uint8Array())), (contents) => {
        const frames = contents.map((content) => Buffer.concat([saying(''), content]));
        for (const { version = '', refusal = '' } of read(frames)) {
          expect(version + refusal).not.toMatch(/\p{Cc}/u);
        }
      }),
    );
  });

  test('that never ends is given up after 4 KiB', () => {
    const piece = saying('x'.repeat(1024));
    expect(read(Array(4).fill(piece))).toEqual([]);
    expect(read(Array(5).fill(piece))).toEqual([{}]);
  });

  test('may have 64 KiB in one frame', () => {
    const longest = (length: number) => {
      const [before, after] = ['{"refusal":"full","more":"', '"}\n'];
      return saying(before + 'x'.repeat(length - before.length - after.length) + after);
    };
    expect(read([longest(64 * 1024)])).toEqual([{ refusal: 'full' }]);
    expect(read([longest(64 * 1024 + 1)])).toEqual([{}]);
  });
});

describe('the parameters of two servers', () => {
  const own: NamedParameters = { compatible: false, window: 256, retry: 100 };

  test('agree where all are the same, in any order', () => {
    expect(difference(own, { parameters: { retry: 100, window: 256, compatible: false } })).toBe(
      undefined,
    );
  });

  test.each<[string, Hello, string]>([
    [
      'one has another value',
      { parameters: { ...own, window: 7 } },
      'runs with window=7, and this server with window=256',
    ],
    [
      'several have other values',
      { parameters: { ...own, window: 7, retry: 5 } },
      'runs with window=7 retry=5, and this server with window=256 retry=100',
    ],
    [
      'one runs in the way of the original, and therefore with other values',
      { parameters: { ...own, compatible: true, window: 7 } },
      'runs with compatible=true, and this server with compatible=false',
    ],
    [
      'the other has one that is unknown here',
      { parameters: { ...own, constructor: 1 } },
      'runs with constructor=1, and this server with no constructor=',
    ],
    [
      'the other lacks one',
      { parameters: { compatible: false, window: 256 } },
      'runs with no retry=, and this server with retry=100',
    ],
    [
      'the other is of another release',
      { parameters: { ...own, window: 7 }, version: '9.0' },
      `runs with window=7, and this server with window=256 (it is of release 9.0, this one of ${RELEASE})`,
    ],
    ['the other tells none', {}, 'does not tell its parameters'],
  ])('differ where %s', (_, greeting, told) => {
    expect(difference(own, greeting)).toBe(told);
  });
});
