/**
 * # Base class of the checkers for the steps of programs
 *
 * `behaviour.ts` calls `checkStep` for each step, `advanceTo` as time passes, and `finish` at the end. This class
 * records steps and clients' calls. Subclasses check a user's description or this project's servers.
 */

import { stripVTControlCharacters } from 'node:util';
import { withSlashes } from '../../impl/support/slashes.ts';
import type {
  HistoryCall,
  HistoryLimits,
  HistoryOptions,
} from '../../refinement/framework/linearizability.ts';
import {
  type BoundaryViolation,
  RuntimeViolation,
  type StepLocation,
} from '../../refinement/framework/violation.ts';
import { show } from '../../spec/framework/difference.ts';
import type { BehaviourCounts } from '../campaign/behaviour/outcome.ts';
import type { AddCount, FunctionCounts } from '../campaign/coverage/gaps.ts';
import type { DifferingTable } from '../record/record.ts';
import type { HistoryCheckStats } from '../simulator/clients/historyRecorder.ts';
import type { LivenessResult } from '../simulator/liveness.ts';
import { Stopped } from '../simulator/supervision/stepTimeout.ts';
import {
  type Cause,
  type ClientPeriod,
  explainContact,
  explainServer,
  formatStepTime,
  formatTime,
  type ServerRoles,
} from './causes.ts';
import { explainMysqlError } from './databases/unsupported.ts';
import type { ObservationContext } from './description.ts';
import {
  type ClientCall,
  type EncodedCall,
  type EncodedHistory,
  findExplanations,
  historyCallOf,
  historyOf,
} from './history.ts';
import type { ProgramStep, SavedFiles, StepOutput, WorldConfig } from './worldMessages.ts';
import type { CancelSignal } from './worldThread.ts';

export interface Observation extends ObservationContext {
  readonly step: number;
  readonly name: string;
  readonly value: unknown;
  /** For a new result of the view: the previous result. */
  readonly previous?: unknown;
}

export type CheckSummary = Pick<
  BehaviourCounts,
  'checked' | 'sometimes' | 'historyStats' | 'waived' | 'occasions' | 'work'
> & { readonly liveness: LivenessResult | undefined };

/** Number of a terminated program's last output lines that a violation shows. */
const LAST_LINES = 5;

/** A line of a stack trace in Node, in a package or in the simulator. */
const FOREIGN_FRAME =
  /^\s+at .*(?:[( ]node:|\/node_modules\/|\/harness\/programs\/world\/|\(<anonymous>\))/;

/** Returns a printed line without colours, or none if it would only hide the program's own messages. */
export function logLineOf(text: string): readonly string[] {
  const line = stripVTControlCharacters(text);
  return FOREIGN_FRAME.test(withSlashes(line)) ? [] : [line];
}

/** A non-linearizable history with at most this many calls is shown in full. */
const FEW_CALLS = 5;

/** If the output shows a departure from a real machine, returns a phrase to follow the program's name. */
export function limitationIn(output: StepOutput): string | undefined {
  if (output.type === 'limitation') return output.text;
  if (output.type !== 'wire' || output.event.type !== 'result') return undefined;
  const advice =
    output.event.outcome === 'error' ? explainMysqlError(output.event.text) : undefined;
  return advice && `rejected a statement. ${advice.replace(/\.$/, '')}`;
}

/** Checks one behaviour. Methods throw a BoundaryViolation when a check fails. */
export abstract class ProgramChecker {
  readonly steps: ProgramStep[] = [];
  /** The accepted observations. `states` has the specification's initial state, and its state after each of them. */
  readonly observations: Observation[] = [];
  readonly states: unknown[] = [];
  violatingObservation: Observation | undefined;
  /** The earlier steps that led to the violation. */
  causes: readonly number[] = [];
  /** For a race between requests: the tables that differ from those of a serial order. */
  differing: readonly DifferingTable[] | undefined;
  /** Polled during the search for a linearization, which may take longer than a thread may go without a heartbeat. */
  signal: CancelSignal;
  /** Replaces the limits of that search. */
  protected readonly historyLimits: HistoryLimits | undefined;
  /** Keyed by client name and call number. */
  protected readonly calls = new Map<string, ClientCall>();
  /** Set if the programs are the servers of one service and its clients. */
  protected readonly roles: ServerRoles | undefined;

  /**
   * Called when the world reaches `time`. Returns the latest time for the next call, or `undefined` to end the
   * behaviour.
   */
  abstract advanceTo(time: number): number | undefined;

  /** Runs the checks that need the complete behaviour. */
  abstract finish(filesOf: (machine: string) => SavedFiles): void;

  abstract summary(): CheckSummary;

  protected abstract onOutput(step: ProgramStep, output: StepOutput): void;

  formatState(_state: unknown): string {
    return '';
  }

  /** Formats a new result of the view for its step's row in a counterexample. */
  formatView({ value }: Observation): string {
    return `has the view ${this.formatState(value)}`;
  }

  /** Adds the subclass's own counts for the campaign's coverage gaps. */
  countExercised(_count: AddCount, _functions: FunctionCounts): void {}

  checkStep(step: ProgramStep): void {
    const number = this.steps.push(step) - 1;
    const { program: client } = step;
    for (const output of step.output) {
      if (output.type === 'violation') throw this.runtimeViolation(output.clause, output.detail);
      if (output.type === 'call')
        this.calls.set(`${client} ${output.call}`, {
          client,
          request: output.value,
          text: output.text,
          startStep: number,
        });
      if (output.type === 'reply') {
        const end = { endStep: number, reply: output.value };
        Object.assign(this.calls.get(`${client} ${output.call}`) ?? {}, end);
      }
      this.onOutput(step, output);
    }
  }

  protected locationOf(step: number): StepLocation {
    const { program: host = '', action = '' } = this.steps[step] ?? {};
    return { host, step, action };
  }

  lastLines(name: string, count: number): readonly string[] {
    return this.steps
      .flatMap(({ program, output }) => (program === name ? output : []))
      .flatMap((each) => (each.type === 'line' ? logLineOf(each.text) : []))
      .slice(-count);
  }

  /** How the simulation has departed from a real machine, as sentences without a full stop. */
  limitations({ machines }: Pick<WorldConfig, 'machines'>): readonly string[] {
    const groupOf = (program: string) => machines.find(({ name }) => name === program)?.group;
    const all = this.steps.flatMap(({ program, output }) =>
      output
        .flatMap((each) => limitationIn(each) ?? [])
        .map((text) => `${groupOf(program)} ${text}`),
    );
    const inPrepare = machines.flatMap(({ group, saved }) =>
      (saved?.limitations ?? []).map((text) => `\`prepare\` of ${group} ${text}`),
    );
    return [...new Set([...inPrepare, ...all])];
  }

  /** Creates a violation at the latest step, with the program's last output. */
  protected runtimeViolation(clause: string, detail: readonly string[]): RuntimeViolation {
    const violation = new RuntimeViolation(this.locationOf(this.steps.length - 1), {
      failed: clause,
    });
    const lines = this.lastLines(violation.place.host, LAST_LINES).map((line) => `  ${line}`);
    violation.details = [
      ...detail,
      ...(lines.length > 0 ? ['It printed last:'] : []),
      ...lines,
    ].map((line) => `    ${line}`);
    const { program: client = '', time = 0, received } = this.steps.at(-1) ?? {};
    // A client that fails on a packet may be reporting its server's mistake.
    if (received !== undefined && !this.roles?.isServer(client))
      this.addContact(violation, { client, from: time, until: time });
    return violation;
  }

  #addCause(violation: BoundaryViolation, { lines, steps }: Cause): void {
    violation.withDetails(lines.map((line) => `  ${line}`));
    this.causes = [...this.causes, ...steps];
  }

  /** Adds to a violation which servers the client was in contact with, and what last happened to them. */
  protected addContact(violation: BoundaryViolation, period: ClientPeriod): void {
    if (this.roles) this.#addCause(violation, explainContact(this.steps, this.roles, period));
  }

  /** Adds to a violation what last happened to a server and to the leaders between two steps. */
  protected addEvents(
    violation: BoundaryViolation,
    server: string,
    first: number,
    last: number,
  ): void {
    const steps = this.steps.slice(0, last + 1);
    const from = steps[first]?.time ?? 0;
    if (this.roles) this.#addCause(violation, explainServer(steps, this.roles, server, from));
  }

  /** Adds to a violation the model's explanation of the reply to `violating`, if it has one. */
  protected addDiagnosis(
    violation: BoundaryViolation,
    { newModel, calls }: EncodedHistory,
    violating: ClientCall | undefined,
    related: readonly (ClientCall | undefined)[] = [],
  ): void {
    const history = calls.map((call) => historyCallOf(call, (step) => this.steps[step]?.time ?? 0));
    const subject = history[calls.findIndex(({ original }) => original === violating)];
    if (subject === undefined) return;
    const steps: number[] = [];
    const cite = (call: HistoryCall, end: 'startStep' | 'endStep'): string => {
      const step = calls[history.indexOf(call)]?.original[end] ?? 0;
      steps.push(step);
      return formatStepTime(this.steps, step);
    };
    const diagnosis = newModel().diagnose?.(
      history,
      subject,
      {
        start: (call) => cite(call, 'startStep'),
        end: (call) => cite(call, 'endStep'),
        time: formatTime,
      },
      history.filter((_, index) => related.includes(calls[index]?.original)),
    );
    if (diagnosis === undefined) return;
    this.#addCause(violation, { lines: diagnosis.lines, steps });
    if (diagnosis.period) this.addContact(violation, diagnosis.period);
  }

  /**
   * Checks that the clients' history is linearizable. Each partition, such as a key, has a table of calls, and
   * `place.about` names the violating one. A reply that is `impossible` in any order has no row.
   */
  protected checkHistory(callHistory: EncodedHistory): HistoryCheckStats {
    const timeOf = (step = 0): number => this.steps[step]?.time ?? 0;
    const history = historyOf(callHistory, timeOf);
    const options: HistoryOptions = {
      ...(this.historyLimits && { limits: this.historyLimits }),
      showTime: (time) => `${time.toFixed(1)} ms`,
      isOver: () => {
        if (this.signal?.aborted) throw new Stopped();
        return false;
      },
    };
    const outcome = history.check(options);
    if (outcome.verdict !== 'refused') {
      const undecided = +(outcome.verdict === 'undecided');
      return { calls: history.calls - history.unanswered, undecided };
    }
    // The rest explains the violation: it maps the rows of the history's table back to calls and their steps.
    const { violation } = outcome;
    const { clients, partitions, impossible } = history.content;
    const callInvokedAt = (
      client: string | undefined,
      time: number | undefined,
      completed?: number,
    ): ClientCall | undefined => {
      const candidates = callHistory.calls
        .map(({ original }) => original)
        .filter((call) => call.client === client && timeOf(call.startStep) === time);
      // A client may start several calls in one step.
      return candidates.find(({ endStep }) => timeOf(endStep) === completed) ?? candidates[0];
    };
    const table = partitions.get(violation.place.about ?? '');
    const callInRow = (row: number): ClientCall | undefined => {
      const client = clients[table?.client[row] ?? -1];
      // A model may add a synthetic call for an effect that a real call revealed. Both complete at the same time.
      const endsWithRow = ({ original }: EncodedCall): boolean =>
        original.client === client && timeOf(original.endStep) === table?.completed[row];
      return (
        callInvokedAt(client, table?.invoked[row], table?.completed[row])
        ?? callHistory.calls.findLast(endsWithRow)?.original
      );
    };
    const { violating: violatingRow = -1, unexplained = [], writers = [] } = violation.calls ?? {};
    const culprit =
      callInRow(violatingRow) ?? callInvokedAt(impossible?.call.client, impossible?.call.invoked);
    const { length = 0 } = table?.op ?? {}; // The number of rows.
    const rows =
      length <= FEW_CALLS ? Array.from({ length }, (_, row) => row) : [...unexplained, ...writers];
    const step = culprit?.endStep ?? this.steps.length - 1;
    const anomalies = findExplanations(callHistory, step, timeOf, options);
    const shown = [culprit, ...rows.map(callInRow), ...anomalies.map(({ original }) => original)];
    this.causes = shown.flatMap((original) => [original?.startStep ?? -1, original?.endStep ?? -1]);
    violation.place = { ...violation.place, step };
    violation.details = [
      ...violation.details,
      ...anomalies.map(({ original: { client, text, request, startStep }, anomaly }, index) => {
        const call = `${client}'s ${text ?? show(request, 60)} (step ${startStep})`;
        return `    ${index === 0 ? 'The replies are as if' : 'or as if'} ${call} ${anomaly}`;
      }),
    ];
    this.addDiagnosis(violation, callHistory, culprit, shown);
    throw violation;
  }
}
