/** # Validation of a description's `messages` */
import { closest } from '../../../impl/support/spelling.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import {
  fieldKind,
  type NamedField,
  namedFields,
  PLAIN_KINDS,
} from '../../../spec/framework/support/fieldKind.ts';
import type { Field, Messages } from '../../../spec/framework/support/messages.ts';
import { firstProblem, mustBe, type Problem } from './problems.ts';

/** Names that other languages and tools use for field kinds. */
const KIND_ALIASES: Readonly<Record<string, string>> = {
  int: 'number',
  integer: 'number',
  float: 'number',
  double: 'number',
  bigint: 'number',
  text: 'string',
  buffer: 'bytes',
  uint8array: 'bytes',
};

/** Returns the first problem in a message table, naming the message and the field. */
export function checkMessages(messages: Messages): Problem {
  for (const [type, fields] of Object.entries(messages)) {
    if (kindOf(fields) !== 'record') {
      return mustBe(`messages.${type}`, "an object with the message's fields", fields);
    }
    if (Object.hasOwn(fields, 'type')) {
      return `\`messages.${type}\` has a field \`type\`, and each message has one already; rename it`;
    }
    const problem = checkFields(`messages.${type}`, namedFields(fields));
    if (problem !== undefined) return problem;
  }
  return undefined;
}

const checkFields = (path: string, fields: readonly NamedField[]): Problem =>
  firstProblem(fields, ({ name, field, isOptional }) =>
    isOptional && name in Object.prototype
      ? `\`${path}.${name}\` cannot be optional, because every object inherits that name; rename it`
      : checkField(`${path}.${name}`, field),
  );

function checkField(path: string, field: Field): Problem {
  if (Array.isArray(field) && field.length === 1 && suggestKind(field[0]) === field[0]) {
    const [of] = field;
    return `\`${path}\` allows the word "${of}" and nothing else; a list is \`{ list: '${of}' }\``;
  }
  try {
    const kind = fieldKind(field);
    switch (kind.kind) {
      case 'list':
      case 'set':
        return checkField(`${path}.${kind.kind}`, kind.of);
      case 'map':
        return checkField(`${path}.map[0]`, kind.key) ?? checkField(`${path}.map[1]`, kind.of);
      case 'record':
        return checkFields(path, kind.fields);
    }
    return undefined;
  } catch (error) {
    const suggestion = suggestKind(
      typeof field === 'function' ? (field as { name: string }).name : field,
    );
    const hint = suggestion === undefined ? '' : `; did you mean '${suggestion}'?`;
    return `\`${path}\`: ${(error as Error).message}${hint}`;
  }
}

/** Returns the kind that was probably meant by a word such as `bool`, `Int` or `String`. */
function suggestKind(word: unknown): string | undefined {
  if (typeof word !== 'string' || word === '') return undefined;
  const lowerCase = word.toLowerCase();
  return (
    KIND_ALIASES[lowerCase]
    ?? PLAIN_KINDS.find((kind) => kind.startsWith(lowerCase))
    ?? closest(word, PLAIN_KINDS)
  );
}
