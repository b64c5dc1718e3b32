/** # The types of the messages that a table declares */
import {
  fieldKind,
  type NamedField,
  namedFields,
} from '../../../spec/framework/support/fieldKind.ts';
import type { Field, Messages } from '../../../spec/framework/support/messages.ts';
import { constant, type Type, union } from '../symbolic/types.ts';
import { Opaque } from '../symbolic/values.ts';

const BYTES = new Opaque('a field of bytes', 'Model the payload as a number or a string.');

const INTEGER: Type = { kind: 'integer' };

const fractionalKeys = (kind: 'set' | 'map'): Opaque =>
  new Opaque(
    "a stranger's Set or Map, whose keys may be fractions",
    'Check `from` before you read it.',
    kind === 'set' ? new Set() : new Map(),
  );

/** The messages in normal form, by type. `number` is the type of numeric fields. */
export function messageTypes(messages: Messages, number: Type): ReadonlyMap<string, Type> {
  const recordOf = (fields: readonly NamedField[]): Type =>
    union(
      fields
        .reduce<(readonly [string, Type])[][]>(
          (variants, { name, field, isOptional }) => [
            ...variants.map((each) => [...each, [name, typeOf(field)] as const]),
            ...(isOptional ? variants : []),
          ],
          [[]],
        )
        .map((variant) => ({ kind: 'record', fields: variant })),
    );
  const typeOf = (field: Field): Type => {
    const declared = fieldKind(field);
    switch (declared.kind) {
      case 'number':
        return number;
      case 'bytes':
        return constant(BYTES);
      case 'word':
        return union(declared.words.map((word) => constant(word as string)));
      case 'record':
        return recordOf(declared.fields);
      case 'list':
        return { kind: 'array', element: typeOf(declared.of), max: declared.max };
      case 'set':
      case 'map': {
        const { kind, of, max } = declared;
        const key = 'key' in declared ? declared.key : of;
        const collection = { kind, key: typeOf(key), element: typeOf(of), max };
        if (key !== 'number' || number.kind !== 'union') return collection;
        const element = kind === 'set' ? INTEGER : collection.element;
        return union([{ ...collection, key: INTEGER, element }, constant(fractionalKeys(kind))]);
      }
      default:
        return { kind: declared.kind };
    }
  };
  return new Map(
    Object.entries(messages).map(([type, fields]) => [
      type,
      recordOf(namedFields({ type: [type], ...fields })),
    ]),
  );
}
