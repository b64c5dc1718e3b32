/**
 * # Requests that the specification chooses
 *
 * Draws a sequence of events for a service from its pure application alone. For each request several candidates are
 * drawn in the present state and tried on the application. The one that takes the rarest branches is chosen.
 */
import { ofBytes } from '../../../refinement/framework/byteStrings.ts';
import type { Application, AppState } from '../../../spec/apps/application.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { Random } from '../../simulation/random.ts';
import type { ServiceEvent } from './checkService.ts';
import type { Exchange } from './limits.ts';

export interface Guide {
  readonly application: Application;
  /** The number of events before the last restore. */
  readonly length: number;
  /** The requests with which the sequence begins. */
  readonly first?: readonly Bytes[];
  /** Reads whose replies show the whole state. Each restored service is asked these first. */
  readonly overview?: readonly Bytes[];
  /** A candidate for the next request. */
  draw(state: AppState): Bytes;
  /** The names of the branches that a request took. `isCopy` says whether the service has been restored. */
  branchesOf(exchange: Exchange, isCopy: boolean): readonly string[];
}

const CANDIDATES = 2;
/** The probabilities of a restore, of an event of a snapshot, and that a candidate is damaged. */
const [RESTORE, SNAPSHOT, DAMAGED] = [0.03, 0.04, 0.04];

export const RESTORE_METHODS = ['deserializeInSteps', 'deserialize', 'restore'] as const;

/** The events, their requests with what the application does, and how often they take each branch. */
export function guidedEvents(guide: Guide, random: Random) {
  const { application, length, first = [], overview = [] } = guide;
  const events: ServiceEvent[] = [];
  const exchanges: Exchange[] = [];
  const taken = new Map<string, number>();
  let [state, isCopy] = [application.initial, false];

  const countOf = (branch: string): number => taken.get(branch) ?? 0;
  const askRarest = (candidates: readonly Bytes[]): void => {
    const { exchange, branches } = candidates
      .map((request) => {
        const exchange = { before: state, request, after: application.handle(state, request) };
        const branches = guide.branchesOf(exchange, isCopy);
        const rarity = branches.reduce((sum, each) => sum + 4 ** -countOf(each), 0);
        return { exchange, branches, rarity };
      })
      .reduce((best, each) => (each.rarity > best.rarity ? each : best));
    events.push({ type: 'ask', request: ofBytes(exchange.request) });
    exchanges.push(exchange);
    for (const branch of branches) taken.set(branch, countOf(branch) + 1);
    ({ state } = exchange.after);
  };
  const candidate = (): Bytes =>
    random.happens(DAMAGED) ? nearMiss(guide.draw(state), random) : guide.draw(state);
  const restore = (): void => {
    events.push({ type: 'restore', method: random.pick(RESTORE_METHODS) });
    isCopy = true;
    for (const request of overview) askRarest([request]);
  };

  for (const request of first) askRarest([request]);
  while (events.length < length) {
    if (random.happens(RESTORE)) restore();
    else if (random.happens(SNAPSHOT)) {
      const of = random.below(2);
      events.push(random.happens(0.3) ? { type: 'snapshot' } : { type: 'readPiece', of });
    } else askRarest(Array.from({ length: CANDIDATES }, candidate));
  }
  restore();
  return { events, exchanges, taken };
}

/** Almost the same bytes: one more, one fewer, or one with another bit, often at the end. */
export function nearMiss(bytes: Bytes, random: Random): Bytes {
  if (bytes === '' || random.happens(0.2)) return bytes + random.pick(['\0', '0', ' ', '\xff']);
  if (random.happens(0.2)) return bytes.slice(0, -1);
  const at = random.happens(0.4) ? bytes.length - 1 : random.below(bytes.length);
  const other = String.fromCharCode(bytes.charCodeAt(at) ^ random.pick([0x01, 0x20, 0x80]));
  return bytes.slice(0, at) + other + bytes.slice(at + 1);
}
