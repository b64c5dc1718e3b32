/**
 * # The names of actions in files, JSON and metrics
 *
 * Sources and reports call an action by its declaration in `protocol/`. A name that programs read is part of a format,
 * so it stays the same when the action is renamed.
 */

/** Translates the action names of one system. A name without an entry is stored as it is. */
export class StoredActionNames {
  readonly #stored: ReadonlyMap<string, string>;
  readonly #declared: ReadonlyMap<string, string>;

  constructor(storedByDeclared: Readonly<Record<string, string>>) {
    const entries = Object.entries(storedByDeclared);
    this.#stored = new Map(entries);
    this.#declared = new Map(entries.map(([declared, stored]) => [stored, declared]));
  }

  encode(declared: string): string {
    return this.#stored.get(declared) ?? declared;
  }

  decode(stored: string): string {
    return this.#declared.get(stored) ?? stored;
  }

  /** Encodes every action name in a text, such as a line of JSON. Parts of paths are not names. */
  encodeAll(text: string): string {
    if (this.#stored.size === 0) return text;
    return text.replace(/[\w/.-]+/g, (word) => this.encode(word));
  }
}

const RSL = new StoredActionNames({
  announceChosen: 'tellChosen',
  onChosen: 'hearChosen',
  onHeartbeat: 'hearHeartbeat',
  requestSnapshot: 'askForState',
  requestVotes: 'askForVotes',
});

const SHT = new StoredActionNames({
  onAck: 'hearAck',
  sendBeginAfter: 'tellBeginning',
  sendSeqnos: 'tellNumbers',
  sendStatus: 'tellStatus',
});

const UNCHANGED = new StoredActionNames({});

/** `system` is the name of a system, or the type of a service. */
export function storedActionNames(system?: string): StoredActionNames {
  if (system === 'rsl' || system?.startsWith('IronRSL')) return RSL;
  return system === 'sht' || system === 'IronSHT' ? SHT : UNCHANGED;
}
