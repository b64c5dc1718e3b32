/** # What happened while a request was handled: its response, and the programs' logs and statements */
import { plural } from '../../../impl/support/counts.ts';
import type { DatabaseKind } from '../databases/definitions.ts';
import { limitationIn, logLineOf } from '../programChecker.ts';
import { isSetup, summarize } from '../statementSummary.ts';
import { type TrafficStatement, trafficOf } from '../statements.ts';
import type { ProgramStep } from '../worldMessages.ts';
import { type HttpExchange, REQUEST_CLIENTS } from './requestPlan.ts';
import { excerpt } from './requests.ts';

export const NEVER_LISTENED = 'No request was sent, because the server never listened on a port.';

const MAX_LINE_LENGTH = 1_000;
const MAX_RESULT_LENGTH = 200;

type KindOf = (program: string) => DatabaseKind | undefined;

/** Replaces consecutive copies of a line, as from a loop that retries, with one. */
function foldRepeats(lines: readonly string[]): readonly string[] {
  const runs: { readonly line: string; count: number }[] = [];
  for (const line of lines) {
    const last = runs.at(-1);
    if (last?.line === line) last.count++;
    else runs.push({ line, count: 1 });
  }
  return runs.map(({ line, count }) => (count > 1 ? `${line} (${count} times)` : line));
}

/** Keeps the first and the last lines, since an error is usually in one of them. */
function shorten(lines: readonly string[], maxLines: number): readonly string[] {
  if (lines.length <= maxLines) return lines;
  const half = maxLines / 2;
  const omitted = plural(lines.length - maxLines, 'line');
  return [...lines.slice(0, half), `… ${omitted}`, ...lines.slice(-half)];
}

/** A query about the schema or the session is left out, unless it fails. */
function formatStatement(kind: DatabaseKind, { text, parameters, result }: TrafficStatement) {
  const summary = summarize(kind, text, parameters);
  // Clients of Redis expect that older servers reject SETINFO.
  const hasFailed = result?.outcome === 'error' && !/^client setinfo/i.test(text);
  if (isSetup(kind, summary) && !hasFailed) return [];
  return [`${summary} → ${excerpt(result?.text ?? 'no result', MAX_RESULT_LENGTH)}`];
}

/** The transcripts of a behaviour whose requests do not overlap. */
export class Transcript {
  readonly #steps: readonly ProgramStep[];
  readonly #kindOf: KindOf;
  readonly #maxLines: number;
  readonly #statementsByStep: Map<number, TrafficStatement[]>;

  /** `maxLines` is an even number, and applies to each request. */
  constructor(steps: readonly ProgramStep[], kindOf: KindOf, maxLines: number) {
    this.#steps = steps;
    this.#kindOf = kindOf;
    this.#maxLines = maxLines;
    this.#statementsByStep = Map.groupBy(trafficOf(steps).statements, ({ step }) => step);
  }

  /** The lines from a step until the next request is sent, so with the work that continues after a response. */
  linesFrom(start: number): readonly string[] {
    const next = this.#steps.findIndex(
      ({ output }, index) => index > start && output.some(({ type }) => type === 'call'),
    );
    const lines = this.#steps
      .slice(start, next < 0 ? undefined : next)
      .flatMap((step, index) =>
        this.#textsOf(step, start + index).map((text) => `${step.program}: ${text}`),
      );
    return shorten(foldRepeats(lines), this.#maxLines).map(
      (line) => `  ${line.slice(0, MAX_LINE_LENGTH)}`,
    );
  }

  formatStart(): string {
    return ['Start', ...this.linesFrom(0)].join('\n');
  }

  format({ planned, name, reply, body = '', failure, startStep }: HttpExchange): string {
    const response = reply ? `${reply.status} ${excerpt(body, body.length)}` : `none: ${failure}`;
    return [
      `${name} (${planned.request.part})`,
      ...this.linesFrom(startStep),
      `  response: ${response.trim()}`,
      ...(reply?.error === undefined ? [] : [`  \`compare\` failed: ${reply.error}`]),
    ].join('\n');
  }

  #textsOf({ program, output }: ProgramStep, index: number): readonly string[] {
    const kind = this.#kindOf(program);
    const limitations = output
      .flatMap((each) => limitationIn(each) ?? [])
      .map((text) => `(${text})`);
    if (kind !== undefined) {
      const statements = this.#statementsByStep.get(index) ?? [];
      return [...statements.flatMap((each) => formatStatement(kind, each)), ...limitations];
    }
    const isClient = REQUEST_CLIENTS.includes(program);
    const texts = output.flatMap((each) => {
      if (each.type === 'line') return logLineOf(each.text.trimEnd()).filter(Boolean);
      if (each.type === 'request') return `(receives ${each.request.method} ${each.request.path})`;
      if (each.type === 'exit') return isClient ? [] : `(${each.text})`;
      return each.type === 'note' && each.text.startsWith('cannot ') ? `(${each.text})` : [];
    });
    return [...limitations, ...texts];
  }
}
