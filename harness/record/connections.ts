/** # Connections to database servers, by name and as lanes */
import type { BehaviourRecord, RecordedStep } from './record.ts';

/** Such as `db ← api1 #2`. */
export function connectionName(
  { connections = [], participants }: BehaviourRecord,
  index: number,
): string {
  const { server = -1, peer = -1, number } = connections[index] ?? {};
  return `${participants[server]?.name} ← ${participants[peer]?.name} #${number}`;
}

export const formatWait = (holders: readonly string[]): string =>
  `waits for a lock${holders.length > 0 ? ` held by ${holders.join(' and ')}` : ''}`;

/** Returns a program step's output, preceded by its lock wait, if any. */
export function outputOf(
  record: BehaviourRecord,
  { output, waitsFor }: RecordedStep,
): RecordedStep['output'] {
  if (waitsFor === undefined) return output;
  return [formatWait(waitsFor.map((holder) => connectionName(record, holder))), ...(output ?? [])];
}

/** Makes each connection a participant, and moves the server's steps for that connection into its lane. */
export function withConnectionLanes(record: BehaviourRecord): BehaviourRecord {
  const { connections, participants, steps, packets, faults } = record;
  if (connections === undefined) return record;
  const laneOf = (step: number | undefined): number | undefined => {
    const connection = steps[step ?? -1]?.connection;
    return connection === undefined ? undefined : participants.length + connection;
  };
  const lanesOf = (participant: number | undefined): readonly number[] =>
    connections.flatMap(({ server }, index) =>
      server === participant ? participants.length + index : [],
    );
  return {
    ...record,
    participants: [
      ...participants,
      ...connections.map((_, index) => ({
        name: connectionName(record, index),
        kind: 'connection' as const,
      })),
    ],
    steps: steps.map((step, index) => ({
      ...step,
      participant: laneOf(index) ?? step.participant,
    })),
    packets: packets.map((packet) => ({
      ...packet,
      from: laneOf(packet.sentBy) ?? packet.from,
      to: laneOf(packet.receivedBy[0]) ?? packet.to,
    })),
    faults: faults.flatMap((fault) => [
      fault,
      // A server's crash or pause applies to all of its connections.
      ...(fault.kind === 'host crashed' || fault.kind === 'host paused'
        ? lanesOf(fault.participants[0]).map((lane) => ({ ...fault, participants: [lane] }))
        : []),
    ]),
  };
}
