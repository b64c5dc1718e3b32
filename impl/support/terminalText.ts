/**
 * # Escaping text for terminals
 *
 * Values, names and messages are untrusted. Escape sequences in them could move the cursor, change the window title or
 * hide later output, and bidirectional marks could reorder words. So control and invisible characters are escaped as in
 * JSON: `\u001b`. Text in any language is unchanged. A line of JSON remains valid, with the same content.
 */

/** An emoji, or a letter or combining mark of a script that may use joiners. */
const JOINABLE = String.raw`(?![\0-\u058f])[\p{L}\p{M}\p{Extended_Pictographic}]`;

/** A zero-width joiner or non-joiner in legitimate use, as in Persian, Hindi and emoji sequences. */
const JOINER = String.raw`(?<=${JOINABLE})[\u200c\u200d](?=${JOINABLE})`;
const EMOJI_SELECTOR = String.raw`(?<=\p{Extended_Pictographic})\ufe0f`;

const INVISIBLE = String.raw`\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufff9-\ufffb`;

const UNSAFE = new RegExp(`(?!${JOINER}|${EMOJI_SELECTOR})[${INVISIBLE}]`, 'gu');

/** Escapes text to a single line that is safe to print. Idempotent. */
export const terminalLine = (text: string): string =>
  /^[ -~]*$/.test(text) ? text : text.replace(UNSAFE, escapeCharacter);

/** Like {@link terminalLine}, but preserves newlines. */
export const terminalText = (text: string): string => text.split('\n').map(terminalLine).join('\n');

const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

const escapeCharacter = (character: string): string =>
  SHORT_ESCAPES[character]
  ?? Array.from(
    { length: character.length },
    (_, index) => `\\u${character.charCodeAt(index).toString(16).padStart(4, '0')}`,
  ).join('');
