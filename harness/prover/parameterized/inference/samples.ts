/** # Fills the tables with the rows of random behaviours */
import { Random } from '../../../simulator/random.ts';
import { initialStates } from '../../proof/samples.ts';
import { type Expression, isTerm, subterms } from '../../smt/terms.ts';
import { functionsIn } from '../../symbolic/captures.ts';
import type { AnyPacket, ConcreteState } from '../../systems/subject.ts';
import type { Hypothesis } from '../obligations.ts';
import type { Run } from '../samples.ts';
import type { Row, Table, World } from './rows.ts';
import type { Topology } from './scopes.ts';

/** A state is seen with its new packets, and with about this many of the others. */
const OLD_PACKETS = 12;
const INITIAL_STATES = 50;
/** For one number of hosts, all tables together evaluate about this many facts. */
const MAX_FACTS = 60_000_000;

const MAX_NUMBERS = 3;

function numbersIn({ obligations }: Hypothesis): readonly number[] {
  const goals = obligations
    .flatMap((each) => each.goals)
    .flatMap(({ premise, conclusion }) => [premise, conclusion]);
  const isField = (x: Expression): boolean =>
    isTerm(x) && x.unknown?.read !== undefined && x.args.length > 0;
  const numbers = goals
    .flatMap((each) => subterms(each))
    .filter(({ operator, args }) => (operator === '=' || operator === '<=') && args.some(isField))
    .flatMap(({ args }) => args.filter((arg) => typeof arg === 'number'));
  return [...new Set(numbers)].filter((number) => number > 0).slice(0, MAX_NUMBERS);
}

export function topologyOf(hypothesis: Hypothesis, runs: readonly Run[]): Topology {
  const routes = runs.flatMap(({ samples, subject: { hosts } }) =>
    samples
      .flatMap(({ step }) => (hosts.length > 2 ? step.sends : []))
      .map(({ src, dst, msg }) => ({
        type: msg.type,
        from: hosts.indexOf(src),
        to: hosts.indexOf(dst),
        size: hosts.length,
      })),
  );
  const byType = [...Map.groupBy(routes, ({ type }) => type).values()];
  const code = functionsIn((runs[0] as Run).subject.code)
    .closures.map(({ source, node }) => source.textOf(node))
    .join('\n');
  return {
    isRing: byType.some((all) => all.every(({ from, to, size }) => to === (from + 1) % size)),
    singlesOutFirst:
      /hosts(?:\[0\]|\.at\(0\)|: \[)|\] = hosts/.test(code)
      || byType.some((all) => all.every(({ from, to }) => from === 0 || to === 0)),
    numbers: numbersIn(hypothesis),
    usesIndices: /\bindexOf\b/.test(code),
  };
}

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

export function addSamples(tables: readonly Table[], run: Run): void {
  const { channels } = run.subject;
  const random = new Random(1);
  const byTypes = Map.groupBy(tables, ({ scope }) => JSON.stringify(scope.types));
  const cache = new Map<string, Map<string | undefined, readonly Table[]>>();
  const tablesOf = (first: string, second?: string): readonly Table[] =>
    cache
      .getOrInsertComputed(first, () => new Map())
      .getOrInsertComputed(
        second,
        () => byTypes.get(JSON.stringify(second === undefined ? [first] : [first, second])) ?? [],
      );
  const counts = new Map<Table, number>();
  const maxFacts = MAX_FACTS / tables.length;
  const sample = (table: Table, world: World, ...packets: readonly AnyPacket[]): void => {
    let facts = counts.get(table) ?? 0;
    if (facts > maxFacts) return;
    const add = (row: Row): void => {
      facts += table.scope.atoms.length;
      table.add(row);
    };
    table.read(world, add, ...packets);
    counts.set(table, facts);
  };
  const addPair = (world: World, first: AnyPacket, second: AnyPacket): void => {
    for (const table of tablesOf(first.msg.type, second.msg.type))
      sample(table, world, first, second);
  };
  const add = (state: ConcreteState, fresh: readonly AnyPacket[], hasChanged: boolean): void => {
    const world = worldOf(run, state);
    const { packets } = state;
    for (const table of hasChanged ? (byTypes.get('[]') ?? []) : []) sample(table, world);
    for (const packet of packets) {
      if (!(fresh.includes(packet) || (hasChanged && random.happens(OLD_PACKETS / packets.length))))
        continue;
      for (const table of tablesOf(packet.msg.type)) sample(table, world, packet);
    }
    for (const second of fresh) {
      for (const first of packets.slice(0, packets.indexOf(second) + (channels ? 0 : 1))) {
        addPair(world, first, second);
        if (!(channels?.isInOrder && first.src === second.src && first.dst === second.dst))
          addPair(world, second, first);
      }
    }
  };
  for (const state of initialStates(run.subject).slice(0, INITIAL_STATES)) add(state, [], true);
  for (const { state, step } of run.samples) {
    const { after, host, sends, hasThrown } = step;
    const hasChanged = after.hosts[host] !== state.hosts[host] || after.ghost !== state.ghost;
    if (!hasThrown)
      add(
        after,
        sends.filter((each) => after.packets.includes(each)),
        hasChanged,
      );
  }
}
