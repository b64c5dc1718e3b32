/**
 * # Demonstrations
 *
 * A demonstration is a behaviour that was found before the page was written. It is JSON, and names each step by its
 * effect, so the stepper can replay what another model of the same system has found.
 */
import { ALLOWED } from '../../../refinement/framework/systemMonitor.ts';
import { fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import { type Violation, withoutRepetition } from '../../../spec/framework/verdict.ts';
import { clausesOf } from '../../campaign/counterexamples/sourceLocation.ts';
import type { ViewedStep } from '../../explorer/engine/hostsView.ts';
import { splitBoundary } from '../../explorer/hosts/boundaryChecks.ts';
import type { PageBehaviour } from '../../reports/report/pageData.ts';

export type ScriptedStep =
  | {
      /** The host and its action. */
      readonly step: string;
      readonly effect: string;
      /** The hash of the received packet, if it arrives again before it is sent again. */
      readonly duplicates?: string | undefined;
      /** True for a delivery without effect, which the stepper lacks if the host defers it. */
      readonly isOptional?: true | undefined;
    }
  /** The network loses the packet with this hash. */
  | { readonly loses: string }
  /** A client sends this packet, given as the text of `toJson`. */
  | { readonly sends: string };

export interface Script {
  /** The selected value of each setting. */
  readonly settings?: Readonly<Record<string, string>>;
  /** The index of the initial state. */
  readonly initial: number;
  readonly steps: readonly ScriptedStep[];
  /** True if all packets that are in flight after these steps are lost. */
  readonly losesRest?: boolean;
  /** The safety property that the last step violates, if any. */
  readonly violates?: string | undefined;
}

export interface Demonstration {
  readonly outcome: 'goal' | 'violation' | 'nothing';
  /** A sentence that states the outcome, and further ones that explain it. */
  readonly verdict: string;
  readonly explanation?: string | undefined;
  readonly script?: Script;
  /** A simulated behaviour with steps that the stepper lacks. */
  readonly recorded?: PageBehaviour;
}

/** By the name of the rule. */
export type Demonstrations = Readonly<Record<string, Demonstration>>;

export function hashOf(value: unknown): string {
  const { hi, lo } = fingerprint(value);
  return [hi, lo].map((half) => (half >>> 0).toString(36)).join('-');
}

/** Hashes a step with its host's next state. Of a described host, only fields, timers and the clock rate count. */
export function effectOf({ who, action, packet, sends }: ViewedStep, after: unknown): string {
  const { state = after, timers, rate } = Object(after);
  return hashOf([who, packet ?? action, sends, state, timers, rate]);
}

/** The violated property with its details. It lacks the location of an exception, which a bundle does not preserve. */
export const clauseOf = (violation: Violation): string =>
  clausesOf(withoutRepetition(splitBoundary(violation).violation))
    .filter((clause) => clause !== ALLOWED)
    .toReversed()
    .join(': ')
    .replace(/, at [^/(]+:\d+:\d+/, '');
