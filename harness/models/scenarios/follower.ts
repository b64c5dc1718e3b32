/**
 * # A simulated world that follows a scenario
 *
 * Lists the steps that are possible, and takes the one that a pattern names. Nothing else happens, except that time
 * passes until an action is due. The world checks each step, as in a campaign. An implementation selects its own
 * actions and choices, so its host is only woken, and the step that it takes is compared with the pattern.
 */

import { toJson } from '../../../impl/framework/json.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { type Action, IDLE } from '../../../protocol/framework/action.ts';
import { TICK } from '../../../protocol/framework/described/discreteTime.ts';
import { actionOfHandler, handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { choicesOf, guardOf, stepOf } from '../../../protocol/framework/steps.ts';
import type { ViewGhost } from '../../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { firstItems } from '../../campaign/firstItems.ts';
import type { TakenStep } from '../../explorer/described/leadIn.ts';
import { earliestWait } from '../../explorer/simulatedPath.ts';
import { ClockConstraints } from '../../simulator/faults/clocks.ts';
import type { SimWorld } from '../../simulator/world.ts';
import type { ActionChoice, SimPacket } from '../../simulator/worldEvent.ts';
import type { ClientsProgress } from '../compile/clients.ts';
import type { DescribedProtocol } from '../compile/describedProtocol.ts';
import {
  formatStep,
  hasChoices,
  matches,
  packetStep,
  type ScenarioStep,
  type StepPattern,
} from './syntax.ts';

/** A line that is well-formed, but that the system cannot follow. */
export class BlockedError extends UsageError {}

interface PossibleStep extends ScenarioStep {
  take(pattern?: StepPattern): void;
}

interface Move extends ActionChoice {
  readonly chose: readonly unknown[];
}

const MAX_LISTED_STEPS = 30;
/** How many request `id`s a client may skip. A scenario saved from a shrunk counterexample has such gaps. */
export const MAX_SKIPPED_IDS = 1_000;
const MAX_IDLE_STEPS = 1_000;
const MAX_DELIVERIES = 10_000;

export class ScenarioFollower<Payload, P extends SimPacket<Payload>> {
  /** The steps so far, for the explorer. */
  readonly taken: TakenStep[] = [];
  readonly #world: SimWorld<Payload, P>;
  readonly #described: DescribedProtocol;
  /** The `id` of each client's latest request. */
  readonly #ids: Map<string, number>;
  readonly #sent: P[] = [];
  readonly #delivered = new Set<P>();
  /** How far each host's clock is ahead of the world's time. */
  readonly #offsets: number[];
  readonly #constraints: readonly (ClockConstraints | undefined)[];

  constructor(world: SimWorld<Payload, P>, described: DescribedProtocol) {
    this.#world = world;
    this.#described = described;
    this.#ids = new Map(described.allClients.map((name) => [name, 0]));
    this.#offsets = world.names.map(() => 0);
    this.#constraints = world.names.map(() => world.clocks && new ClockConstraints(world.clocks));
    world.coverage = {
      step: ({ host, action, packet, step }) => this.#record({ host, action, packet, ...step }),
    };
  }

  get clocks(): readonly number[] {
    return this.#offsets.map((offset) => this.#world.time + offset);
  }

  get ghost(): ViewGhost {
    return this.#world.monitor.ghost as ViewGhost;
  }

  get clients(): ClientsProgress {
    const { latest = {}, open = {} } = this.ghost.calls ?? {};
    const progress = Object.entries(latest).map(([name, request]) => [
      name,
      { id: this.#ids.get(name) ?? 0, request: toJson(request), isOpen: name in open },
    ]);
    return Object.fromEntries(progress);
  }

  get packets(): readonly Packet<unknown>[] {
    return this.#sent.map((packet) => decodePacket(this.#world, packet));
  }

  wait(ms: number): void {
    this.#advance(ms);
    if (this.#world.clocks && ms > 0)
      this.#record({ host: -1, action: TICK, packet: undefined, sends: [] });
  }

  #advance(ms: number): void {
    this.#world.moveTo(this.#world.time + ms);
  }

  /** Throws a BlockedError unless exactly one possible step matches. */
  take(pattern: StepPattern): void {
    const found = this.#matching(pattern);
    const { who, verb, name, clock } = pattern;
    const isImplementation = this.#world.level === 'impl';
    // An implementation has actions of its own, and its timers may differ from the description's.
    if (verb === 'takes' && found.length === 0 && (isImplementation || !this.#actionNamed(name))) {
      const impossible = this.#actionNamed(name) ? this.#impossible(pattern) : undefined;
      const action = name === IDLE && !impossible ? IDLE : actionOfHandler(name);
      try {
        if (isImplementation)
          this.#wakeFor(
            this.#world.names.indexOf(who),
            action,
            action === IDLE || clock !== undefined,
          );
      } catch (error) {
        throw error instanceof BlockedError ? (impossible ?? error) : error;
      }
      return;
    }
    if (found.length > 1) throw blocked('This step is ambiguous. It matches:', found);
    if (found[0] === undefined) throw this.#impossible(pattern);
    found[0].take(pattern);
    const { chose = [] } = this.taken.at(-1) ?? {};
    if (isImplementation && !hasChoices(chose, pattern))
      throw blocked('The implementation chooses otherwise:', [{ ...found[0], chose }]);
  }

  /** Sets the pattern's clock reading, and returns the steps that match. New packets and requests take precedence. */
  #matching(pattern: StepPattern): readonly PossibleStep[] {
    const host = this.#world.names.indexOf(pattern.who);
    if (pattern.clock !== undefined && host >= 0) this.setClock(host, pattern.clock);
    const isWhole = pattern.peer !== undefined || pattern.chose.length > 0;
    const size = (step: ScenarioStep | StepPattern) =>
      Object.keys(step.fields).length + step.chose.length;
    for (const steps of this.#stepsOf(pattern.who, pattern)) {
      const all = steps.filter((step) => matches(step, pattern));
      // An optional field, a further choice or a value that reads alike must not make a complete pattern ambiguous.
      const exact = all.filter((step) => isWhole && formatStep(step) === pattern.source);
      const withChoices = all.filter(
        (step) => isWhole && formatStep({ ...step, chose: [] }) === pattern.source,
      );
      const complete = all.filter((step) => pattern.peer && size(step) === size(pattern));
      const found = distinct(
        [exact, withChoices, complete].find(({ length }) => length > 0) ?? all,
      );
      if (this.#world.level === 'impl' && found.length > 0)
        return distinct(found.map((step) => ({ ...step, chose: [] })));
      if (found.length > 0) return found;
    }
    return [];
  }

  /** Delivers the packets among these hosts, and from clients to them, oldest first, until none is left. */
  deliver(hosts: readonly string[]): void {
    const { names } = this.#world;
    const isIncluded = (name: string) => hosts.includes(name) || !names.includes(name);
    for (let count = 0; count < MAX_DELIVERIES; count++) {
      const next = this.#sent.find(
        (packet) =>
          !this.#delivered.has(packet)
          && hosts.includes(packet.dst)
          && isIncluded(packet.src)
          && this.#deliveriesOf(packet).length > 0,
      );
      if (next === undefined) return;
      const steps = this.#deliveriesOf(next);
      if (steps.length > 1 && this.#world.level === 'protocol')
        throw blocked('A handler has a choice, so write its step out:', steps);
      steps[0]?.take();
    }
    throw new BlockedError(`The hosts still send after ${MAX_DELIVERIES} deliveries.`);
  }

  #impossible({ who }: StepPattern): BlockedError {
    const others = [...this.#world.names, ...this.#ids.keys()].filter((name) => name !== who);
    const steps = [who, ...others].flatMap((name) => [...this.#stepsOf(name)].flat());
    if (steps.length === 0) return new BlockedError('No step is possible here.');
    return blocked('This step is not possible here. These are:', distinct(steps));
  }

  /** Yields groups of steps, in their order of precedence. With a pattern, it may omit those that do not match. */
  *#stepsOf(who: string, pattern?: StepPattern): Iterable<readonly PossibleStep[]> {
    const host = this.#world.names.indexOf(who);
    if (host < 0) return yield* this.#requestsOf(who, pattern === undefined ? 0 : MAX_SKIPPED_IDS);
    const deliveries = (isRepeated: boolean) =>
      this.#sent
        .filter((packet) => packet.dst === who && this.#delivered.has(packet) === isRepeated)
        .flatMap((packet) => this.#deliveriesOf(packet));
    const local = this.#world.protocol.actions
      .filter(({ takes }) => takes === 'nothing')
      .filter(({ name }) => pattern === undefined || pattern.name === handlerOfAction(name));
    yield [
      ...local.flatMap((action) => this.#localSteps(host, action)),
      ...deliveries(false),
      ...(this.#world.mayCrashNow(host) ? [this.#restartOf(host)] : []),
    ];
    yield deliveries(true);
  }

  /**
   * The steps of an action without a packet, at the earliest time at which it is enabled. Probing restores the time.
   */
  #localSteps(host: number, action: Action<unknown, unknown>): readonly PossibleStep[] {
    const movesAfter = (ms: number): readonly Move[] => {
      this.#advance(ms);
      const moves = this.#movesOf(host, action, undefined);
      this.#advance(-ms);
      return moves;
    };
    const delay = earliestWait((ms) => movesAfter(ms).length > 0);
    const who = this.#world.names[host] as string;
    const step = { who, verb: 'takes', name: handlerOfAction(action.name), fields: {} } as const;
    return movesAfter(delay).map(({ chose, ...move }) => ({
      ...step,
      chose,
      take: (pattern) => {
        this.wait(delay);
        if (this.#world.level === 'protocol') this.#step(host, undefined, move);
        else this.#wakeFor(host, action.name, pattern?.clock !== undefined);
      },
    }));
  }

  #deliveriesOf(simPacket: P): readonly PossibleStep[] {
    const { names, protocol, inFlight, level } = this.#world;
    if (inFlight?.mayArrive(simPacket) === false) return [];
    const host = names.indexOf(simPacket.dst);
    const packet = decodePacket(this.#world, simPacket);
    const moves = protocol.actions
      .filter(({ takes }) => takes === 'packet')
      .flatMap((action) => this.#movesOf(host, action, packet));
    // On a lossy network, receiving without effect is no step of the protocol. On others, the host defers the packet,
    // which an implementation cannot do.
    const isIgnored =
      moves.length === 0 && (level === 'impl' || inFlight?.covers(simPacket) !== true);
    return (isIgnored ? [undefined] : moves).map((move) => ({
      ...packetStep('receives', packet, move?.chose),
      take: () => {
        this.#delivered.add(simPacket);
        this.#step(host, simPacket, move);
      },
    }));
  }

  #restartOf(host: number): PossibleStep {
    const world = this.#world;
    const take = (): void => {
      world.restart?.(host);
      this.#offsets[host] = -world.time;
      this.#constraints[host]?.restart(world.time);
    };
    const who = world.names[host] as string;
    return { who, verb: 'restarts', name: '', fields: {}, chose: [], take };
  }

  /** A client repeats its latest request, or makes a new one once that has been answered. */
  *#requestsOf(src: string, maxSkipped: number): Iterable<readonly PossibleStep[]> {
    const latestId = this.#ids.get(src) ?? 0;
    const { latest = {}, open = {} } = this.ghost.calls ?? {};
    const sending = (id: number, requests: readonly unknown[]): readonly PossibleStep[] =>
      requests.flatMap((msg) =>
        this.#world.names.map((dst) => ({
          ...packetStep('sends', { src, dst, msg }),
          take: () => {
            this.#ids.set(src, id);
            this.#send({ src, dst, msg });
          },
        })),
      );
    const newRequests = (id: number) =>
      sending(id, src in open ? [] : this.#described.requestsWith(id));
    yield newRequests(latestId + 1);
    yield sending(latestId, src in latest ? [latest[src]] : []);
    for (let skipped = 1; skipped <= maxSkipped; skipped++)
      yield newRequests(latestId + 1 + skipped);
  }

  #movesOf(host: number, action: Action<unknown, unknown>, packet?: Packet<unknown>): Move[] {
    const state = this.#world.stateOf(host);
    const input = { packet, now: this.clocks[host] as number };
    return [...choicesOf(action, state, input)]
      .filter((choice) => guardOf(action, state, input, choice) === undefined)
      .map((choice) => ({
        action: action.name,
        choice,
        chose: stepOf(action, state, input, choice).chose ?? [],
      }));
  }

  /**
   * Wakes an implementation's host at each deadline until it takes `action`. With `isDue`, the first wake-up is now.
   */
  #wakeFor(host: number, action: string, isDue: boolean): void {
    const world = this.#world;
    for (let turn = 0; turn < MAX_IDLE_STEPS; turn++) {
      const clock = this.clocks[host] as number;
      const deadline = isDue && turn === 0 ? clock : world.deadline(host, clock);
      if (deadline === Number.POSITIVE_INFINITY) break;
      this.wait(Math.max(0, Math.ceil(deadline - clock)));
      this.#step(host, undefined, undefined);
      if (world.lastAction === action) return;
      if (world.lastAction === IDLE) continue;
      throw new BlockedError(
        `The implementation takes ${handlerOfAction(world.lastAction)} first. Add that step, or use the level protocol.`,
      );
    }
    const verdict = this.#actionNamed(handlerOfAction(action))
      ? 'allows this step, but'
      : 'has no such action, and';
    throw new BlockedError(`The description ${verdict} the implementation stays idle.`);
  }

  #step(host: number, packet: P | undefined, move: ActionChoice | undefined): void {
    const world = this.#world;
    const clock = this.clocks[host] as number;
    this.#constraints[host]?.read(clock, world.time);
    this.#sent.push(...(world.again(host, packet, clock, move) ?? []));
    this.#sent.push(...world.receiveQueued([host], this.clocks));
  }

  #send(packet: Packet<unknown>): void {
    const { src, dst, msg } = packet;
    const world = this.#world;
    const payload =
      world.level === 'impl' ? this.#described.system.codec.encode(msg as never) : msg;
    this.#sent.push(world.send(src, dst, payload as Payload));
    this.#record({ host: -1, action: '', packet: undefined, sends: [packet] });
  }

  setClock(host: number, clock: number): void {
    const { time } = this.#world;
    const nearest = this.#constraints[host]?.nearestReading(clock, time) ?? clock;
    if (nearest !== clock)
      throw new BlockedError(
        `\`clocks\` rules this reading out at ${time} ms. The nearest is ${nearest}.`,
      );
    this.#offsets[host] = clock - time;
  }

  /** Leaves the host's clock as it was, also if the pattern names a reading. */
  isPossible(pattern: StepPattern): boolean {
    const offsets = [...this.#offsets];
    this.#described.sampled.clear();
    const found = this.#matching(pattern);
    this.#offsets.splice(0, offsets.length, ...offsets);
    if (found.length === 0 && this.#described.sampled.has(pattern.name))
      throw new UsageError(
        `${pattern.name} has too many choices to show that a step is impossible`,
      );
    return found.length > 0;
  }

  #record(step: Omit<TakenStep, 'time'>): void {
    this.taken.push({ ...step, time: this.#world.clocks ? this.#world.time : 0 });
  }

  #actionNamed(handler: string): boolean {
    return this.#world.protocol.actions.some(({ name }) => handlerOfAction(name) === handler);
  }
}

export const decodePacket = (
  world: { messageOf(payload: never): unknown },
  { src, dst, msg }: Packet<unknown>,
): Packet<unknown> => ({ src, dst, msg: world.messageOf(msg as never) });

/** Keeps the first of the steps that read the same. */
function distinct<Step extends ScenarioStep>(steps: readonly Step[]): readonly Step[] {
  const texts = new Set<string>();
  return steps.filter((step) => texts.size < texts.add(formatStep(step)).size);
}

const blocked = (text: string, steps: readonly ScenarioStep[]): BlockedError =>
  new BlockedError([text, ...firstItems(steps.map(formatStep), MAX_LISTED_STEPS)].join('\n    '));
