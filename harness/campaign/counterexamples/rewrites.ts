/**
 * # Rewriting a schedule
 *
 * A schedule can need every event and still take a detour: an extra election only moves the leadership to another host,
 * or two timeouts cancel out. A rewrite removes a *spontaneous* event, which receives no packet, and changes the later
 * events to make up for it. Rewrites are replayed with substitute packets, so the detour's other events become
 * impossible or unnecessary.
 */
import type { ScheduledEvent } from '../behaviour/schedule.ts';

export interface ReplayedEvent {
  readonly event: ScheduledEvent;
  /** The payload of the packet that it received, if any. */
  readonly received: unknown;
}

export type Rewrite = readonly ReplayedEvent[];

/** How many of the following spontaneous events are tried as the second of a pair. */
const MAX_PAIR_DISTANCE = 8;
/** The indices of the options that are tried in place of a chosen one. */
const OPTIONS = [0, 1, 2];

function isSpontaneous(replayed: ReplayedEvent | undefined): boolean {
  if (replayed === undefined) return false;
  const { event } = replayed;
  return 'step' in event ? event.receives === undefined : 'restart' in event || 'from' in event;
}

/** Removes the spontaneous event at `index`, and swaps two hosts in all later events. Yields one for each pair. */
export function* withHostsSwapped(
  events: Rewrite,
  index: number,
  hosts: readonly string[],
): Iterable<Rewrite> {
  if (!isSpontaneous(events[index])) return;
  for (const [position, one] of hosts.entries()) {
    for (const other of hosts.slice(position + 1)) {
      const swap = (name: string): string => (name === one ? other : name === other ? one : name);
      const later = events
        .slice(index + 1)
        .map(({ event, received }) => ({ event: withHostsRenamed(event, swap), received }));
      yield [...events.slice(0, index), ...later];
    }
  }
}

/** Leaves messages and choices as they are, since a value in them may only look like a name. */
function withHostsRenamed(event: ScheduledEvent, rename: (name: string) => string): ScheduledEvent {
  if ('restart' in event) return { ...event, restart: rename(event.restart) };
  if ('disk' in event) return { disk: rename(event.disk) };
  if ('to' in event) return { ...event, to: rename(event.to) };
  if (!('step' in event)) return event;
  const { step, receives } = event;
  return {
    ...event,
    step: rename(step),
    ...(receives && { receives: { ...receives, src: rename(receives.src) } }),
  };
}

/** Removes the event at `index`, and changes the choice in the previous or next event of the same action. */
export function* withChoiceChanged(events: Rewrite, index: number): Iterable<Rewrite> {
  const removed = events[index]?.event;
  if (removed === undefined || !('choice' in removed)) return;
  const sameAction = [...events.entries()].filter(
    ([, { event }]) => 'choice' in event && event.action === removed.action,
  );
  const rank = sameAction.findIndex(([position]) => position === index);
  for (const [position, { event, received }] of sameAction.filter(
    (_, i) => Math.abs(i - rank) === 1,
  )) {
    if (!('choice' in event)) continue;
    for (const choice of alternativesTo(event.choice)) {
      yield events.with(position, { event: { ...event, choice }, received }).toSpliced(index, 1);
    }
  }
}

/** The choice of a handler lists an index for each call of `choose`. Each alternative differs in one of them. */
function alternativesTo(choice: unknown): readonly unknown[] {
  if (!Array.isArray(choice) || !choice.every(Number.isInteger)) return [];
  return choice.flatMap((chosen, call) =>
    OPTIONS.filter((option) => option !== chosen).map((option) => choice.with(call, option)),
  );
}

/** Removes the event at `index` together with a later one, if both are spontaneous. */
export function* withoutSpontaneousPair(events: Rewrite, index: number): Iterable<Rewrite> {
  if (!isSpontaneous(events[index])) return;
  const later = [...events.keys()].filter((i) => i > index && isSpontaneous(events[i]));
  for (const second of later.slice(0, MAX_PAIR_DISTANCE)) {
    yield events.filter((_, i) => i !== index && i !== second);
  }
}
