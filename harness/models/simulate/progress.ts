/**
 * # Progress of a described system
 *
 * Once the network has healed, the hosts that stay down die, at once or a little later. These stages follow, each with
 * its own deadline:
 *
 * | stage | clients | requires |
 * | --- | --- | --- |
 * | *retry*, in half of the behaviours | one repeats an unanswered request | its answer, which no other request unblocks |
 * | *idle* | none | the goals that need no request; see `idleGoals.ts` |
 * | *requests* | a new one | an answer, and the other goals |
 * | *watch* | none, and before that the new one in some behaviours | `eventuallyAlways` and `leadsTo` |
 *
 * The requests come first in half of the behaviours, so that the idle goals also follow a last write.
 */

import { toJson } from '../../../impl/framework/json.ts';
import {
  type AnySnapshot,
  checkOne,
  withLive,
} from '../../../refinement/framework/viewRefinement.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import { GoalTracker, throwIfThrown } from '../../simulator/goals/goalTracker.ts';
import type { BoundedLiveness, HealedConditions, LivenessCheck } from '../../simulator/liveness.ts';
import { type CheckSequence, inSequence } from '../../simulator/livenessChain.ts';
import { Random } from '../../simulator/random.ts';
import type { ClientsProgress } from '../compile/clients.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';
import { formatObligation, type Obligation, type Obligations } from './obligations.ts';
import { ProgressReport, packetsIn, type ReportedHosts } from './progressReport.ts';
import { RetryingClient } from './retryingClient.ts';

const DEFAULT_DEADLINE_MS = 10_000;

export const deadlineOf = ({ within = DEFAULT_DEADLINE_MS }: CompiledSystem): number => within;

/** Hosts that die after the network has healed do so within one of these shares of the deadline. */
const DEATH_TIMES = [0.01, 0.05, 0.2] as const;

/** A client falls idle after this share of the deadline, since a goal may need both some requests and a pause. */
const BUSY_SHARE = 0.75;

/** New obligations of `leadsTo` are collected for this share of the deadline. */
const COLLECTING_SHARE = 0.2;

const MANY_REQUESTS = 10;

/** The clause that is violated if a client receives no reply. */
export const ANSWERED = 'clients get answers once the network works';

export type Goals = Readonly<Record<string, (now: AnySnapshot, then: AnySnapshot) => boolean>>;

/** The conditions that must become true. The functions of a checked description fill in `live`. */
export const goalsOf = ({ eventually, eventuallyAlways }: CompiledSystem): Goals =>
  ({ ...eventually, ...eventuallyAlways }) as Goals;

/** The coverage goal of a description whose tolerance lets a host die. */
export const STAYS_DOWN = 'a host stays down';

/** The part of the check that lasts for the whole behaviour. */
export interface WatchedProgress {
  readonly obligations?: Obligations | undefined;
  hasDeaths: boolean;
}

/** What the liveness check observes of a running behaviour. */
export interface ObservedBehaviour extends ReportedHosts {
  readonly hosts: readonly string[];
  takeSnapshot(): AnySnapshot;
  /** Each client's latest request, or only those that the description has not answered. */
  requests(kind: 'latest' | 'open'): readonly (readonly [client: string, request: AnyMessage])[];
  readonly watched: WatchedProgress;
  /** The names of the goals that need no request. */
  idleGoals(): ReadonlySet<string>;
}

/** A part of a check that one stage has. */
interface Requirement extends Pick<LivenessCheck<AnyMessage>, 'elapse' | 'client'> {
  /** The deadline, as a multiple of the description's. */
  readonly deadlines: number;
  onStep?(): void;
  /** The violated clauses so far, each with what is missing. */
  missing(): readonly (readonly [clause: string, missing: string])[];
  /** Says what the clients did. */
  readonly note?: string | undefined;
}

/** The liveness checks of one behaviour. */
export class Progress implements Pick<BoundedLiveness<AnyMessage>, 'begin' | 'beforeDeaths'> {
  readonly #system: CompiledSystem;
  readonly #behaviour: ObservedBehaviour;
  readonly #progress: ClientsProgress;
  readonly #newcomer: RetryingClient | undefined;

  /** `newcomer` names the client that joins when the network heals. */
  constructor(
    system: CompiledSystem,
    behaviour: ObservedBehaviour,
    newcomer: string | undefined,
    progress: ClientsProgress,
  ) {
    this.#system = system;
    this.#behaviour = behaviour;
    this.#progress = progress;
    this.#newcomer = this.#clientOf(newcomer);
  }

  readonly beforeDeaths = (seed: number): LivenessCheck<AnyMessage> | undefined => {
    const random = new Random(~seed);
    if (random.happens(0.5)) return undefined;
    const bound = 1 + random.below(Math.ceil(random.pick(DEATH_TIMES) * deadlineOf(this.#system)));
    let isOver = false;
    return {
      property: 'time passes',
      bound,
      ...(this.#newcomer && { client: this.#newcomer }),
      observe() {},
      elapse(ms) {
        isOver = ms >= bound;
      },
      waitsFor: () => (isOver ? [] : ['time']),
    };
  };

  readonly begin = inSequence((healed) => this.#stages(healed));

  *#stages(start: HealedConditions): CheckSequence<AnyMessage> {
    const { hosts, watched } = this.#behaviour;
    watched.hasDeaths = start.live.length < hosts.length;
    watched.obligations?.setDead(hosts.filter((_, host) => !start.live.includes(host)));
    const goals = Object.entries(goalsOf(this.#system));
    const idle = this.#newcomer && goals.length > 0 ? this.#behaviour.idleGoals() : undefined;
    const isIdle = ([name]: (typeof goals)[number]): boolean => idle?.has(name) ?? true;
    const eventuallyAlways = this.#system.eventuallyAlways as Goals;
    const random = new Random(start.seed ?? 0);
    const needsRequestFirst = goals.some((goal) => !isIdle(goal) && goal[0] in eventuallyAlways);
    const requests = [
      () => this.#requests(Object.fromEntries(goals.filter((goal) => !isIdle(goal))), start),
      () => (random.happens(0.5) ? this.#underLoad(start) : undefined),
    ];
    const withoutRequests = [
      () => this.#idle(Object.fromEntries(goals.filter(isIdle)), start),
      () => this.#watch(eventuallyAlways, start),
    ];
    const stages =
      needsRequestFirst || start.isWithoutRetry || random.happens(0.5)
        ? [...requests, ...withoutRequests]
        : [...withoutRequests, ...requests];
    let healed = start;
    for (const stage of [() => this.#retry(start), ...stages]) {
      const requirement = stage();
      if (requirement !== undefined) healed = yield this.#checkOf(requirement, healed);
    }
    return healed;
  }

  #clientOf(name: string | undefined, state?: ClientsProgress[string]): RetryingClient | undefined {
    const { clients } = this.#system;
    if (clients === undefined || name === undefined) return undefined;
    const { hosts } = this.#behaviour;
    return new RetryingClient(name, clients, hosts, new Random(0), state ?? this.#progress[name]);
  }

  #deadlineFor({ deadlineFactor = 1 }: HealedConditions): number {
    return deadlineFactor * deadlineOf(this.#system);
  }

  #snapshotOf({ live }: HealedConditions): AnySnapshot {
    const { hosts, takeSnapshot } = this.#behaviour;
    const snapshot = takeSnapshot();
    return live.length === hosts.length
      ? snapshot
      : withLive(snapshot, (name) => live.includes(hosts.indexOf(name)));
  }

  #retry({ seed = 0, isWithoutRetry }: HealedConditions): Requirement | undefined {
    const { hosts, heldBy, requests } = this.#behaviour;
    if (isWithoutRetry) return undefined;
    // A host that omits packets may never send a reply that the description has sent, or never repeat a lost one.
    const hasOmitted = hosts.some((_, host) => packetsIn(heldBy(host))[0]);
    const candidates = requests(hasOmitted ? 'latest' : 'open');
    const open = requests('open');
    // Among many, a request that a host has lost is probably the oldest.
    const oldest = open.length > MANY_REQUESTS ? open[0] : undefined;
    const [name, request] = oldest ?? candidates[Math.abs(seed) % (2 * candidates.length)] ?? [];
    if (request === undefined) return undefined;
    const client = this.#clientOf(name, { id: 0, request: toJson(request), isOpen: true });
    return client && { deadlines: 1, client, missing: answerTo(client) };
  }

  #goals(goals: Goals, healed: HealedConditions): Pick<Requirement, 'onStep' | 'missing'> {
    const then = this.#snapshotOf(healed);
    const tracker = new GoalTracker<[now: AnySnapshot, then: AnySnapshot]>(goals);
    tracker.evaluate(then, then);
    return {
      onStep: () => tracker.unmet.length > 0 && tracker.evaluate(this.#snapshotOf(healed), then),
      missing: () => tracker.unmet.map((name) => [name, name]),
    };
  }

  #idle(goals: Goals, healed: HealedConditions): Requirement | undefined {
    if (Object.keys(goals).length === 0) return undefined;
    const note =
      this.#newcomer && 'were idle, because the goal holds in a new system that has had no request';
    return { ...this.#goals(goals, healed), deadlines: 1, note };
  }

  #requests(goals: Goals, healed: HealedConditions): Requirement | undefined {
    const client = this.#newcomer;
    if (client === undefined) return undefined;
    const { onStep, missing } = this.#goals(goals, healed);
    const answer = answerTo(client);
    const deadline = this.#deadlineFor(healed);
    return {
      client,
      deadlines: 1,
      ...(onStep && { onStep }),
      elapse(ms) {
        client.isIdle = ms >= BUSY_SHARE * deadline;
      },
      missing: () => [...missing(), ...answer()],
    };
  }

  /** Requires the obligations that are open now, or that open soon. */
  #leadsTo(healed: HealedConditions): Pick<Requirement, 'elapse' | 'missing'> | undefined {
    const { obligations } = this.#behaviour.watched;
    if (obligations === undefined) return undefined;
    const deadline = this.#deadlineFor(healed);
    const collectingMs = COLLECTING_SHARE * deadlineOf(this.#system);
    /** When each is due. One that is overdue stays missing. */
    const dueAt = new Map(obligations.open.map((each) => [each, deadline]));
    const overdue = new Set<Obligation>();
    let isCollecting = true;
    return {
      elapse(ms) {
        if (isCollecting)
          for (const each of obligations.open) dueAt.getOrInsert(each, collectingMs + deadline);
        isCollecting &&= ms < collectingMs;
        for (const [each, time] of dueAt) {
          if (!obligations.isOpen(each)) dueAt.delete(each);
          else if (ms >= time) overdue.add(each);
        }
      },
      missing: () => [
        ...[...new Set([...overdue, ...dueAt.keys()])].map(
          (each) => [each.property, formatObligation(each)] as const,
        ),
        ...(isCollecting ? [['time passes', 'time'] as const] : []),
      ],
    };
  }

  #underLoad(healed: HealedConditions): Requirement | undefined {
    const client = this.#newcomer;
    const leadsTo = client && this.#leadsTo(healed);
    if (client === undefined || leadsTo === undefined) return undefined;
    client.isIdle = false;
    return { ...leadsTo, client, deadlines: 1 + COLLECTING_SHARE, note: 'kept sending requests' };
  }

  /** A goal that holds for a whole deadline, before two have passed, has become true in time and has stayed so. */
  #watch(goals: Goals, healed: HealedConditions): Requirement | undefined {
    const leadsTo = this.#leadsTo(healed);
    const names = Object.keys(goals);
    if (leadsTo === undefined && names.length === 0) return undefined;
    const then = this.#snapshotOf(healed);
    const deadline = deadlineOf(this.#system);
    /** Since when each goal has held, if it does. */
    const trueSince = new Map<string, number>();
    let elapsedMs = 0;
    const onStep = (): void => {
      const now = names.length > 0 ? this.#snapshotOf(healed) : then;
      for (const [name, goal] of Object.entries(goals)) {
        if (throwIfThrown(checkOne(name, goal, now, then))) trueSince.delete(name);
        else trueSince.getOrInsert(name, elapsedMs);
      }
    };
    onStep();
    const isStable = (name: string): boolean =>
      elapsedMs - (trueSince.get(name) ?? elapsedMs) >= deadline;
    return {
      deadlines: names.length > 0 ? 2 : 1 + COLLECTING_SHARE,
      note: this.#newcomer && 'were idle',
      onStep,
      elapse(ms) {
        elapsedMs = ms;
        leadsTo?.elapse?.(ms);
      },
      missing: () => [
        ...names
          .filter((name) => !isStable(name))
          .map((name) => [name, `${name}, and stays so for ${deadline} ms`] as const),
        ...(leadsTo?.missing() ?? []),
      ],
    };
  }

  #checkOf(
    { deadlines, client, elapse, onStep, missing, note }: Requirement,
    healed: HealedConditions,
  ): LivenessCheck<AnyMessage> {
    const report = new ProgressReport(this.#behaviour, healed);
    return {
      property: ANSWERED,
      propertyFor: () => missing()[0]?.[0] ?? ANSWERED,
      bound: deadlines * this.#deadlineFor(healed),
      ...(client && { client }),
      ...(elapse && { elapse }),
      observe(host, action) {
        report.onStep(host, action);
        onStep?.();
      },
      // Only the first is the violated clause. The message lists the others separately.
      waitsFor: () =>
        missing()
          .slice(0, 1)
          .map(([, text]) => text),
      details: () => [
        ...missing()
          .slice(1)
          .map(([, text]) => `    also ✗    ${text}`),
        ...(note === undefined ? [] : [`    clients   ${note}`]),
        ...report.lines(),
      ],
    };
  }
}

/** Requires a further answer to the client. */
function answerTo(client: RetryingClient): Requirement['missing'] {
  const before = client.replyCount;
  return () => (client.replyCount > before ? [] : [[ANSWERED, `${client.name} gets an answer`]]);
}
