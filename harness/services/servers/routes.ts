/**
 * # The route of a call, and what may have disturbed it
 *
 * When a disruption is over, its effects on a client are not. The client may have to redial, and to find the leader.
 * Times are in milliseconds.
 */
import { match } from 'ts-pattern';
import type { ClientCall } from '../../programs/history.ts';
import type { ProgramStep } from '../../programs/worldMessages.ts';
import { CLIENTS, OPERATOR } from './deployments.ts';
import { Disruptions } from './disruptions.ts';
import type { ServerScenario } from './scenario.ts';
import { RELAYED_USER, userOf } from './sessions/history.ts';

/** After a disruption, clients and servers redial within this time. */
const REDIAL_MS = 1_500;
/** A client may take a follower for the leader until it searches again. */
const SEARCH_MS = 11_000;

export interface Route {
  readonly call: ClientCall;
  readonly calledAt: number;
  /** The server of a Redis command. */
  readonly server: string | undefined;
  /** True if the client may wait for a server other than the leader, or relay through it. */
  readonly mayUseFollower: boolean;
  /** True if the client has sent something to the leader at once. */
  isDirect: boolean;
}

const isChange = ({ client, text = '' }: ClientCall): boolean =>
  client === OPERATOR && /^(?:replace|let|move|rebalance)\b/.test(text);

export class Routes {
  readonly #disruptions: Disruptions;
  readonly #hasLeader: boolean;
  readonly #relayed: readonly string[];
  /** The routes of the calls that have begun at the time of the latest step. */
  #newest: Route[] = [];
  /** The clients that have been answered since the operator last signalled them. */
  readonly #connected = new Set<string>();
  /** When a call of a client, or one at a server's Redis port, has last ended late. */
  readonly #lateAt = new Map<string, number>();
  /** The end of the operator's latest change of members, leader or owners. */
  #changedUntil = 0;

  constructor({ setup, latency }: ServerScenario, hasLeader: boolean) {
    this.#disruptions = new Disruptions(setup.servers, hasLeader, latency);
    this.#hasLeader = hasLeader;
    this.#relayed = setup.relayed ?? [];
  }

  /** Call before the step's outputs. */
  onStep(step: ProgramStep): void {
    this.#disruptions.onStep(step);
    if (step.action === 'signal') this.#connected.delete(step.program);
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
    const route = { call, calledAt, server, mayUseFollower, isDirect: false };
    this.#newest.push(route);
    return route;
  }

  end({ call, server }: Route, time: number, { isAnswered = false, isLate = false }): void {
    if (isChange(call)) this.#changedUntil = time;
    if (isAnswered) this.#connected.add(call.client);
    if (isLate) this.#lateAt.set(server ?? call.client, time);
  }

  /** True if a fault has struck the service, or the call's own client, server or link, since the call began. */
  isStruck(route: Route): boolean {
    return this.#struckUntil(route) >= route.calledAt;
  }

  mayRedial(route: Route): boolean {
    const { electedAt, serversStruckUntil, isFirstStart } = this.#disruptions;
    const followers = route.mayUseFollower ? serversStruckUntil : 0;
    const from = Math.max(this.#struckUntil(route), electedAt, followers, this.#changedUntil);
    // The delay before a redial is at most about as long as the outage so far.
    const isShort = isFirstStart && from < REDIAL_MS;
    return route.calledAt < from + (isShort ? from : REDIAL_MS);
  }

  /** A client may take a follower for the leader after an election, and after it has had to repeat a request. */
  maySearch({ call, server, calledAt, isDirect }: Route): boolean {
    const lateAt = this.#lateAt.get(server ?? call.client) ?? Number.NEGATIVE_INFINITY;
    const from = Math.max(this.#disruptions.electedAt, lateAt);
    return this.#hasLeader && !isDirect && calledAt < from + SEARCH_MS;
  }

  #struckUntil({ call: { client }, server }: Route): number {
    const disruptions = this.#disruptions;
    // A burst may use any Redis port.
    const serverUntil =
      CLIENTS[client] === 'bulk' ? disruptions.serversStruckUntil : disruptions.struckUntil(server);
    return Math.max(disruptions.serviceStruckUntil, disruptions.struckUntil(client), serverUntil);
  }

  /** A client that connects waits briefly for all servers. */
  #mayUseFollower(client: string): boolean {
    if (!this.#connected.has(client)) return true;
    return match(CLIENTS[client])
      .with('library', () => false)
      .with('session', () => userOf(client) === RELAYED_USER)
      .with('locks', () => this.#relayed.includes(client))
      .otherwise(() => true);
  }
}
