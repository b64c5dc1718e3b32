/**
 * # The search for deep violations
 *
 * A deep bug needs several unlikely events in a row, and a random behaviour has the product of their probabilities.
 * This search keeps the shortest behaviour for each situation (`situations.ts`), returns to one that it has rarely
 * seen, and continues it for a few episodes (`episodes.ts`). So each unlikely event needs luck only once. Some
 * continuations begin at a hazard instead (`hazards.ts`).
 *
 * Returning comes from Go-Explore (Ecoffet and others, 2019). Episodes come from Twins (Bano and others, 2021), and
 * from testing with communication closure (Drăgoi and others, 2020).
 */
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import { Random } from '../../simulator/random.ts';
import type { DescribedModel, DescribedState } from '../described/describedModel.ts';
import type { DescribedMove, InternedHost } from '../described/describedMoves.ts';
import type { Behaviour, BehaviourStep } from '../engine/model.ts';
import { Archive, byVisits, byVisitsAndLength } from './archive.ts';
import { Episodes, type Position, startAt } from './episodes.ts';
import { Hazards } from './hazards.ts';
import { drawProjections, fieldsOf } from './projections.ts';
import { Situations, Tags } from './situations.ts';

export interface DeepSearchOptions {
  readonly seed: number;
  /** The limit of steps, handler runs and packet checks together. It bounds both time and memory. */
  readonly maxWork: number;
  /** The limit instead, once the search has more than a few situations. */
  readonly maxWorkIfLarge: number;
  /** Reads a host's clock, if the model has time. */
  readonly clockOf?: ((host: InternedHost) => number) | undefined;
  /** Polled before each continuation, which also serves as a heartbeat. */
  readonly signal?: Pick<AbortSignal, 'aborted'> | undefined;
}

const EPISODES_PER_CONTINUATION = 4;
const EPISODES_PER_PURSUIT = 3;

/** The share of continuations that pursue restarts, if hosts restart; see `episodes.ts`. */
const PURSUES_RESTARTS = 0.36;

/** The probabilities of beginning at a hazard. */
const BEGINS_AT = { stalePacketInPursuit: 0.6, stalePacket: 0.15, laggingHost: 0.2 };

/** A hazard that is often passed may still be the only way to a rare one, so passing counts little. */
const HAZARD_OPTIONS = { passingWeight: 0.1 };

/** The probability that the choice of a situation favours short behaviours. */
const PREFERS_SHORT = 0.6;

/** Fewer situations than this are too coarse a guide, so the search then also returns to rare exact states. */
const FEW_SITUATIONS = 1_000;

const RECENT_BEHAVIOURS = 100;

/** Longer behaviours are not continued. */
const MAX_DEPTH = 300;

/** The work of running a handler and of checking a packet, where a step is 1. */
const MOVE_COST = 1;
const PACKET_CHECK_COST = 0.2;

/** A step compares all pairs of hosts, so with more hosts than this it costs more. */
const FEW_HOSTS = 7;

/** The probability of a new start from an initial state, if there are several. */
const STARTS_AFRESH = 0.05;

/** A small model is exhausted once this many continuations have found no new situation and no new move. */
const MAX_FRUITLESS_CONTINUATIONS = 1_000;

/** Once this many rare situations in a row are not new, few others are left. */
const MAX_REPEATS = 100;

/** The share of continuations after which the packets in flight are checked, which is slow. */
const CHECKS_PACKETS = 0.25;

export class DeepSearch {
  readonly #model: DescribedModel;
  readonly #options: DeepSearchOptions;
  readonly #random: Random;
  readonly #initials: readonly DescribedState[];
  readonly #situations: Situations;
  /** One for each projection. */
  readonly #archives: readonly Archive[];
  /** Keyed by the exact states of the hosts. See {@link FEW_SITUATIONS}. */
  readonly #exactStates = new Archive();
  readonly #hazards: Hazards;
  readonly #stalePackets = new Archive(HAZARD_OPTIONS);
  readonly #staleInContext = new Archive(HAZARD_OPTIONS);
  readonly #laggingHosts = new Archive(HAZARD_OPTIONS);
  readonly #episodes: Episodes;
  readonly #recentEnds: Position[] = [];
  #continuations = 0;
  #situationCount = 0;

  /** The result depends on what the model has cached, so the model must be new. */
  constructor(model: DescribedModel, options: DeepSearchOptions) {
    const random = new Random(options.seed);
    this.#model = model;
    this.#options = options;
    this.#random = random;
    this.#initials = [...model.initial()];
    const start = startAt(random.pick(this.#initials));
    const fields = fieldsOf(start.state.hosts, random);
    const projections = drawProjections(fields, random, {
      clockOf: options.clockOf,
      hasQuorums: model.hasQuorums,
    });
    const tags = new Tags(start.state.hosts);
    this.#situations = new Situations(projections, start.state, tags);
    this.#hazards = new Hazards(fields, tags, model);
    this.#archives = projections.map(() => new Archive());
    this.#episodes = new Episodes(model, random, start, (position) => this.#record(position));
    this.#record(start);
  }

  get steps(): number {
    return this.#episodes.steps;
  }

  get work(): number {
    const { createdMoves, packetChecks } = this.#model;
    const stepCost = Math.max(1, this.#episodes.position.state.hosts.length / FEW_HOSTS) ** 2;
    return stepCost * this.steps + MOVE_COST * createdMoves + PACKET_CHECK_COST * packetChecks;
  }

  get situations(): number {
    return this.#situationCount;
  }

  /** Searches up to the limit of work, or to the first violation, which {@link latestBehaviour} then leads to. */
  run(): Verdict {
    const model = this.#model;
    const episodes = this.#episodes;
    const { maxWork, maxWorkIfLarge, signal } = this.#options;
    const mayPursue = model.spontaneousActions.includes(RESTART);
    const limit = () => (this.#situationCount < FEW_SITUATIONS ? maxWork : maxWorkIfLarge);
    let fruitless = 0;
    while (this.work < limit() && fruitless < MAX_FRUITLESS_CONTINUATIONS) {
      if (signal?.aborted) break;
      const foundBefore = this.#situationCount + model.createdMoves;
      const pursuesRestarts = mayPursue && this.#random.happens(PURSUES_RESTARTS);
      const length = pursuesRestarts ? EPISODES_PER_PURSUIT : EPISODES_PER_CONTINUATION;
      episodes.run(this.#pickStart(pursuesRestarts), length, pursuesRestarts);
      this.#recentEnds[this.#continuations++ % RECENT_BEHAVIOURS] = episodes.position;
      if (episodes.violation !== undefined) return episodes.violation;
      const violation =
        this.#random.happens(CHECKS_PACKETS) && model.checkState(episodes.position.state);
      if (violation) return violation;
      fruitless = this.#situationCount + model.createdMoves > foundBefore ? 0 : fruitless + 1;
    }
    return undefined;
  }

  latestBehaviour(): Behaviour<DescribedState, DescribedMove> {
    return this.#behaviourTo(this.#episodes.position);
  }

  /** The behaviours of the latest continuations. Each passes through a rare situation. */
  recentBehaviours(): readonly Behaviour<DescribedState, DescribedMove>[] {
    return this.#recentEnds.map((position) => this.#behaviourTo(position));
  }

  /** Yields behaviours that end in rare situations, each once. Call it after {@link run}. */
  *rareBehaviours(): Generator<Behaviour<DescribedState, DescribedMove>> {
    const seen = new Set<Position>();
    let repeats = 0;
    while (repeats < MAX_REPEATS) {
      const position = this.#pickRare();
      repeats = seen.has(position) ? repeats + 1 : 0;
      seen.add(position);
      if (repeats === 0) yield this.#behaviourTo(position);
    }
  }

  #pickStart(pursuesRestarts: boolean): Position {
    const random = this.#random;
    if (this.#initials.length > 1 && random.happens(STARTS_AFRESH))
      return startAt(random.pick(this.#initials));
    const atStalePacket = pursuesRestarts ? BEGINS_AT.stalePacketInPursuit : BEGINS_AT.stalePacket;
    const stale = random.pick([this.#stalePackets, this.#staleInContext]);
    if (!stale.isEmpty && random.happens(atStalePacket))
      return stale.visitRare(random, byVisitsAndLength);
    if (!this.#laggingHosts.isEmpty && random.happens(BEGINS_AT.laggingHost))
      return this.#laggingHosts.visitRare(random, byVisitsAndLength);
    return this.#pickRare(pursuesRestarts);
  }

  /** A pursuit begins early, so that the hazards that it finds have few needless steps. */
  #pickRare(mustBeShort = false): Position {
    const random = this.#random;
    const cost = mustBeShort || random.happens(PREFERS_SHORT) ? byVisitsAndLength : byVisits;
    if (this.#situationCount < FEW_SITUATIONS && random.happens(0.5))
      return this.#exactStates.visitRare(random, cost);
    return random.pick(this.#archives).visitRare(random, cost);
  }

  #record(position: Position): void {
    if (position.depth > MAX_DEPTH) return;
    if (this.#situationCount < FEW_SITUATIONS) {
      const hash = position.state.hosts.reduce((sum, { lo }) => (sum + lo) | 0, 0);
      this.#exactStates.record(hash, position, this.#continuations);
    }
    const situations = this.#situations;
    situations.observe(position.state);
    let index = 0;
    for (const archive of this.#archives) {
      const situation = situations.hashes[index++] as number;
      if (archive.record(situation, position, this.#continuations)) this.#situationCount++;
    }
    const { alone, inContext } = this.#hazards.stalePackets(position);
    for (const hazard of alone) this.#stalePackets.record(hazard, position, this.#continuations);
    for (const hazard of inContext)
      this.#staleInContext.record(hazard, position, this.#continuations);
    for (const hazard of this.#hazards.laggingHosts(position))
      this.#laggingHosts.record(hazard, position, this.#continuations);
  }

  #behaviourTo({ initial, trail }: Position): Behaviour<DescribedState, DescribedMove> {
    const moves: DescribedMove[] = [];
    for (let rest = trail; rest !== undefined; rest = rest.previous) moves.push(rest.move);
    const steps: BehaviourStep<DescribedState, DescribedMove>[] = [];
    let state = initial;
    for (const move of moves.reverse()) {
      state = this.#model.take(state, move);
      steps.push({ action: move.action, label: move, state });
    }
    return { initial, steps };
  }
}
