import { describe, expect, test } from 'vitest';
import { NO_LIMIT, type ParameterTable } from '../../spec/framework/parameter.ts';
import { parseKeyValues } from '../support/keyValue.ts';
import { optionHelp } from '../support/optionHelp.ts';
import { asOptions, requireOriginal, sharedOptions, withOptions } from './sharedOptions.ts';

const TABLE = {
  maxLogLength: { name: 'window', takes: 'count', about: 'its window', default: 256, most: 999 },
  viewsAhead: {
    takes: 'count',
    about: 'views ahead,\nif known',
    default: NO_LIMIT,
    original: NO_LIMIT,
    since: '0.3',
  },
  maxInteger: { takes: 'count', about: 'the end', default: 9, isForTests: true },
} as const satisfies ParameterTable;
const BASE = { maxLogLength: 256, viewsAhead: NO_LIMIT, maxInteger: 9, compatible: false };
const OPTIONS = sharedOptions(TABLE, 'as the original');

describe('an option derived from the parameter table', () => {
  test('sets its parameter', () => {
    const values = parseKeyValues(['window=7', 'ViewsAhead=3'], OPTIONS);
    expect(withOptions(BASE, values, TABLE)).toEqual({ ...BASE, maxLogLength: 7, viewsAhead: 3 });
    expect(() => parseKeyValues(['window=1000'], OPTIONS)).toThrow('from 1 to 999');
    expect(() => parseKeyValues(['maxinteger=3'], OPTIONS)).toThrow('There is no option');
  });

  test('appears in the help text', () => {
    expect(optionHelp(OPTIONS, { column: 18, width: 50 }).split('\n')).toEqual([
      '  compatible=BOOL as the original          (false)',
      '  window=N        its window            (256; 256)',
      '  viewsahead=N    views ahead,',
      '                  if known    (no limit; no limit)',
    ]);
  });

  test('is rejected with compatible=true if the original lacks it', () => {
    expect(() => requireOriginal({ window: 7 }, TABLE)).not.toThrow();
    expect(() => requireOriginal({ viewsahead: 7 }, TABLE)).toThrow('viewsahead= cannot be used');
  });

  test('is announced to peers, unless it is new and has its default value', () => {
    expect(asOptions(BASE, TABLE)).toEqual({ compatible: false, window: 256 });
    expect(asOptions({ ...BASE, viewsAhead: 3 }, TABLE)).toEqual({
      compatible: false,
      window: 256,
      viewsahead: 3,
    });
  });

  test('is announced if it is new and tunable, so that a joining server is told its value', () => {
    const table = { ...TABLE, viewsAhead: { ...TABLE.viewsAhead, isTunable: true } } as const;
    expect(asOptions({ ...BASE, viewsAhead: 3 }, table)).toHaveProperty('viewsahead', 3);
  });
});
