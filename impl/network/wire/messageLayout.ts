/**
 * # Comparing message tables
 *
 * A user's system declares its message types and their fields in a *message table*. The encoded messages contain no
 * names: types, fields and enum values are identified by position. So hellos carry the *layout* of the sender's table,
 * and a server rejects a peer that gives a position another meaning.
 *
 * One table may have further types or enum values at the end, or other limits on sizes. A message that only one side
 * knows cannot be decoded, and is dropped.
 */
import { createHash } from 'node:crypto';
import { equal } from '../../../spec/framework/equal.ts';
import {
  fieldKind,
  type NamedField,
  namedFields,
} from '../../../spec/framework/support/fieldKind.ts';
import type { Field, Messages } from '../../../spec/framework/support/messages.ts';
import { oneLine } from '../../support/rateLimitedLog.ts';

/** The layout of one message type. Servers of different releases compare these, so the format must never change. */
interface MessageLayout {
  /** Such as `vote {term: number, outcome: enum}`. */
  readonly signature: string;
  /** The values of each enum, in the order of the signature. */
  readonly enums: readonly (readonly string[])[];
  /** The `max` of each collection, likewise. */
  readonly limits: readonly (number | null)[];
}

export type TableLayout = readonly MessageLayout[];

/** A longer layout might not fit into a hello. It is replaced by its hash, so such tables must be equal. */
const MAX_LAYOUT_BYTES = 32 * 1024;

export function layoutOf(messages: Messages): TableLayout {
  const layout = Object.entries(messages).map(([type, fields]) =>
    messageLayout(type, namedFields(fields)),
  );
  const json = JSON.stringify(layout);
  if (Buffer.byteLength(json) <= MAX_LAYOUT_BYTES) return layout;
  const hash = createHash('sha256').update(json).digest('hex');
  return [{ signature: `the start of a long table with the hash ${hash}`, enums: [], limits: [] }];
}

function messageLayout(type: string, messageFields: readonly NamedField[]): MessageLayout {
  const enums: string[][] = [];
  const limits: (number | null)[] = [];
  const formatRecord = (fields: readonly NamedField[]): string => {
    const parts = fields.map(
      ({ name, field, isOptional }) => `${quote(name)}${isOptional ? '?' : ''}: ${format(field)}`,
    );
    return `{${parts.join(', ')}}`;
  };
  const format = (field: Field): string => {
    const kind = fieldKind(field);
    if ('max' in kind) limits.push(kind.max ?? null);
    switch (kind.kind) {
      case 'word':
        enums.push(kind.words.map(String));
        return 'enum';
      case 'list':
      case 'set':
        return `${kind.kind}<${format(kind.of)}>`;
      case 'map':
        return `map<${format(kind.key)}, ${format(kind.of)}>`;
      case 'record':
        return formatRecord(kind.fields);
      default:
        return kind.kind;
    }
  };
  return { signature: `${quote(type)} ${formatRecord(messageFields)}`, enums, limits };
}

const quote = (name: string): string => (/^\w+$/.test(name) ? name : JSON.stringify(name));

/** Describes the first message that would be misread, as a phrase to follow the peer's name. */
export function layoutConflict(local: TableLayout, remote: TableLayout): string | undefined {
  for (const [index, ours] of local.entries()) {
    const theirs = remote[index];
    const conflict = theirs && messageConflict(ours, theirs);
    if (conflict) return oneLine(`has another message table: its message ${index + 1} ${conflict}`);
  }
  return undefined;
}

function messageConflict(ours: MessageLayout, theirs: MessageLayout): string | undefined {
  if (ours.signature !== theirs.signature) {
    return `is \`${theirs.signature}\`, and this server's is \`${ours.signature}\``;
  }
  for (const [index, words] of ours.enums.entries()) {
    const others = theirs.enums[index] ?? [];
    const at = words.findIndex((word, position) => word !== (others[position] ?? word));
    if (at >= 0)
      return `has the enum value \`${others[at]}\` where this server's has \`${words[at]}\``;
  }
  return undefined;
}

/** Returns the signature of the first message that is not the same in both tables. */
export function firstDifference(local: TableLayout, remote: TableLayout): string | undefined {
  const longer = local.length < remote.length ? remote : local;
  const message = longer.find((_, index) => !equal(local[index], remote[index]));
  return message && oneLine(message.signature);
}
