/**
 * # Availability
 *
 * The liveness property of `liveness.ts` assumes that all hosts run. This one holds while faults last:
 *
 * > **A key is served while its owner is reachable.** If a key has not moved for 2 seconds, a client that reaches its
 * > owner gets the reply to a get, a set or a delete within 5 seconds. This holds whichever other hosts are down or
 * > silent, whatever the client knows about the owners, and while its requests for their keys are pending.
 *
 * Both figures are requirements. They are not derived from the timers of the client library.
 *
 * The check runs after the liveness check, when all delegations have arrived. Each caller is assigned one owner. For
 * that caller, each other host is *down* (its connection is closed), *silent* (its connection is open, but delivers
 * nothing) or healthy, and stays so until the behaviour ends. The callers know what they happened to learn while keys
 * moved, except for a new one, which has never connected before.
 */
import { AnswerLostError } from '../../../impl/sht/client/errors.ts';
import { getRequest, setRequest } from '../../../impl/sht/client/messages.ts';
import { type Host, ownsKey } from '../../../protocol/sht/host.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Key } from '../../../spec/sht/service.ts';
import { callsOf, type SimulatedCaller } from '../../simulator/clients/caller.ts';
import type { HealedConditions, LivenessCheck } from '../../simulator/liveness.ts';
import { waivedIf } from '../../simulator/livenessChain.ts';
import { Random } from '../../simulator/random.ts';
import type { ActionChoice } from '../../simulator/worldEvent.ts';
import { forgetsClients, isNeverFull, type ShtConfig } from './configuration.ts';
import { keysOf } from './keys.ts';
import { SHT_WAIVERS } from './waivers.ts';

export const AVAILABLE = 'a key is served while its owner is reachable';

const AT_REST_MS = 2_000;
const SERVED_WITHIN_MS = 5_000;

type Condition = 'down' | 'silent' | 'healthy';
const CONDITIONS: readonly Condition[] = ['down', 'down', 'silent', 'silent', 'healthy'];

/** Every host accepts an empty value, unless it is full. */
const OPERATIONS = [
  { name: 'get', encode: getRequest },
  { name: 'set', encode: (key: Key) => setRequest(key, new Uint8Array(0)) },
  { name: 'delete', encode: (key: Key) => setRequest(key, undefined) },
] as const;

/** The faults that one caller sees, and the keys that it requests. */
interface Outage {
  readonly caller: SimulatedCaller;
  readonly owner: number;
  /** The keys of `owner`. Never empty. */
  readonly keys: readonly Key[];
  /** By host index. */
  readonly conditions: readonly Condition[];
  /** A key of an unreachable host, if there is one. */
  readonly unavailableKey: Key | undefined;
}

export class Availability {
  readonly #callers: readonly SimulatedCaller[];
  readonly #newCaller: SimulatedCaller | undefined;
  readonly #hosts: readonly EndPoint[];
  readonly #keys: readonly Key[];
  readonly #operations: readonly (typeof OPERATIONS)[number][];
  readonly #forgetsClients: boolean;
  /** The outages during which all requests were served. */
  #served: readonly Outage[] = [];

  /** `newCaller` is the one among `callers` that starts late, if any. */
  constructor(
    callers: readonly SimulatedCaller[],
    newCaller: SimulatedCaller | undefined,
    hosts: readonly EndPoint[],
    config: ShtConfig,
  ) {
    this.#callers = callers;
    this.#newCaller = newCaller;
    this.#hosts = hosts;
    this.#keys = keysOf(config.keys);
    this.#operations = OPERATIONS.filter(({ name }) => name !== 'set' || isNeverFull(config));
    this.#forgetsClients = forgetsClients(config);
  }

  /** Starts the check. No delegation may be in flight in `states`. */
  begin(states: readonly Host[], { clocks }: HealedConditions): LivenessCheck<never> {
    // The clocks differ between behaviours, and are the same when one is replayed.
    const random = new Random(Math.floor(clocks.reduce((sum, clock) => sum + clock, 0)));
    const open = this.#callers.filter(({ isClosed }) => !isClosed);
    const callers = this.#forgetsClients ? open.slice(0, 1) : open;
    const outages = callers.flatMap((caller) => this.#chooseOutage(caller, states, random) ?? []);
    for (const outage of outages) outage.caller.follow(this.#movesInto(outage, random));
    return {
      property: 'callers follow their scripts',
      bound: 2 * AT_REST_MS,
      observe: () => {},
      waitsFor: () =>
        outages.flatMap(({ caller }) => (caller.hasFinishedScript ? [] : caller.name)),
      ...waivedIf(SHT_WAIVERS.competingClients, () => this.#forgetsClients),
      after: () => this.#expectServed(outages, OPERATIONS.length, random),
    };
  }

  /** Which coverage goals have been met so far. */
  sometimes(): Readonly<Record<string, boolean>> {
    const served = this.#served;
    const without = (condition: Condition): boolean =>
      served.some(({ conditions }) => conditions[0] === condition);
    return {
      'a key was served while the first host was down': without('down'),
      'a key was served while the first host was silent': without('silent'),
      'a key was served while a request for an unreachable owner was pending': served.some(
        ({ unavailableKey }) => unavailableKey !== undefined,
      ),
      ...(this.#newCaller && {
        'a new client was served without the first host': served.some(
          ({ caller, conditions }) => caller === this.#newCaller && conditions[0] !== 'healthy',
        ),
      }),
    };
  }

  #chooseOutage(
    caller: SimulatedCaller,
    states: readonly Host[],
    random: Random,
  ): Outage | undefined {
    const ownerOf = (key: Key): number => states.findIndex((state) => ownsKey(state, key));
    const owners = [...new Set(this.#keys.map(ownerOf))].filter((host) => host >= 0);
    if (owners.length === 0) return undefined;
    // Clients begin with the first host, so its keys are the easy case.
    const others = owners.filter((host) => host > 0);
    const owner = random.pick(others.length > 0 ? others : owners);
    const conditions = states.map((_, host) =>
      host === owner ? 'healthy' : random.pick(CONDITIONS),
    );
    return {
      caller,
      owner,
      keys: this.#keys.filter((key) => ownerOf(key) === owner),
      conditions,
      unavailableKey: this.#keys.find(
        (key) => (conditions[ownerOf(key)] ?? 'healthy') !== 'healthy',
      ),
    };
  }

  /** A caller's script: wait until the keys have rested, inject the faults, and request an unavailable key. */
  #movesInto(
    { caller, conditions, unavailableKey }: Outage,
    random: Random,
  ): readonly ActionChoice[] {
    const moves: ActionChoice[] = [{ action: 'waits', choice: AT_REST_MS }];
    for (const [host, condition] of conditions.entries()) {
      const choice = this.#hosts[host];
      if (condition === 'down') moves.push({ action: 'loses the connection', choice });
      else if (!caller.connections.open.includes(host)) moves.push({ action: 'connects', choice });
      if (condition === 'silent') moves.push({ action: 'gets no more answers from', choice });
    }
    if (unavailableKey === undefined) return moves;
    return [...moves, callsOf([random.pick(OPERATIONS).encode(unavailableKey)])];
  }

  /** Expects that each caller gets the reply to one request, and repeats that for a number of rounds. */
  #expectServed(outages: readonly Outage[], rounds: number, random: Random): LivenessCheck<never> {
    const calls = outages.map((outage) => {
      const { name, encode } = random.pick(this.#operations);
      const key = random.pick(outage.keys);
      const request = encode(key);
      outage.caller.follow([callsOf([request])]);
      const description = `${outage.caller.name}'s ${name} of key ${key} (${this.#describe(outage)})`;
      return { caller: outage.caller, request, description };
    });
    return {
      property: AVAILABLE,
      bound: SERVED_WITHIN_MS,
      observe: () => {},
      waitsFor: () => {
        const unserved = calls.filter(({ caller, request }) => !this.#isServed(caller, request));
        if (unserved.length === 0 && rounds === 1) this.#served = outages;
        return unserved.map(({ description }) => description);
      },
      ...(rounds > 1 && { after: () => this.#expectServed(outages, rounds - 1, random) }),
    };
  }

  #isServed(caller: SimulatedCaller, request: Uint8Array): boolean {
    const outcome = caller.outcomeOf(request);
    return outcome === 'reply' || (this.#forgetsClients && outcome instanceof AnswerLostError);
  }

  #describe({ owner, conditions }: Outage): string {
    const faults = conditions.flatMap((condition, host) =>
      condition === 'healthy' ? [] : `${this.#hosts[host]} is ${condition}`,
    );
    return [`its owner ${this.#hosts[owner]} is reachable`, ...faults].join('; ');
  }
}
