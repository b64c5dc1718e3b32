/** # Adds database traffic to a record: connections, statements and packet labels */
import { terminalLine } from '../../impl/support/terminalText.ts';
import type { BehaviourRecord, RecordedPacket, RecordedStatement } from '../record/record.ts';
import type { WireEvent } from './databases/wire/wire.ts';
import { isSetup, summarize } from './statementSummary.ts';
import { packetsReadBy, type TrafficStatement, trafficOf } from './statements.ts';
import type { MachineConfig, ProgramStep } from './worldMessages.ts';

const MAX_LABEL_LENGTH = 160;

/** True if the packet's text is only a byte count, unlike `FIN` or `RST`. */
const isUnlabelled = (packet: RecordedPacket | undefined): boolean =>
  /^\d+ byte/.test(packet?.text ?? '');

function labelOf(texts: readonly string[]): string {
  const text = texts.join('; ');
  return terminalLine(
    text.length > MAX_LABEL_LENGTH ? `${text.slice(0, MAX_LABEL_LENGTH)}…` : text,
  );
}

/** By packet number: the statement or result that it carries, which a report shows instead of its byte count. */
function labelsOf(
  record: BehaviourRecord,
  steps: readonly ProgramStep[],
  statements: readonly RecordedStatement[],
): ReadonlyMap<number, string> {
  const byStep = Map.groupBy(statements, ({ step }) => step);
  const labels = new Map<number, string>();
  for (const [index, { received = -1, sent }] of record.steps.entries()) {
    const textsOf = (...types: readonly WireEvent['type'][]): readonly string[] =>
      (steps[index]?.output ?? []).flatMap((each) =>
        each.type === 'wire' && types.includes(each.event.type) ? each.event.text : [],
      );
    const replies = textsOf('result', 'push');
    const protocol = textsOf('protocol');
    // A protocol event has no direction, but a request always precedes its reply.
    const hasRequest = isUnlabelled(record.packets[received]);
    const request =
      byStep.get(index)?.map(({ summary }) => summary) ?? protocol.slice(0, Number(hasRequest));
    const others = byStep.has(index) ? protocol : protocol.slice(request.length);
    const reply = replies.length > 0 ? replies : others.slice(-1);
    const last = sent.findLast((packet) => isUnlabelled(record.packets[packet]));
    const requestPackets =
      hasRequest && request.length > 0 ? [received, ...(steps[index]?.joined ?? [])] : [];
    for (const [position, packet] of requestPackets.entries())
      labels.set(
        packet,
        labelOf(
          requestPackets.length === request.length
            ? request.slice(position, position + 1)
            : request,
        ),
      );
    if (last !== undefined && reply.length > 0) labels.set(last, labelOf(reply));
  }
  return labels;
}

/**
 * Maps each statement to the step that sent it. Unknown if the server read packets of several steps that do not match
 * the statements one to one.
 */
function sendersOf(
  packets: readonly RecordedPacket[],
  steps: readonly ProgramStep[],
  statements: readonly TrafficStatement[],
): ReadonlyMap<TrafficStatement, number | undefined> {
  const senders = new Map<TrafficStatement, number | undefined>();
  for (const [step, group] of Map.groupBy(statements, (each) => steps[each.step])) {
    const sendingSteps = (step ? packetsReadBy(step) : []).map((packet) => packets[packet]?.sentBy);
    const soleSender = new Set(sendingSteps).size === 1 ? sendingSteps[0] : undefined;
    for (const [position, statement] of group.entries())
      senders.set(
        statement,
        sendingSteps.length === group.length ? sendingSteps[position] : soleSender,
      );
  }
  return senders;
}

/** Returns the record with the traffic that the database servers among `machines` reported in `steps`. */
export function withStatements(
  record: BehaviourRecord,
  machines: readonly MachineConfig[],
  steps: readonly ProgramStep[],
): BehaviourRecord {
  const kinds = new Map(
    machines.flatMap(({ name, database }) => (database ? [[name, database.kind]] : [])),
  );
  if (kinds.size === 0) return record;
  const { participants, packets } = record;
  const indexOf = (name: string): number => participants.findIndex((each) => each.name === name);
  const traffic = trafficOf(steps);
  const senders = sendersOf(packets, steps, traffic.statements);
  const statements = traffic.statements.map((statement): RecordedStatement => {
    const { server = '', peer = '' } = traffic.connections[statement.connection] ?? {};
    const kind = kinds.get(server) ?? 'postgres';
    const summary = summarize(kind, statement.text, statement.parameters);
    const client = indexOf(steps[statement.step]?.requester ?? peer);
    return {
      ...statement,
      summary,
      isSetup: isSetup(kind, summary),
      sentBy: senders.get(statement),
      client: participants[client]?.kind === 'client' ? client : undefined,
    };
  });
  const labels = labelsOf(record, steps, statements);
  const waits = new Map(
    statements.flatMap((each) => each.waits).map(({ step, holders }) => [step, holders]),
  );
  return {
    ...record,
    statements,
    connections: traffic.connections.map(({ server, peer, number }) => ({
      server: indexOf(server),
      peer: indexOf(peer),
      number,
      kind: kinds.get(server),
    })),
    steps: record.steps.map((step, index) => ({
      ...step,
      connection: traffic.connectionAt[index],
      waitsFor: waits.get(index),
    })),
    packets: packets.map((packet, index) => {
      const text = labels.get(index);
      return text === undefined ? packet : { ...packet, text, message: text };
    }),
  };
}
