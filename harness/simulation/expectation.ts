/**
 * # What is promised once the network works
 *
 * Safety is checked at every step. Progress can only be asked for under assumptions: from some time
 * on the network delivers in time, clocks run as they should, and hosts step when they are due.
 * Then a service may promise that something comes about within a bound.
 */
import { LivenessViolation } from '../../refinement/framework/violation.ts';
import type { Client } from './client.ts';

/** How things stand once the network works, when something is promised. */
export interface Healed {
  /** The places of the hosts that take part from now on; the others stay silent for ever. */
  readonly live: readonly number[];
  /** What each host's clock reads now. */
  readonly clocks: readonly number[];
  /** A packet takes at most so many milliseconds from now on. */
  readonly latency: number;
  /** A host that is due begins within so many milliseconds, and goes on until all is done. */
  readonly reaction: number;
}

/** One promise that is to be kept, and how far that has come. */
export interface Expectation<Said> {
  /** The promise, as a law. */
  readonly law: string;
  /** Within how many milliseconds of virtual time it must be kept, from when it is made. */
  readonly bound: number;
  /** The law that is broken if this is missing, one of `waitsFor`; by default `law`. */
  lawFor?(missing: string): string;
  /** Lines that help a reader to see why it is not kept. */
  story?(): readonly string[];
  /** Who joins for it. */
  readonly client?: Client<Said>;
  /** A host has taken an action. */
  observe(host: number, action: string): void;
  /** What has not come about yet, each in a few words; nothing when the promise is kept. */
  waitsFor(): readonly string[];
  /**
   * What is promised from then on, given how things stand then. Whoever has joined leaves before.
   */
  after?(healed: Healed): Expectation<Said>;
}

export interface Expect<Said> {
  /** How many hosts may stay silent. */
  readonly silent: number;
  begin(healed: Healed): Expectation<Said>;
}

/** That a promise is broken: it is not kept in time, or time stands still, as a host is always busy. */
export function broken<Said>(
  expectation: Expectation<Said>,
  step: number,
  busyAt: number | undefined,
): LivenessViolation {
  const { bound } = expectation;
  const missing = expectation.waitsFor();
  const names = missing.join(', ');
  const law = expectation.lawFor?.(missing[0] ?? '') ?? expectation.law;
  const failed =
    busyAt === undefined
      ? `${names}: not within ${bound} ms of virtual time`
      : `a host always has something to do at ${busyAt} ms, so no time passes; still missing: ${names}`;
  const place = { host: names, step, action: 'wait' };
  const refusal = new LivenessViolation(place, { failed: law, because: [{ failed }] });
  refusal.story = expectation.story?.() ?? [];
  return refusal;
}

/** Every host takes an action of this name. */
export function everyHostTakes(
  action: string,
  names: readonly string[],
  bound: (healed: Healed) => number,
): Expect<never> {
  return {
    silent: 0,
    begin: (healed) => {
      const waiting = new Set(healed.live);
      return {
        law: `once the network delivers, every host comes to ${action} in time`,
        bound: bound(healed),
        observe: (host, taken) => {
          if (taken === action) waiting.delete(host);
        },
        waitsFor: () => [...waiting].map((host) => names[host] ?? `host ${host}`),
      };
    },
  };
}
