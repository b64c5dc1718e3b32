/**
 * # Finds the source line that sent each statement
 *
 * A *statement* is SQL or a Redis command, and a *call site* is the user's stack behind an operation. A traced run
 * records the call site of each socket write, and of each promise that a driver settles with a result. The latter is
 * preferred, since a pool may write from another caller's callback. If both are ambiguous, the statement has no line.
 */
import { packetsReadBy, type TrafficStatement, trafficOf } from './statements.ts';
import type { CallSite, MaybeSite, ProgramStep } from './worldMessages.ts';

export interface StatementSource {
  /** As `file:line`. */
  readonly line: string | undefined;
  /** The program whose packet began the work that the statement is part of. */
  readonly requester: string | undefined;
}

const isSame = (a: MaybeSite, b: MaybeSite): boolean =>
  a?.trigger === b?.trigger && a?.lines.join() === b?.lines.join();

const areAllSame = (sites: readonly MaybeSite[]): boolean =>
  sites.every((site) => isSame(site, sites[0]));

/** Returns, for each packet, the step that sent it, the call sites of the writes in it, and the step that read it. */
function packetsIn(steps: readonly ProgramStep[]) {
  const packets: {
    sender: ProgramStep;
    sites: readonly MaybeSite[] | undefined;
    reader?: ProgramStep;
  }[] = [];
  for (const step of steps) {
    for (const number of packetsReadBy(step))
      Object.assign(packets[number] ?? {}, { reader: step });
    for (const _ of step.sent) {
      const writes = step.trace?.writes?.findLast(({ packet }) => packet <= packets.length);
      packets.push({ sender: step, sites: writes?.sites });
    }
  }
  return packets;
}

type Packets = ReturnType<typeof packetsIn>;

/** Pairs statements with writes if that is unambiguous. One write of several statements may have several callers. */
function sitesOfWrites(
  steps: readonly ProgramStep[],
  packets: Packets,
  statements: readonly TrafficStatement[],
) {
  const siteByStatement = new Map<TrafficStatement, MaybeSite>();
  for (const [reader, group] of Map.groupBy(statements, ({ step }) => steps[step])) {
    const read = reader ? packetsReadBy(reader) : [];
    const sites = [...new Set(read.map((packet) => packets[packet]?.sites ?? []))].flat();
    if (sites.length === group.length || (group.length === 1 && areAllSame(sites)))
      for (const [index, statement] of group.entries())
        siteByStatement.set(statement, sites[index]);
  }
  return siteByStatement;
}

/** `steps` are the numbered steps of a traced run. Returns, by step, an item for each statement that it received. */
export function sourcesOf(
  steps: readonly ProgramStep[],
): ReadonlyMap<number, readonly StatementSource[]> {
  const { statements } = trafficOf(steps);
  const packets = packetsIn(steps);
  const sites = sitesOfWrites(steps, packets, statements);
  // By sending step: the step that read its last packet, in which the driver has the complete results.
  const readers = new Map(packets.map(({ sender, reader }) => [sender, reader]));
  const readerOf = ({ result }: TrafficStatement): ProgramStep | undefined => {
    const sender = steps[result?.step ?? -1];
    return sender && readers.get(sender);
  };
  for (const [reader, group] of Map.groupBy(statements, readerOf)) {
    const settled = reader?.trace?.settled ?? [];
    if (settled.length === 0) continue;
    for (const [index, statement] of group.entries()) {
      if (settled.length === group.length) sites.set(statement, settled[index]);
      else if (areAllSame(settled)) sites.set(statement, settled[0]);
      else if (!settled.some((site) => isSame(site, sites.get(statement)))) sites.delete(statement);
    }
  }
  const calls = [...sites].flatMap(([{ text }, site]) => (site ? { ...site, text } : []));
  const wrappers = wrappersIn(calls);
  const sourceOf = (statement: TrafficStatement): StatementSource => {
    const { lines = [], trigger = -1 } = sites.get(statement) ?? {};
    return {
      line: lines.find((line) => !wrappers.has(line)) ?? lines.at(-1),
      requester: packets[trigger]?.sender.program,
    };
  };
  const byStep = Map.groupBy(statements, ({ step }) => step);
  return new Map(Array.from(byStep, ([step, group]) => [step, group.map(sourceOf)]));
}

/** Finds wrapper lines such as `const sql = (text) => db.query(text)`, where the caller determines the statement. */
function wrappersIn(calls: readonly (CallSite & { readonly text: string })[]): ReadonlySet<string> {
  const edges = calls.flatMap(({ lines, text }) =>
    lines.slice(1).map((caller, depth) => ({ line: lines[depth] ?? '', caller, text })),
  );
  const wrappers = new Set<string>();
  for (const [line, all] of Map.groupBy(edges, (edge) => edge.line)) {
    const firsts = [...Map.groupBy(all, ({ caller }) => caller).values()].map(([first]) =>
      first?.text.replace(/'[^']*'|\d+/g, ''),
    );
    if (new Set(firsts).size > 1) wrappers.add(line);
  }
  return wrappers;
}
