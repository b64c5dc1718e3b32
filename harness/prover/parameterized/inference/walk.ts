/**
 * # Coverage-guided random behaviours
 *
 * Most of them go on from a state that has shown something new. Plain ones seldom get as far as a second ballot with
 * another value.
 */
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import { Random } from '../../../simulator/random.ts';
import { realSteps, type Situation, unlessHanging } from '../../proof/concrete.ts';
import { initialStates, pickOne, randomPacket } from '../../proof/samples.ts';
import {
  type AnyPacket,
  type ConcreteState,
  type Embedded,
  FORGE,
  type Subject,
  type Transition,
} from '../../systems/subject.ts';

export interface Change {
  readonly before: ConcreteState;
  readonly host: number;
  /** The packets that were not in flight before. */
  readonly fresh: readonly AnyPacket[];
}

/** Returns the probability with which behaviours should go on from the state. An initial state has no change. */
type Observer = (state: ConcreteState, change?: Change) => number;

interface Position {
  readonly state: ConcreteState;
  /** The packets that are likely to arrive next. */
  readonly unread: readonly AnyPacket[];
  /** The number of steps from the initial state. */
  readonly depth: number;
}

interface Step {
  readonly position: Position;
  readonly change: Change;
}

const ATTEMPTS_PER_HOST = 40;
const MAX_PACKETS_PER_HOST = 14;
/** A behaviour draws one of these rates for each action, and one for the loss of packets. */
const ACTION_RATES = [0.05, 0.3, 1];
const LOSS_RATES = [0, 0.2, 0.4];
const RESTART_FACTOR = 0.1;
const DELIVERY_RATE = 0.4;
const UNREAD_RATE = 0.9;
const FRESH_START_RATE = 0.2;
/** A behaviour goes on from the earliest of this many states. */
const TOURNAMENT = 3;
/** What a behaviour counts as besides its steps, since it may take none. */
const IDLE_STEPS = 3;
/** Watching for a hang is slow, so it covers several behaviours. */
const MAX_STARTS = 30;
const USUAL_STEPS = 15;
const MAX_SEED = 2 ** 30;

export class Walk {
  readonly #subject: Subject;
  readonly #observe: Observer;
  readonly #random: Random;
  readonly #initial: readonly ConcreteState[];
  readonly #corpus: Position[] = [];
  /** The transitions that need no packet of a host. */
  readonly #spontaneous: readonly Transition[];
  /** By the name of the host, and then the type of the message. */
  readonly #handlers: ReadonlyMap<string, ReadonlyMap<string | undefined, Transition>>;
  /** The interpreter finds and names the loop. */
  #hangs = false;

  constructor(subject: Subject, observe: Observer) {
    const { hosts, transitions } = subject;
    const isHandler = ({ type, isExternal }: Transition) => type !== undefined && !isExternal;
    const handlersOf = (host: number) =>
      transitions.filter((each) => each.host === host && isHandler(each));
    this.#subject = subject;
    this.#observe = observe;
    this.#random = new Random(hosts.length);
    this.#initial = initialStates(subject);
    this.#spontaneous = transitions.filter((each) => !isHandler(each) && each.action !== FORGE);
    this.#handlers = new Map(
      hosts.map((name, host) => [name, new Map(handlersOf(host).map((each) => [each.type, each]))]),
    );
  }

  extend(count: number): void {
    const random = this.#random;
    for (let left = count; left > 0 && !this.#hangs;) {
      const starts = Array.from(
        { length: Math.min(MAX_STARTS, Math.ceil(left / USUAL_STEPS)) },
        () => this.#start(),
      );
      const seed = random.below(MAX_SEED);
      const steps = unlessHanging(() => {
        const own = new Random(seed);
        return starts.flatMap((start) => this.#behave(start, own));
      });
      this.#hangs = steps === undefined;
      for (const { position, change } of steps ?? []) {
        const novelty = this.#observe(position.state, change);
        if (novelty > 0 && random.happens(novelty)) this.#corpus.push(position);
      }
      left -= IDLE_STEPS * starts.length + (steps?.length ?? 0);
    }
  }

  #start(): Position {
    const random = this.#random;
    if (this.#corpus.length > 0 && !random.happens(FRESH_START_RATE))
      return Array.from({ length: TOURNAMENT }, () => random.pick(this.#corpus)).reduce((a, b) =>
        b.depth < a.depth ? b : a,
      );
    const state = random.pick(this.#initial);
    this.#observe(state);
    return { state, unread: [], depth: 0 };
  }

  #behave(start: Position, random: Random): readonly Step[] {
    const subject = this.#subject;
    const { length } = subject.hosts;
    const rates = new Map(
      this.#spontaneous.map(({ action }) => [
        action,
        random.pick(ACTION_RATES) * (action === RESTART ? RESTART_FACTOR : 1),
      ]),
    );
    const loss = random.pick(LOSS_RATES);
    const arrives = (packet: AnyPacket) => this.#handlerOf(packet) && !random.happens(loss);
    const steps: Step[] = [];
    let position = start;
    let embedded: Embedded | undefined;
    for (let attempt = 0; attempt < ATTEMPTS_PER_HOST * length; attempt++) {
      const situation = this.#choose(position, rates, random);
      if (situation === undefined) continue;
      const { state, packet } = situation;
      embedded ??= subject.concrete.embed(state);
      const [step] = realSteps(subject, situation, pickOne(random), embedded);
      if (step === undefined) continue;
      const { after, host, sends, hasThrown } = step;
      if (hasThrown || state.packets.length > MAX_PACKETS_PER_HOST * length) break;
      const fresh = sends.filter((each) => after.packets.includes(each));
      const remains = (each: AnyPacket) => each !== packet && after.packets.includes(each);
      const unread = [...position.unread.filter(remains), ...fresh.filter(arrives)];
      const isSame = after.hosts[host] === state.hosts[host] && after.ghost === state.ghost;
      if (isSame && fresh.length === 0 && after.packets.length === state.packets.length) {
        position = { ...position, unread };
        continue;
      }
      position = { state: after, unread, depth: position.depth + 1 };
      embedded = undefined;
      steps.push({ position, change: { before: state, host, fresh } });
    }
    return steps;
  }

  #handlerOf({ dst, msg }: AnyPacket): Transition | undefined {
    return this.#handlers.get(dst)?.get(msg.type);
  }

  #choose(
    { state, unread }: Position,
    rates: ReadonlyMap<string, number>,
    random: Random,
  ): Situation | undefined {
    const inbox = random.happens(UNREAD_RATE) ? unread : state.packets;
    if (inbox.length > 0 && random.happens(DELIVERY_RATE)) {
      const packet = this.#nextOn(random.pick(inbox), state, random);
      const transition = this.#handlerOf(packet);
      return transition && { state, transition, packet, now: 0 };
    }
    const [transition] = pickOne(random)(this.#spontaneous);
    if (transition === undefined || !random.happens(rates.get(transition.action) ?? 1))
      return undefined;
    if (!transition.isExternal) return { state, transition, packet: undefined, now: 0 };
    const packet = randomPacket(this.#subject, state, transition, random);
    return packet && { state, transition, packet, now: 0 };
  }

  /** On an in-order channel, a packet that overtakes others makes them disappear. So the oldest usually comes first. */
  #nextOn(packet: AnyPacket, { packets }: ConcreteState, random: Random): AnyPacket {
    if (!this.#subject.channels?.isInOrder || !random.happens(UNREAD_RATE)) return packet;
    const isNext = (each: AnyPacket) =>
      each.src === packet.src && each.dst === packet.dst && this.#handlerOf(each);
    return packets.find(isNext) ?? packet;
  }
}
