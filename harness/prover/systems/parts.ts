/**
 * # The parts of a system that the prover understands
 *
 * A proof that overlooked a part could be false. So a table must list every key of its type, or it does not compile, and
 * any other key is rejected at run time.
 */
import { reject } from '../symbolic/context.ts';

type KeyOf<T> = T extends object ? keyof T : never;

/** For each part `true`, or what to write instead. */
export type PartTable<T> = Readonly<Record<KeyOf<T>, true | string>>;

/** Parts that the proof models. */
export const covered = <Name extends string>(...names: readonly Name[]) =>
  Object.fromEntries(names.map((name) => [name, true])) as Record<NoInfer<Name>, true>;

/** Parts that add neither behaviours of the protocol nor safety properties. */
export const irrelevant: typeof covered = (...names) => covered(...names);

export function requireListed(
  what: string,
  value: object | undefined,
  table: Readonly<Record<string, true | string>>,
): void {
  for (const part of Object.keys({ ...table, ...value })) {
    const hint = table[part] ?? 'Leave it out.';
    if (hint !== true && Object(value)[part] !== undefined)
      reject(`${what} with \`${part}\``, hint);
  }
}
