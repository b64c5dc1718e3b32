/** # Fills the tables with the rows of random behaviours */
import { fixedHostCount } from '../../../models/compile/roles.ts';
import { Random } from '../../../simulator/random.ts';
import { cached } from '../../smt/terms.ts';
import type { AnyPacket, ConcreteState } from '../../systems/subject.ts';
import type { Settings } from '../hosts.ts';
import type { Hypothesis } from '../obligations.ts';
import { type Run, runOf } from '../samples.ts';
import { Table, type World, type WorldHost } from './rows.ts';
import { scopesOf } from './scopes.ts';
import type { Lemma } from './source.ts';
import { type Traits, traitsOf } from './traits.ts';
import { type Change, Walk } from './walk.ts';

function worldOf({ subject, roles, configuration }: Run, state: ConcreteState): World {
  const hosts = subject.hosts.map((name, index) => ({
    name,
    index,
    state: state.hosts[index] ?? {},
  }));
  const members = [...new Set(roles)].map((role) =>
    hosts.filter(({ index }) => roles[index] === role),
  );
  return { hosts, members, roles: configuration.roles ?? {}, ghost: state.ghost };
}

/** The share of each number of hosts in the flexible role. Most patterns need three hosts, and are likelier with few. */
const SHARES = new Map([
  [1, 0.02],
  [2, 0.15],
  [3, 1],
  [4, 0.25],
  [5, 0.15],
]);
const BATCH_STEPS = 2_000;
/** In a batch, the tables evaluate about this many facts. Each has the same part of them. */
const BATCH_FACTS = { narrow: 120_000_000, wide: 60_000_000 };
/** Beyond this many rows in all, only the tables with less than an equal part grow. */
const MAX_ROWS = 600_000;
const FIRST_BATCHES = 10;
const MAX_BATCHES = 30;
/** After a change of a host, this many pairs of old packets are read with it. */
const OLD_PAIRS = 8;
const SMALL_TABLE = 100;
/** The first sampling ends with a batch that has less novelty. */
const SATURATED = 5;

export class Samples {
  readonly tables: readonly Table[];
  readonly isWide: boolean;
  readonly #walks: readonly { readonly walk: Walk; readonly share: number }[];
  /** By the types of the first and second packet. */
  readonly #byTypes = new Map<string | undefined, Map<string | undefined, Table[]>>();
  readonly #traits: Traits;
  readonly #random = new Random(1);
  #novelty = 0;
  #batches = 0;

  /** With `settings`, it also samples further numbers of hosts. */
  constructor(
    hypothesis: Hypothesis,
    sampled: readonly Run[],
    settings: Settings | undefined,
    isWide: boolean,
  ) {
    const { system } = hypothesis;
    const fixed = fixedHostCount(system.compiled);
    const least = Math.min(...sampled.map(({ size }) => size));
    const further = [...SHARES.keys()]
      .map((count) => fixed + count)
      .filter((size) => size > least && sampled.every((run) => run.size !== size))
      .flatMap((size) => (settings && runOf(system.compiled, settings, size)) ?? []);
    const runs = [...sampled, ...further];
    const shareOf = ({ size }: Run): number => SHARES.get(size - fixed) ?? 0.1;
    const greatest = Math.max(...runs.map(shareOf));
    this.isWide = isWide;
    this.#traits = traitsOf(hypothesis, sampled);
    this.tables = scopesOf(system, this.#traits, isWide).map((scope) => new Table(scope));
    for (const table of this.tables) {
      const [first, second] = table.scope.types;
      const bySecond = cached(this.#byTypes, first, () => new Map<string | undefined, Table[]>());
      cached(bySecond, second, () => []).push(table);
    }
    this.#walks = runs.map((run) => ({
      walk: new Walk(run.subject, (state, step) => this.#add(run, state, step)),
      share: shareOf(run) / greatest,
    }));
    do this.extend();
    while (this.#batches < FIRST_BATCHES && this.#novelty >= SATURATED);
  }

  /** Samples a further batch, up to a limit. */
  extend(): void {
    if (this.#batches === MAX_BATCHES) return;
    this.#batches++;
    this.#novelty = 0;
    const { tables } = this;
    const facts = BATCH_FACTS[this.isWide ? 'wide' : 'narrow'] / tables.length;
    const isFull = tables.reduce((sum, { size }) => sum + size, 0) > MAX_ROWS;
    const growing = tables.filter(({ size }) => !isFull || size < MAX_ROWS / tables.length);
    for (const table of tables) table.budget = 0;
    for (const { walk, share } of this.#walks) {
      for (const table of growing) table.budget = share * facts;
      walk.extend(share * BATCH_STEPS);
    }
  }

  violates({ scope, literals }: Lemma): boolean {
    return this.tables.some((each) => each.scope === scope && each.countViolations(literals) > 0);
  }

  /** Returns how new the state is. A new row of a small table says more than one of a large table. */
  #add(run: Run, state: ConcreteState, change: Change | undefined): number {
    const { channels } = run.subject;
    const { packets } = state;
    let novelty = 0;
    const world = worldOf(run, state);
    const read = (first?: AnyPacket, second?: AnyPacket, changed?: WorldHost): void => {
      for (const table of this.#byTypes.get(first?.msg.type)?.get(second?.msg.type) ?? []) {
        const { size } = table;
        if (table.budget > 0) table.read(world, table.add, first, second, changed);
        if (table.size > size) novelty = Math.max(novelty, SMALL_TABLE / table.size);
      }
    };
    const { before, host = 0, fresh = [] } = change ?? {};
    const hasChanged = state.hosts[host] !== before?.hosts[host];
    const isGlobal =
      before === undefined
      || state.ghost !== before.ghost
      || (hasChanged && host === 0 && this.#traits.singlesOutFirst);
    const changed = isGlobal ? undefined : world.hosts[host];
    if (hasChanged || isGlobal)
      for (const packet of [undefined, ...packets]) read(packet, undefined, changed);
    const readPair = (earlier: number, later: number, host?: WorldHost): void => {
      const first = packets[earlier] as AnyPacket;
      const second = packets[later] as AnyPacket;
      if (earlier === later && channels) return;
      read(first, second, host);
      if (!(channels?.isInOrder && first.src === second.src && first.dst === second.dst))
        read(second, first, host);
    };
    for (const packet of fresh) {
      const later = packets.lastIndexOf(packet);
      read(packet);
      for (let earlier = 0; earlier <= later; earlier++) readPair(earlier, later);
    }
    for (
      let count = 0;
      this.isWide && hasChanged && count < Math.min(OLD_PAIRS, packets.length);
      count++
    ) {
      const a = this.#random.below(packets.length);
      const b = this.#random.below(packets.length);
      readPair(Math.min(a, b), Math.max(a, b), changed);
    }
    this.#novelty += Math.min(1, novelty);
    return novelty;
  }
}
