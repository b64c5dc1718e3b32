import type { EndPoint } from '../../spec/framework/environment.ts';

/** The names of `count` hosts in behaviours: a, b, c and so on up to z, and then aa, ab, ac. */
export const namesOf = (count: number): readonly EndPoint[] =>
  Array.from({ length: count }, (_, index) =>
    index < LETTERS
      ? letter(index)
      : letter(Math.floor(index / LETTERS) - 1) + letter(index % LETTERS),
  );

const LETTERS = 26;
const letter = (index: number): string => String.fromCharCode('a'.charCodeAt(0) + index);

/** Who is who in a text: everybody whose name is in it, those of a kind together. */
export function legend(text: string, roles: ReadonlyMap<string, string>): string {
  const words = new Set(text.match(/[\w-]+/g));
  const kinds = new Map<string, string[]>();
  for (const [name, role] of roles) {
    if (!words.has(name) || name === role) continue;
    const others = kinds.get(role);
    if (others === undefined) kinds.set(role, [name]);
    else others.push(name);
  }
  return [...kinds].map(([role, names]) => `${names.join(', ')} (${role})`).join('; ');
}

// Names that are bytes. Hosts that run write end points as bytes, so where their messages name anybody, everybody has
// a name of hexadecimal digits: hosts `a0`, `b0` and so on, clients `01`, `02` and so on, and strangers `bad1` and
// `bae1`, of whom hosts remember what they remember of clients.

const HEX_LETTERS = 'abcdef';

/** So many hosts. */
export const hostsInBytes = (count: number): readonly EndPoint[] =>
  Array.from(
    { length: count },
    (_, place) =>
      `${HEX_LETTERS[place % HEX_LETTERS.length]}${Math.floor(place / HEX_LETTERS.length)}`,
  );

/** The client at a place, counting from 1: two digits, or four. */
export const clientInBytes = (place: number): EndPoint =>
  String(place).padStart(place < 100 ? 2 : 4, '0');

export const STRANGERS_IN_BYTES: readonly EndPoint[] = ['bad1', 'bae1'];
