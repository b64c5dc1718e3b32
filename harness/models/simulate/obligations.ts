/**
 * # The obligations of `leadsTo`
 *
 * A state in which `when` holds for a key opens an *obligation*, and one in which `later` holds for it meets that. They
 * are tracked from the first step on, so one that a fault has left open is still required after the network has healed.
 */

import {
  type AnySnapshot,
  checkOne,
  withLive,
} from '../../../refinement/framework/viewRefinement.ts';
import { show } from '../../../spec/framework/difference.ts';
import { throwIfThrown } from '../../simulator/goals/goalTracker.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';

type Properties = CompiledSystem['leadsTo'];
type Key = string | number;

/** The key of a `when` that returns true. */
const ONLY_KEY = '';

export interface Obligation {
  readonly property: string;
  readonly key: Key;
}

export const formatObligation = ({ property, key }: Obligation): string =>
  key === ONLY_KEY ? property : `${property}, for ${key}`;

const gapOf = (name: string): string =>
  `\`leadsTo\` "${name}" never had to wait for \`later\`, so no progress was checked`;

export class Obligations {
  readonly #properties: Properties;
  /** By property and key. */
  readonly #open = new Map<string, Map<Key, Obligation>>();
  /** The properties that have had an open obligation. */
  readonly #exercised = new Set<string>();
  #dead: ReadonlySet<Key> = new Set();

  constructor(properties: Properties) {
    this.#properties = properties;
    for (const name of Object.keys(properties)) this.#open.set(name, new Map());
  }

  get open(): readonly Obligation[] {
    return [...this.#open.values()].flatMap((byKey) => [...byKey.values()]);
  }

  /** Like `PremiseTracker.counts`. */
  get counts(): Record<string, number> {
    const names = Object.keys(this.#properties);
    return Object.fromEntries(
      names.map((name) => [gapOf(name), Number(this.#exercised.has(name))]),
    );
  }

  isOpen(obligation: Obligation): boolean {
    return this.#open.get(obligation.property)?.get(obligation.key) === obligation;
  }

  /** Call when a host restarts: it may have forgotten what it waited for. */
  forget(host: string): void {
    for (const byKey of this.#open.values()) byKey.delete(host);
  }

  setDead(hosts: readonly string[]): void {
    this.#dead = new Set(hosts);
    for (const host of hosts) this.forget(host);
  }

  evaluate(state: AnySnapshot): void {
    const snapshot = withLive(state, (name) => !this.#dead.has(name));
    for (const [property, { when, later }] of Object.entries(this.#properties)) {
      const byKey = this.#open.get(property) as Map<Key, Obligation>;
      for (const key of keysOf(property, () => when(snapshot)))
        if (!this.#dead.has(key) && !byKey.has(key)) byKey.set(key, { property, key });
      for (const key of byKey.keys())
        if (throwIfThrown(checkOne(property, later, snapshot, key)) === undefined)
          byKey.delete(key);
      if (byKey.size > 0) this.#exercised.add(property);
    }
  }
}

const isKey = (key: unknown): boolean => typeof key === 'string' || typeof key === 'number';

/** Returns the keys in a result of `when`. Throws a TypeError if it is no valid result. */
export function keysIn(result: boolean | readonly Key[]): readonly Key[] {
  if (typeof result === 'boolean') return result ? [ONLY_KEY] : [];
  if (Array.isArray(result) && result.every(isKey)) return result;
  throw new TypeError(
    `\`when\` returned ${show(result, 40)}, not true, false, or a list of strings or numbers`,
  );
}

function keysOf(property: string, when: () => boolean | readonly Key[]): readonly Key[] {
  let keys: readonly Key[] = [];
  const read = (): boolean => {
    keys = keysIn(when());
    return true;
  };
  throwIfThrown(checkOne(property, read));
  return keys;
}
