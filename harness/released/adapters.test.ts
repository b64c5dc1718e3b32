import { expect, test } from 'vitest';
import { DEFAULT, PARAMETERS } from '../../impl/rsl/parameters.ts';
import { TICK } from '../../protocol/framework/described/discreteTime.ts';
import type { HandlerHostState } from '../../protocol/framework/described/handlerRunner.ts';
import { forEveryChoice, isItsTurn } from './describedHosts.ts';
import { commonHelp, inColumns, respHelp, withDefaults } from './optionHelp.ts';
import * as bounds from './parameterBounds.ts';
import { ms } from './settings.ts';
import { asOptions, RSL_SHARED_OPTIONS, refuseAdditions, withOptions } from './sharedOptions.ts';
import { CONDITION, Input, REPLY, REQUEST } from './storeMessages.ts';

test('constants have their released values', () => {
  expect([REQUEST.range, CONDITION.missing, REPLY.aborted]).toEqual([7, 3, 13]);
  expect(bounds).toMatchObject({
    RSL_MINIMA: { maxLogLength: 1, maxBatchDelay: 0 },
    SHT_MINIMA: { maxPeers: 1, maxValueBytes: 0 },
    MAX_COMPATIBLE_LOG: 7,
    MAX_SHT_BYTES: 64 * 1024 * 1024,
    MAX_DELEGATION_KEYS: 1_000_000,
  });
  expect(ms('retryPeriod', 'why')).toEqual({ takes: 'ms', about: 'why', fixes: 'retryPeriod' });
});

test.each([
  ['000000020000000500000006', [5, 6], true],
  ['ffffffff', [], false],
  ['0000271100000005', [], false],
  ['000000020000000500000000', [5], false],
])('the list %s is read as %j', (hex, elements, isRead) => {
  const input = new Input(Buffer.from(hex, 'hex'));
  expect([input.list(() => input.i32() || undefined), input.isConsumed]).toEqual([
    elements,
    isRead,
  ]);
});

test('a map of options has the effect of the table of parameters', () => {
  const options = { window: 9, port: 1 };
  const parameters = withOptions(DEFAULT, options, RSL_SHARED_OPTIONS);
  expect(parameters).toEqual({ ...DEFAULT, maxLogLength: 9 });
  expect(withOptions(DEFAULT, options, PARAMETERS)).toEqual(parameters);
  expect(asOptions(parameters, RSL_SHARED_OPTIONS)).toEqual(asOptions(parameters, PARAMETERS));
  expect(() => refuseAdditions({ data: 'x' }, ['data'])).toThrow('data= cannot be used');
  expect(() => refuseAdditions({ data: undefined }, ['data'])).not.toThrow();
});

test('help texts are laid out in columns, with defaults', () => {
  const help = inColumns([['n=N', 'first', 'second']], 8);
  expect(help).toBe('  n=N   first\n        second');
  const presets = { default: { size: Number.MAX_SAFE_INTEGER }, compatible: { size: 7 } };
  expect(withDefaults(help, { n: 'size' }, presets)).toBe(help + '(no limit; 7)'.padStart(80));
  expect(commonHelp(20)).toMatch(/^ {2}trace=FILE {8}record/);
  expect(respHelp(20)).toMatch(/^ {2}resp=\[ADDR:\]PORT {2}serve/);
});

test('hosts tick one after the other, and step only between ticks', () => {
  const turns = (ticks: readonly number[], action: string) => {
    const hosts = ticks.map(
      (count) => ({ ticks: count }) as Partial<HandlerHostState> as HandlerHostState,
    );
    return hosts.map((_, host) => isItsTurn(hosts, host, action));
  };
  expect(turns([1, 1], TICK)).toEqual([true, false]);
  expect(turns([2, 1], TICK)).toEqual([false, true]);
  expect(turns([1, 1], 'send')).toEqual([true, true]);
  expect(turns([2, 1], 'send')).toEqual([false, false]);
});

test('all combinations of choices are enumerated', () => {
  const results = forEveryChoice((choose) => choose(['a', 'b']) + choose(['x', 'y']));
  expect(results).toEqual(['ax', 'ay', 'bx', 'by']);
});
