/**
 * # The route of a call, and what may have disturbed it
 *
 * `successCheck.ts` uses this to decide whether a call must succeed, and how soon. A *route* is the client, server and
 * links that a call depends on; `disruptions.ts` defines *struck*. After a disruption, a client may still have to
 * *redial* its connections, and to *search* for the leader. Times are in milliseconds.
 */
import { match } from 'ts-pattern';
import type { ClientCall } from '../../programs/history.ts';
import type { ProgramStep } from '../../programs/worldMessages.ts';
import { CLIENTS, FULL_OUTBOX, OPERATOR } from './deployments.ts';
import { Disruptions } from './disruptions.ts';
import type { ServerScenario } from './scenario.ts';
import { RELAYED_USER, userOf } from './sessions/history.ts';

/** After a disruption, clients and servers redial within this time. */
const REDIAL_MS = 1_500;
/** A client may take a follower for the leader until it searches again. */
const SEARCH_MS = 11_000;

/** The operations whose reply proves that the route reaches the leader. Others may be answered without it. */
const REACHES_LEADER = ['get', 'set', 'delete', 'increment'];

const NEVER = Number.NEGATIVE_INFINITY;

export interface Route {
  readonly call: ClientCall;
  readonly calledAt: number;
  /** The server of a Redis command. */
  readonly server: string | undefined;
  /** True if the client may wait for a server other than the leader, or relay through it. */
  readonly mayUseFollower: boolean;
  /** True if the client may not know that its connection has ended. */
  readonly mayBeHalfOpen: boolean;
  /** True if the client has sent a packet to the leader at the instant at which the call began. */
  isDirect: boolean;
}

const isChange = ({ client, text = '' }: ClientCall): boolean =>
  client === OPERATOR && /^(?:replace|let|move|rebalance)\b/.test(text);

/** Identifies a route: by the server for a Redis command, since all its connections share one, else by the client. */
const keyOf = ({ server, call }: Route): string => server ?? call.client;

export class Routes {
  readonly #disruptions: Disruptions;
  readonly #hasLeader: boolean;
  readonly #relayed: readonly string[];
  /** The routes of the calls that have begun at the time of the latest step. */
  #newest: Route[] = [];
  /** The clients that have been answered since the operator last signalled them. */
  readonly #connected = new Set<string>();
  /** When each client's latest answered call began. */
  readonly #usedAt = new Map<string, number>();
  /** By `keyOf`: when a call has last ended late, and when the latest call began that was answered in time. */
  readonly #lateAt = new Map<string, number>();
  readonly #workedAt = new Map<string, number>();
  /** The end of the operator's latest change of members, leader or owners. */
  #changedUntil = 0;
  /** When a server has last dropped a message to another. */
  #droppedAt = NEVER;

  constructor({ setup, latency }: ServerScenario, hasLeader: boolean) {
    this.#disruptions = new Disruptions(setup.servers, hasLeader, latency);
    this.#hasLeader = hasLeader;
    this.#relayed = setup.relayed ?? [];
  }

  /** Call before the step's outputs. */
  onStep(step: ProgramStep): void {
    this.#disruptions.onStep(step);
    if (step.action === 'signal') this.#connected.delete(step.program);
    if (step.output.some((each) => each.type === 'observed' && each.name === FULL_OUTBOX))
      this.#droppedAt = step.time;
    if (this.#newest[0]?.calledAt !== step.time) this.#newest = [];
  }

  /** Call after the step's outputs. */
  onSent({ program, sent }: ProgramStep): void {
    for (const route of this.#newest) {
      if (route.call.client !== program || route.server || route.mayUseFollower) continue;
      route.isDirect ||= sent.some(({ to }) => to === this.#disruptions.leader);
    }
  }

  begin(call: ClientCall, calledAt: number): Route {
    if (isChange(call)) this.#changedUntil = Number.POSITIVE_INFINITY;
    const server = / at (server\d+)$/.exec(call.text ?? '')?.[1];
    const mayUseFollower = server === undefined && this.#mayUseFollower(call.client);
    // The operator opens new connections for each task.
    const usedAt = call.client === OPERATOR ? calledAt : (this.#usedAt.get(call.client) ?? 0);
    const mayBeHalfOpen = this.#disruptions.mayBeHalfOpen(call.client, usedAt);
    const route = { call, calledAt, server, mayUseFollower, mayBeHalfOpen, isDirect: false };
    this.#newest.push(route);
    return route;
  }

  end(route: Route, time: number, { isAnswered = false, isLate = false }): void {
    const { call, calledAt } = route;
    if (isChange(call)) this.#changedUntil = time;
    if (isAnswered) {
      this.#connected.add(call.client);
      this.#usedAt.set(call.client, calledAt);
    }
    if (isLate) this.#lateAt.set(keyOf(route), time);
    else if (isAnswered && REACHES_LEADER.includes(Object(call.request).op))
      this.#workedAt.set(keyOf(route), calledAt);
  }

  /**
   * True if a fault has struck the service, or the call's own client, server or link, since the call began. With
   * `hasRecovered`, the servers must be ready whatever they report.
   */
  isStruck(route: Route, hasRecovered: boolean): boolean {
    // A library replaces a half-open connection. A Redis client loses its command.
    const mayUseRedis = route.server !== undefined || CLIENTS[route.call.client] === 'bulk';
    if (mayUseRedis && route.mayBeHalfOpen) return true;
    return !hasRecovered && this.#struckUntil(route) >= route.calledAt;
  }

  /** True if a connection of the route may still be missing. */
  mayRedial(route: Route): boolean {
    if (route.mayBeHalfOpen) return true;
    const { electedAt, serversStruckUntil, isFirstStart } = this.#disruptions;
    const followers = route.mayUseFollower ? serversStruckUntil : 0;
    const from = Math.max(this.#struckUntil(route), electedAt, followers, this.#changedUntil);
    if (this.#hasLeader && from < (this.#workedAt.get(keyOf(route)) ?? NEVER)) return false;
    // The delay before a redial is at most about as long as the outage so far.
    const isShort = isFirstStart && from < REDIAL_MS;
    return route.calledAt < from + (isShort ? from : REDIAL_MS);
  }

  /**
   * True if the client may still mistake a follower for the leader. That can follow an election or a repeated request.
   * An idle client learns of an election only by its next call.
   */
  maySearch(route: Route): boolean {
    if (!this.#hasLeader || route.isDirect) return false;
    const { electedAt } = this.#disruptions;
    const lateAt = this.#lateAt.get(keyOf(route)) ?? NEVER;
    const used = route.server === undefined ? this.#usedAt : this.#workedAt;
    const wasIdle = Math.max(lateAt, used.get(keyOf(route)) ?? NEVER) < electedAt;
    return wasIdle || route.calledAt < Math.max(electedAt, lateAt) + SEARCH_MS;
  }

  /** True if the call may wait for a message between servers that must be repeated. */
  mayDrop({ calledAt }: Route): boolean {
    return calledAt < this.#droppedAt + REDIAL_MS;
  }

  #struckUntil({ call: { client }, server }: Route): number {
    const disruptions = this.#disruptions;
    // The bulk client may use any server's Redis port.
    const serverUntil =
      CLIENTS[client] === 'bulk' ? disruptions.serversStruckUntil : disruptions.struckUntil(server);
    return Math.max(disruptions.serviceStruckUntil, disruptions.struckUntil(client), serverUntil);
  }

  /**
   * True if the call may depend on a follower: the client relays, or it connects and so waits briefly for all servers.
   */
  #mayUseFollower(client: string): boolean {
    if (!this.#connected.has(client)) return true;
    return match(CLIENTS[client])
      .with('library', () => false)
      .with('session', () => userOf(client) === RELAYED_USER)
      .with('locks', () => this.#relayed.includes(client))
      .otherwise(() => true);
  }
}
