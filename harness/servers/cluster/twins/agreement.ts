/**
 * # Replicas have the same state after the same operation
 *
 * Replicas report digests while they run. Their final data would not do: a snapshot may have replaced the operation at
 * which another replica stopped, and a state transfer overwrites a wrong state.
 */
import { createHash } from 'node:crypto';
import type { Replica } from '../../../../impl/rsl/replica.ts';
import type { StepOutput } from '../../../programs/worldMessages.ts';
import { type TwinContext, textOf } from './hostTwin.ts';
import { replicatedFacts } from './replicaPart.ts';

const TYPE = 'replicaState';

interface StateReport {
  readonly type: typeof TYPE;
  readonly service: string;
  readonly operation: number;
  /** How the replica got this state. */
  readonly origin: string;
  readonly digests: Readonly<Record<string, string>>;
}

/** The state grows, so only this many operations are reported each time their number doubles. */
const REPORTS_PER_DOUBLING = 64;

const isSampled = (operation: number): boolean =>
  operation % Math.max(1, 2 ** Math.floor(Math.log2(operation / REPORTS_PER_DOUBLING))) === 0;

/** Wraps the `step` method of a replica. */
export function reportStates(replica: Replica, service: string, context: TwinContext): void {
  const step = replica.step.bind(replica);
  let latest: number | undefined;
  const report = (origin: string): void => {
    const operation = replica.executor.operationsComplete;
    if (operation === latest || !replica.membership.hasJoined) return;
    latest = operation;
    if (!isSampled(operation)) return;
    const digests = Object.fromEntries(
      Object.entries(context.unobserved(() => replicatedFacts(replica))).map(([name, fact]) => [
        name,
        createHash('sha1').update(textOf(fact), 'latin1').digest('base64'),
      ]),
    );
    const value: StateReport = { type: TYPE, service, operation, origin, digests };
    context.report({ type: 'observed', isVolatile: true, name: TYPE, value });
  };
  replica.step = (io, wake) => {
    report('started with it, from its data or a backup');
    const action = step(io, wake);
    report(`reached it by the step ${action}`);
    return action;
  };
}

export class AgreementCheck {
  readonly #first = new Map<string, readonly [server: string, report: StateReport]>();

  /** Describes the conflict, if the output is a state that differs from an earlier one. */
  conflictOf(server: string, output: StepOutput): readonly string[] | undefined {
    if (output.type !== 'observed' || output.name !== TYPE) return undefined;
    const report = output.value as StateReport;
    const { service, operation, digests } = report;
    const [other, first] = this.#first.get(`${service} ${operation}`) ?? [server, report];
    this.#first.set(`${service} ${operation}`, [other, first]);
    const names = Object.keys(digests).filter((name) => digests[name] !== first.digests[name]);
    if (names.length === 0) return undefined;
    return [
      `After ${operation} operations of ${service}, replicas differ in ${names.join(' and ')}.`,
      `Earlier, ${other} ${first.origin}.`,
      `Now ${server} ${report.origin}.`,
    ];
  }
}
