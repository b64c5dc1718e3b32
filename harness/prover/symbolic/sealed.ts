/**
 * # Values of an unknown type
 *
 * A *sealed* value stands for any JavaScript value, such as the state of an application. Code may store it, pass it on,
 * and compare it with `equal` or `identical`. Every other operation needs the kind of its operand, which `split` refuses.
 *
 * It is a record with one reserved field, which names the value. So types, tokens and merging need no further case.
 */
import { RecordValue, type Value } from './values.ts';

export const SEALED_NAME = '(any value)';

export const SEALED = { kind: 'record', fields: [[SEALED_NAME, { kind: 'string' }]] } as const;

/** The values that a counterexample has in place of sealed ones. They may be nullish, falsy or truthy. */
export const SEALED_EXAMPLES = {
  kind: 'union',
  parts: [{ kind: 'constant', value: null }, { kind: 'string' }],
} as const;

export const isSealed = (value: Value): boolean =>
  value instanceof RecordValue && SEALED_NAME in value.fields;
