/** # Functions of the framework that the interpreter models, in every proof */
import { equal } from '../../../spec/framework/equal.ts';
import { Log } from '../../../spec/framework/log.ts';
import { clause, exists } from '../../../spec/framework/verdict.ts';
import type { Unread } from './subject.ts';

/** A subject that uses `Log` lists this entry. */
export const LOG: Unread = {
  name: 'Log',
  file: 'spec/framework/log.ts',
  assumption: 'behaves like an immutable array',
  real: Log,
};

export const MODELLED: readonly Unread[] = [
  {
    name: 'clause',
    file: 'spec/framework/verdict.ts',
    assumption: 'returns a violation unless its condition is true',
    real: clause,
  },
  {
    name: 'exists',
    file: 'spec/framework/verdict.ts',
    assumption: 'behaves like `some`',
    real: exists,
  },
  {
    name: 'equal',
    file: 'spec/framework/equal.ts',
    assumption: 'compares plain data structurally',
    real: equal,
  },
];
