/**
 * # The normal form of messages
 *
 * An unset optional field may be `undefined` or absent. These are different values with the same encoding. In the
 * normal form the field is absent, as in every decoded message. Messages are compared in this form only.
 */
import { fieldKind, type NamedField, namedFields } from './fieldKind.ts';
import type { AnyMessage, Field, Messages } from './messages.ts';

/** Returns the normal form of a value: the same object if it is already normal. */
type Normalize = (value: unknown) => unknown;

/**
 * Returns a function that normalises the messages of a table, or `undefined` if the table has no optional fields and so
 * needs none.
 */
export function normalForm(messages: Messages): ((message: AnyMessage) => AnyMessage) | undefined {
  const normalizers = new Map(
    Object.entries(messages).flatMap(([type, fields]) => {
      const normalize = recordNormalizer(namedFields(fields));
      return normalize === undefined ? [] : [[type, normalize]];
    }),
  );
  if (normalizers.size === 0) return undefined;
  return (message) =>
    (normalizers.get(message.type)?.(message) as AnyMessage | undefined) ?? message;
}

function fieldNormalizer(field: Field): Normalize | undefined {
  const kind = fieldKind(field);
  switch (kind.kind) {
    case 'list':
      return wrapIfDefined(fieldNormalizer(kind.of), (normalize) => (value) => {
        const items = value as readonly unknown[];
        const normal = items.map((item) => normalize(item));
        return normal.some((item, index) => item !== items[index]) ? normal : items;
      });
    case 'map':
      return wrapIfDefined(fieldNormalizer(kind.of), (normalize) => (value) => {
        const map = value as ReadonlyMap<unknown, unknown>;
        const normal = Array.from(map, ([key, item]) => [key, normalize(item)] as const);
        return normal.some(([key, item]) => item !== map.get(key)) ? new Map(normal) : map;
      });
    case 'record':
      return recordNormalizer(kind.fields);
    default:
      return undefined;
  }
}

const wrapIfDefined = (
  normalize: Normalize | undefined,
  wrap: (normalize: Normalize) => Normalize,
): Normalize | undefined => normalize && wrap(normalize);

function recordNormalizer(fields: readonly NamedField[]): Normalize | undefined {
  const relevantFields = fields.flatMap(({ name, field, isOptional }) => {
    const normalize = fieldNormalizer(field);
    return isOptional || normalize !== undefined ? [{ name, normalize }] : [];
  });
  if (relevantFields.length === 0) return undefined;
  return (value) => {
    const record = value as Readonly<Record<string, unknown>>;
    let normal: Record<string, unknown> | undefined;
    for (const { name, normalize } of relevantFields) {
      const content = record[name];
      if (content === undefined) {
        if (!(name in record)) continue;
        normal ??= { ...record };
        delete normal[name];
      } else if (normalize !== undefined) {
        const normalized = normalize(content);
        if (normalized === content) continue;
        normal ??= { ...record };
        normal[name] = normalized;
      }
    }
    return normal ?? record;
  };
}
