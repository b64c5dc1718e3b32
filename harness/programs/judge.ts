/** # What is checked of the steps of any programs */
import { RuntimeViolation, type StepLocation } from '../../refinement/framework/violation.ts';
import { show } from '../../spec/framework/difference.ts';
import type { BehaviourOutcome } from '../search/campaign/behaviour.ts';
import type { AddCount } from '../search/campaign/gaps.ts';
import type { HistoryCheckStats } from '../simulation/historyRecorder.ts';
import type { Moment } from './description.ts';
import { type Calls, type Encoded, explanations, historyOf, type Made } from './history.ts';
import type { Output, SavedFiles, Step } from './world/messages.ts';

export interface Observation extends Moment {
  readonly step: number;
  readonly name: string;
  readonly value: unknown;
  /** For a new result of the view: the one before it. */
  readonly previous?: unknown;
}

/** What a behaviour was checked for. */
export type Summary = Pick<BehaviourOutcome, 'checked' | 'sometimes' | 'promise' | 'testimony'>;

/** How many of its last lines a refusal shows of a program that has ended. */
const LAST_LINES = 5;

/** If a refused history has no more calls, all are shown. */
const FEW_CALLS = 5;

/** Its methods throw a BoundaryRefusal at what is not allowed. */
export abstract class Judge {
  readonly steps: Step[] = [];
  /** Those that were allowed, and the state of the specification before the first and after each. */
  readonly observations: Observation[] = [];
  readonly states: unknown[] = [];
  /** The observation that was refused. */
  refused: Observation | undefined;
  /** The earlier steps that a refusal is about. */
  causes: readonly number[] = [];
  /** By the client and its number for the call. */
  protected readonly calls = new Map<string, Made>();

  /** The world has come to this time. Gives the next one at which to look at the latest, or nothing at the end. */
  abstract reach(time: number): number | undefined;

  /** Checks what can only be checked at the end. */
  abstract finish(filesOf: (machine: string) => SavedFiles): void;

  abstract summary(): Summary;

  protected abstract hear(step: Step, output: Output): void;

  tellState(_state: unknown): string {
    return '';
  }

  /** A new result of the view, for the row of its step. */
  formatView({ value }: Observation): string {
    return `has the view ${this.tellState(value)}`;
  }

  /** Counts what only this judge knows of the gaps of a campaign. */
  countExercised(_count: AddCount): void {}

  take(step: Step): void {
    const number = this.steps.push(step) - 1;
    const { program: client } = step;
    for (const output of step.output) {
      if (output.type === 'refused') throw this.refuseProgram(output.clause, output.detail);
      if (output.type === 'call')
        this.calls.set(`${client} ${output.call}`, {
          client,
          request: output.value,
          text: output.text,
          began: number,
        });
      if (output.type === 'reply') {
        const end = { ended: number, reply: output.value };
        Object.assign(this.calls.get(`${client} ${output.call}`) ?? {}, end);
      }
      this.hear(step, output);
    }
  }

  protected placeOf(step: number): StepLocation {
    const { program: host = '', action = '' } = this.steps[step] ?? {};
    return { host, step, action };
  }

  /** The last lines that the programs of a machine have printed. */
  lastLines(name: string, count: number): readonly string[] {
    return this.steps
      .flatMap(({ program, output }) => (program === name ? output : []))
      .flatMap((each) => (each.type === 'line' ? [each.text] : []))
      .slice(-count);
  }

  /** The refusal of the latest step. */
  protected refuseProgram(clause: string, detail: readonly string[]): RuntimeViolation {
    const refusal = new RuntimeViolation(this.placeOf(this.steps.length - 1), { failed: clause });
    const lines = this.lastLines(refusal.place.host, LAST_LINES).map((line) => `  ${line}`);
    refusal.story = [...detail, ...(lines.length > 0 ? ['It printed last:'] : []), ...lines].map(
      (line) => `    ${line}`,
    );
    return refusal;
  }

  /** Checks what clients saw. */
  protected checkHistory(seen: Calls): HistoryCheckStats {
    const timeOf = (step = 0): number => this.steps[step]?.time ?? 0;
    const history = historyOf(seen, timeOf);
    const outcome = history.check({ showTime: (time) => `${time.toFixed(1)} ms` });
    if (outcome.verdict !== 'refused') {
      const undecided = +(outcome.verdict === 'undecided');
      return { calls: history.calls - history.unanswered, undecided };
    }
    const { refusal } = outcome;
    const { clients, partitions, impossible } = history.content;
    const madeAt = (client: string | undefined, time: number | undefined): Made | undefined =>
      seen.calls.find(({ made }) => made.client === client && timeOf(made.began) === time)?.made;
    const table = partitions.get(refusal.place.about ?? '');
    const madeIn = (row: number): Made | undefined => {
      const client = clients[table?.client[row] ?? -1];
      // A model may add a call for what another call has shown. Then both end together.
      const endsThen = ({ made }: Encoded): boolean =>
        made.client === client && timeOf(made.ended) === table?.completed[row];
      return madeAt(client, table?.invoked[row]) ?? seen.calls.findLast(endsThen)?.made;
    };
    const { refused = -1, unexplained = [], writers = [] } = refusal.calls ?? {};
    const last = madeIn(refused) ?? madeAt(impossible?.call.client, impossible?.call.invoked);
    const { length = 0 } = table?.op ?? {};
    const rows =
      length <= FEW_CALLS ? Array.from({ length }, (_, row) => row) : [...unexplained, ...writers];
    const step = last?.ended ?? this.steps.length - 1;
    const explained = explanations(seen, step, timeOf);
    const shown = [last, ...rows.map(madeIn), ...explained.map(({ made }) => made)];
    this.causes = shown.flatMap((made) => [made?.began ?? -1, made?.ended ?? -1]);
    refusal.place = { ...refusal.place, step };
    refusal.story = [
      ...refusal.story,
      ...explained.map(({ made: { client, text, request, began }, mistake }, at) => {
        const call = `${client}'s ${text ?? show(request, 60)} (step ${began})`;
        return `    ${at === 0 ? 'The replies are as if' : 'or as if'} ${call} ${mistake}`;
      }),
    ];
    throw refusal;
  }
}
