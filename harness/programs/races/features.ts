/**
 * # The features of generated values: what stays true if they are renamed
 *
 * Two runs give a purchase different ids. But "both payments refer to one purchase" holds in both or in neither.
 *
 * Rows and ids form a graph, and outcomes are equal up to renaming if their graphs are isomorphic. Colour refinement
 * (Weisfeiler and Leman, 1968) approximates that: in each round, a node's colour becomes a digest of its own and its
 * neighbours' colours. Isomorphic graphs always get equal colours, so this causes no false alarm.
 * `renaming.ts` compares the features. A `Mask` stands for one field, and a *cell* is one generated value in it.
 * An id's *domain* is its generator: one database sequence, or randomness. Equal texts of one domain are the same id.
 */
import type { EffectTable } from './effects.ts';
import { isIdentifier, MIN_RANDOM_LENGTH } from './generatedValues.ts';
import type { GeneratedCell, Mask, MaskedRow } from './mask.ts';
import { RESPONSE_PREFIX, type SetupIndex } from './setupState.ts';
import { RANDOM_DOMAIN } from './valueSource.ts';
import { UUIDS } from './values.ts';

/** A table, what is compared of the replies to one request, or their bodies. */
export interface OutcomePart {
  readonly kind: EffectTable['kind'] | 'replies' | 'bodies';
  readonly mask: Mask;
  readonly rows: readonly unknown[];
  readonly lifetimes?: readonly number[] | undefined;
}

/** From the most specific to the least. */
export const FEATURE_KINDS = [
  /** The value in one row, which matters if only other rows have generated ones. */
  'value',
  'time',
  'lifetime',
  /** Which values are those that `setup` has left. */
  'age',
  /** How often the commonest value occurs, in a field of identifiers that may come from the clock. */
  'duplicates',
  /** How often each id occurs in the field. */
  'equality',
  /** Which rows have the same id, and then to which rows those refer. */
  'references',
  'indirect references',
] as const;

export interface FeatureItem {
  /** Equal for items that correspond under a renaming. */
  readonly label: string;
  readonly text: string;
  /** By kind: milliseconds for a time, a count for an id, and for `age` 1 if the value is from `setup`. */
  readonly amount: number;
}

/** One kind of information about one field. */
export interface Feature {
  readonly kind: (typeof FEATURE_KINDS)[number];
  readonly part: OutcomePart;
  readonly mask: Mask;
  readonly items: FeatureItem[];
}

/** Ids are told apart by the rows that are up to this many references away. */
const ROUNDS = 3;
/** A part is left out if its generated values would exceed this number in one outcome. */
const MAX_CELLS = 200_000;

/** Gives equal numbers to equal keys. */
export class Interner {
  readonly #numbers = new Map<unknown, number>();

  numberOf(key: unknown): number {
    const number = this.#numbers.get(key) ?? this.#numbers.size;
    this.#numbers.set(key, number);
    return number;
  }
}

interface RowNode {
  readonly part: OutcomePart;
  readonly parent: RowNode | undefined;
  /** The colour of its fields that are not generated. */
  readonly shape: number;
  readonly references: Reference[];
  colour: number;
}

interface IdNode {
  readonly text: string;
  readonly references: Reference[];
  /** The colour after the first round, and after the latest. */
  directColour: number;
  colour: number;
}

interface Reference {
  readonly row: RowNode;
  readonly mask: Mask;
  readonly id: IdNode;
}

/** A cache may lack an entry, and a body may show a later state. So they do not determine the colours of ids. */
const isAuthoritative = ({ row: { part } }: Reference): boolean =>
  part.kind !== 'bodies' && part.kind !== 'expiring keys';

export class Features {
  /** Corresponding features of two outcomes have the same key, if they share their interner. */
  readonly byKey = new Map<string, Feature>();
  readonly tooLarge: OutcomePart[] = [];
  readonly #interner: Interner;
  readonly #setup: SetupIndex;
  /** A row precedes the items of its lists. */
  readonly #rows = new Map<MaskedRow | undefined, RowNode>();
  readonly #ids = new Map<string, IdNode>();

  constructor(parts: readonly OutcomePart[], setup: SetupIndex, interner: Interner) {
    this.#interner = interner;
    this.#setup = setup;
    let capacity = MAX_CELLS;
    for (const part of parts) {
      this.#addLifetimes(part);
      const rows = part.mask.hasGenerated ? part.rows.flatMap((row) => part.mask.split(row)) : [];
      const size = rows.reduce((sum, { cells }) => sum + cells.length, 0);
      if (size > capacity) {
        this.tooLarge.push(part);
        continue;
      }
      capacity -= size;
      for (const row of rows) this.#addRow(part, row);
      this.#addDuplicates(part, rows);
    }
    for (let round = 1; round <= ROUNDS; round++) this.#refine(round);
    for (const id of this.#ids.values()) this.#addId(id);
  }

  #add(
    kind: Feature['kind'],
    { part, shape }: Pick<RowNode, 'part' | 'shape'>,
    mask: Mask,
    item: FeatureItem,
  ): void {
    // A field may be generated in only some rows, so each shape of row has its own `value` feature.
    const key = `${kind} ${this.#interner.numberOf(mask)} ${kind === 'value' ? shape : ''}`;
    const feature = this.byKey.get(key) ?? { kind, part, mask, items: [] };
    this.byKey.set(key, feature);
    feature.items.push(item);
  }

  #addLifetimes(part: OutcomePart): void {
    const { mask, rows, lifetimes = [] } = part;
    for (const [index, amount] of lifetimes.entries()) {
      const shape = this.#interner.numberOf(mask.keyOf(rows[index]));
      this.#add('lifetime', { part, shape }, mask, { label: `${shape}`, text: '', amount });
    }
  }

  #addDuplicates(part: OutcomePart, rows: readonly MaskedRow[]): void {
    const cells = rows
      .flatMap((row) => row.cells)
      .filter(({ mask, source, text }) => {
        const isTime = source?.timeOf(text) !== undefined;
        // `equality` covers the values that have a domain.
        return (
          source && (isTime || source.domain === undefined) && isIdentifier(mask.path, text, isTime)
        );
      });
    for (const [mask, ofField] of Map.groupBy(cells, (cell) => cell.mask)) {
      const [text, { length: amount }] = [...Map.groupBy(ofField, (cell) => cell.text)].reduce(
        (a, b) => (b[1].length > a[1].length ? b : a),
      );
      this.#add('duplicates', { part, shape: 0 }, mask, { label: `${amount}`, text, amount });
    }
  }

  #addRow(part: OutcomePart, masked: MaskedRow): void {
    const parent = this.#rows.get(masked.parent);
    const shape = this.#interner.numberOf(masked.key);
    const row = { part, parent, shape, colour: shape, references: [] };
    this.#rows.set(masked, row);
    for (const cell of masked.cells) this.#addCell(row, cell);
  }

  /**
   * A time is compared by its distance, and any other value by its text without UUIDs and by its ids. Both are compared
   * by their *age*, which is whether `setup` left them, unless they can recur by chance (`repeatable`).
   */
  #addCell(row: RowNode, cell: GeneratedCell): void {
    const { mask, source, text } = cell;
    const time = source?.timeOf(text);
    if (time !== undefined)
      this.#add('time', row, mask, { label: `${row.shape}`, text, amount: time });
    if (time !== undefined || (source && source.kind !== 'repeatable')) {
      const amount = Number(this.#isFromSetup(cell));
      this.#add('age', row, mask, { label: `${row.shape} ${amount}`, text, amount });
    }
    if (time !== undefined) return;
    const rest = text.replace(UUIDS, '*');
    if (source) this.#add('value', row, mask, { label: rest, text, amount: 0 });
    for (const uuid of text.match(UUIDS) ?? []) this.#addReference(row, cell, RANDOM_DOMAIN, uuid);
    const hasNoUuid = rest === text;
    if (hasNoUuid && source?.domain !== undefined)
      this.#addReference(row, cell, source.domain, text);
  }

  /** Only a random id is recognised in another field than the one in which `setup` has left it. */
  #isFromSetup({ mask, source, text }: GeneratedCell): boolean {
    const paths = this.#setup.get(text);
    const isRandom =
      source?.domain === RANDOM_DOMAIN
      && source.timeOf(text) === undefined
      && text.length >= MIN_RANDOM_LENGTH;
    return paths !== undefined && (isRandom || paths.has(mask.path));
  }

  #addReference(row: RowNode, cell: GeneratedCell, domain: number, text: string): void {
    const key = `${domain} ${text}`;
    const id = this.#ids.get(key) ?? { text, references: [], directColour: -1, colour: -1 };
    this.#ids.set(key, id);
    if (this.#isFromSetup({ ...cell, text })) {
      // An id from `setup` starts with a colour that identifies it across runs: for a sequence its number, and for a
      // random id the list of the responses to `setup` that contain it.
      const paths = [...(this.#setup.get(text) ?? [])];
      const responses = paths.filter((path) => path.startsWith(RESPONSE_PREFIX));
      id.colour = this.#interner.numberOf(domain === RANDOM_DOMAIN ? `${responses}` : key);
    }
    const reference = { row, mask: cell.mask, id };
    row.references.push(reference);
    id.references.push(reference);
  }

  #refine(round: number): void {
    const interner = this.#interner;
    const colourOf = (own: string, references: readonly Reference[], end: 'row' | 'id'): number => {
      const edges = references.map((each) => `${interner.numberOf(each.mask)}:${each[end].colour}`);
      return interner.numberOf(`${own} ${edges.sort()}`);
    };
    for (const id of this.#ids.values()) {
      id.colour = colourOf(`${id.colour}`, id.references.filter(isAuthoritative), 'row');
      if (round === 1) id.directColour = id.colour;
    }
    for (const row of this.#rows.values())
      row.colour = colourOf(`${row.colour} ${row.parent?.colour}`, row.references, 'id');
  }

  #addId({ text, references, directColour }: IdNode): void {
    const counts = new Map<Mask, number>();
    for (const { mask } of references) counts.set(mask, (counts.get(mask) ?? 0) + 1);
    for (const { row, mask } of references) {
      const amount = counts.get(mask) ?? 0;
      this.#add('equality', row, mask, { label: `${amount}`, text, amount });
      this.#add('references', row, mask, { label: `${row.shape} ${directColour}`, text, amount });
      this.#add('indirect references', row, mask, { label: `${row.colour}`, text, amount });
    }
  }
}
