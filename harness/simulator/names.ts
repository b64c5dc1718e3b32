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

/** Lists the participants that a text mentions, grouped by role. */
export function legend(text: string, roles: ReadonlyMap<string, string>): string {
  const words = new Set(text.match(/[\w-]+/g));
  const namesByRole = new Map<string, string[]>();
  for (const [name, role] of roles) {
    if (!words.has(name) || name === role) continue;
    const others = namesByRole.get(role);
    if (others === undefined) namesByRole.set(role, [name]);
    else others.push(name);
  }
  return [...namesByRole].map(([role, names]) => `${names.join(', ')} (${role})`).join('; ');
}

// Hexadecimal names. Implementation hosts encode end points as bytes, so if their messages contain names, all names
// must be hexadecimal: hosts `a0`, `b0` and so on, clients `01`, `02` and so on, and strangers `bad1` and `bae1`. Hosts
// keep the same state for strangers as for clients.

const HEX_LETTERS = 'abcdef';

export const hexHostNames = (count: number): readonly EndPoint[] =>
  Array.from(
    { length: count },
    (_, index) =>
      `${HEX_LETTERS[index % HEX_LETTERS.length]}${Math.floor(index / HEX_LETTERS.length)}`,
  );

/** The name of a client, numbered from 1. It has two or four digits. */
export const hexClientName = (number: number): EndPoint =>
  String(number).padStart(number < 100 ? 2 : 4, '0');

export const HEX_STRANGERS: readonly EndPoint[] = ['bad1', 'bae1'];
