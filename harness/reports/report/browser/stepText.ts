/** # Text descriptions of steps */
import type { PageBehaviour, PagePacket, PageStep } from '../pageData.ts';

/** Formats a count with its noun, such as `1 step` or `2 steps`. */
export const countOf = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Returns the name of a participant. A receiver that took no step has no index, and is passed by name. */
export const nameOf = ({ participants }: PageBehaviour, participant: number | string): string =>
  typeof participant === 'string' ? participant : (participants[participant]?.name ?? '');

/** Returns the packets that a step sent, grouping consecutive ones with the same message. */
export function groupSentPackets(
  { packets }: PageBehaviour,
  { sent }: PageStep,
): readonly (readonly [PagePacket, ...PagePacket[]])[] {
  const groups: [PagePacket, ...PagePacket[]][] = [];
  for (const index of sent) {
    const packet = packets[index];
    if (packet === undefined) continue;
    const latest = groups.at(-1);
    if (latest?.[0].text === packet.text) latest.push(packet);
    else groups.push([packet]);
  }
  return groups;
}

/** Describes the packets, effects and output of a step in one line. */
export function summariseStep(behaviour: PageBehaviour, step: PageStep): string {
  const received = step.received === undefined ? undefined : behaviour.packets[step.received];
  const sent = groupSentPackets(behaviour, step).map((group) => {
    const to = group.map((packet) => nameOf(behaviour, packet.to));
    return `sends ${group[0].text} to ${to.join(', ')}`;
  });
  return [
    ...(step.note === undefined ? [] : [step.note]),
    ...(received ? [`receives ${received.text} from ${nameOf(behaviour, received.from)}`] : []),
    ...(step.effects ?? []),
    ...(step.output ?? []),
    ...sent,
  ].join(', ');
}

/** Returns the number, host and action of a step, such as `step 6, A vote`. */
export function titleOf(behaviour: PageBehaviour, index: number): string {
  const step = behaviour.steps[index];
  if (step === undefined) return `step ${index}`;
  const name = step.number ?? step.label;
  const number = name === undefined ? '' : `step ${name}, `;
  return `${number}${nameOf(behaviour, step.participant)} ${step.action ?? 'sends'}`;
}
