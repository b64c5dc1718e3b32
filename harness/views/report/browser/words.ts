/** # Steps in words */
import type { PageBehaviour, PagePacket, PageStep } from '../pageData.ts';

/** The name of a participant, or of a receiver that did nothing itself. */
export const nameOf = ({ participants }: PageBehaviour, who: number | string): string =>
  typeof who === 'string' ? who : (participants[who]?.name ?? '');

/** What a step sent; the packets with the same message together. */
export function sentBy(
  { packets }: PageBehaviour,
  { sent }: PageStep,
): readonly (readonly [PagePacket, ...PagePacket[]])[] {
  const groups: [PagePacket, ...PagePacket[]][] = [];
  for (const place of sent) {
    const packet = packets[place];
    if (packet === undefined) continue;
    const latest = groups.at(-1);
    if (latest?.[0].text === packet.text) latest.push(packet);
    else groups.push([packet]);
  }
  return groups;
}

/** What a step received and sent. */
export function packetsOf(behaviour: PageBehaviour, step: PageStep): string {
  const received = step.received === undefined ? undefined : behaviour.packets[step.received];
  const sent = sentBy(behaviour, step).map((group) => {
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

/** How a step is called in sentences: `step 6, a thanks`. */
export function titleOf(behaviour: PageBehaviour, at: number): string {
  const step = behaviour.steps[at];
  if (step === undefined) return `step ${at}`;
  const name = step.number ?? step.label;
  const number = name === undefined ? '' : `step ${name}, `;
  return `${number}${nameOf(behaviour, step.participant)} ${step.action ?? 'sends'}`;
}
