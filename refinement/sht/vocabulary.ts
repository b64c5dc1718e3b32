/**
 * # The vocabulary of the hash table's statement and proof
 *
 * Helpers for conditions about keys, hosts and messages. Node runs their code, but the prover replaces each call with a
 * built-in formula. The proof trusts that the two agree.
 */
import type { Bound, Key, KeyRange } from '../../protocol/sht/keys.ts';
import type { Content } from '../../protocol/sht/messages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';

/** All keys. This does not use the protocol's constants, because a mistake in those would weaken the theorem. */
export const KEYS: KeyRange = { low: 0n, high: 1n << 64n };

/** True for a valid key. Also a trigger: the solver instantiates claims about all keys with each argument of it. */
export const isKey = (key: bigint): boolean => KEYS.low <= key && key < KEYS.high;

/**
 * Whether a condition holds for every key. Node cannot try 2⁶⁴ keys, so it tries 0 and the `bounds`: the range bounds
 * and table keys at which the result may change. The prover ignores `bounds`, and quantifies over all keys.
 */
export const everyKey = (bounds: () => readonly Bound[], holds: (key: Key) => boolean): boolean =>
  [KEYS.low, ...bounds()].every((key) => !isKey(key) || holds(key));

/**
 * Whether a condition holds for every host. Unlike for `hosts.every`, the prover quantifies over names, not indices.
 */
export const everyHost = (
  { hosts }: { readonly hosts: readonly EndPoint[] },
  holds: (host: EndPoint) => boolean,
): boolean => hosts.every((host) => holds(host));

export type ContentOf<Type> = Extract<Content, { readonly type: Type }>;

/** The content if it has this type. The prover then forgets the other types, which keeps its formulas small. */
export const ofType = <Type extends Content['type']>(
  content: Content | undefined,
  type: Type,
): ContentOf<Type> | undefined =>
  content?.type === type ? (content as ContentOf<Type>) : undefined;
