/**
 * # The normal form of messages
 *
 * An optional field without a value may be `undefined` in a message, or have no key. These are different values, but
 * the same bytes. In the normal form it has no key, as in each message that was read. Messages are compared in this
 * form only.
 */
import { fieldKind, type NamedField, namedFields } from './fieldKind.ts';
import type { AnyMessage, Field, Messages } from './messages.ts';

/** Gives a value its normal form: the same object if it has it. */
type Normalize = (value: unknown) => unknown;

/**
 * A function that gives messages of this table their normal form. Nothing if the table has no optional fields, because
 * each message has this form then.
 */
export function normalForm(messages: Messages): ((message: AnyMessage) => AnyMessage) | undefined {
  const types = new Map(
    Object.entries(messages).flatMap(([type, fields]) => {
      const normalize = inRecord(namedFields(fields));
      return normalize === undefined ? [] : [[type, normalize]];
    }),
  );
  if (types.size === 0) return undefined;
  return (message) => (types.get(message.type)?.(message) as AnyMessage | undefined) ?? message;
}

function inField(field: Field): Normalize | undefined {
  const kind = fieldKind(field);
  switch (kind.kind) {
    case 'list':
      return ifAny(inField(kind.of), (normalize) => (value) => {
        const items = value as readonly unknown[];
        const normal = items.map((item) => normalize(item));
        return normal.some((item, index) => item !== items[index]) ? normal : items;
      });
    case 'map':
      return ifAny(inField(kind.of), (normalize) => (value) => {
        const map = value as ReadonlyMap<unknown, unknown>;
        const normal = Array.from(map, ([key, item]) => [key, normalize(item)] as const);
        return normal.some(([key, item]) => item !== map.get(key)) ? new Map(normal) : map;
      });
    case 'record':
      return inRecord(kind.fields);
    default:
      return undefined;
  }
}

const ifAny = (
  normalize: Normalize | undefined,
  within: (normalize: Normalize) => Normalize,
): Normalize | undefined => normalize && within(normalize);

function inRecord(fields: readonly NamedField[]): Normalize | undefined {
  const concerned = fields.flatMap(({ name, field, isOptional }) => {
    const normalize = inField(field);
    return isOptional || normalize !== undefined ? [{ name, normalize }] : [];
  });
  if (concerned.length === 0) return undefined;
  return (value) => {
    const record = value as Readonly<Record<string, unknown>>;
    let normal: Record<string, unknown> | undefined;
    for (const { name, normalize } of concerned) {
      const content = record[name];
      if (content === undefined) {
        if (!(name in record)) continue;
        normal ??= { ...record };
        delete normal[name];
      } else if (normalize !== undefined) {
        const found = normalize(content);
        if (found === content) continue;
        normal ??= { ...record };
        normal[name] = found;
      }
    }
    return normal ?? record;
  };
}
