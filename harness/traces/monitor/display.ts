/**
 * # The monitor's progress display
 *
 * On a terminal it redraws a small table. Otherwise it prints a line of text or JSON every few seconds.
 */
import { plural, showCount } from '../../../impl/support/counts.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import type { ServerProgress } from './liveCheck.ts';

/** The totals checked so far. */
export interface MonitorProgress {
  readonly service: string | undefined;
  readonly steps: number;
  /** The recent rate. */
  readonly stepsPerSecond: number;
  readonly servers: readonly ServerProgress[];
}

interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/** A lag below this is shown as "up to date". */
const UP_TO_DATE_MS = 1_000;

/** Seconds between progress updates. */
const TERMINAL_PERIOD = 0.5;
const PLAIN_PERIOD = 5;

export class Display {
  /** Seconds between progress updates. */
  readonly period: number;
  readonly #output: Output;
  readonly #json: boolean;
  readonly #redraws: boolean;
  /** The number of terminal lines that the next update replaces. */
  #lines = 0;

  constructor(output: Output, json: boolean) {
    this.#output = output;
    this.#json = json;
    this.#redraws = !json && output.isTTY === true;
    this.period = this.#redraws ? TERMINAL_PERIOD : PLAIN_PERIOD;
  }

  show(progress: MonitorProgress): void {
    if (this.#json) this.#print([JSON.stringify(progressJson(progress))]);
    else if (!this.#redraws)
      this.#print([
        `${timestamp()}  ${[formatSummary(progress), ...formatWarnings(progress)].join('; ')}`,
      ]);
    else {
      this.clear();
      const width = (this.#output.columns ?? 80) - 1;
      const lines = [
        `${progress.service ?? 'The monitor'}: ${formatSummary(progress)}`,
        ...formatTable(progress),
      ];
      this.#print(lines.map((line) => terminalLine(line).slice(0, width)));
      this.#lines = lines.length;
    }
  }

  logEvent(server: string, event: string): void {
    this.clear();
    this.#print([
      this.#json ? JSON.stringify({ server, event }) : `${timestamp()}  ${server} ${event}`,
    ]);
  }

  /** Erases the last table from the terminal. */
  clear(): void {
    if (this.#lines > 0) this.#output.write(`\u001b[${this.#lines}A\u001b[J`);
    this.#lines = 0;
  }

  #print(lines: readonly string[]): void {
    this.#output.write(lines.map((line) => `${terminalLine(line)}\n`).join(''));
  }
}

const timestamp = (): string => new Date().toTimeString().slice(0, 8);

const maxLagSeconds = ({ servers }: MonitorProgress): number =>
  Math.max(0, ...servers.filter(isFollowed).map(({ behindMs }) => behindMs / 1_000));

const isFollowed = ({ problem, ended }: ServerProgress): boolean => problem === undefined && !ended;

function formatSummary(progress: MonitorProgress): string {
  const { steps, stepsPerSecond } = progress;
  if (steps === 0) return 'no step is recorded yet';
  return `${plural(steps, 'step')} checked, all allowed; ${showCount(stepsPerSecond)} a second; ${formatLag(maxLagSeconds(progress))}`;
}

const formatLag = (seconds: number): string =>
  seconds * 1_000 < UP_TO_DATE_MS ? 'up to date' : `${showCount(seconds)} s behind`;

const formatWarnings = ({ servers }: MonitorProgress): readonly string[] =>
  servers.flatMap((server) => {
    const warning = server.problem ?? formatWait(server);
    return warning === undefined ? [] : [`${server.name} ${warning}`];
  });

/** Short waits for another trace are normal, so only long ones are shown. */
const formatWait = ({ waitsFor, behindMs }: ServerProgress): string | undefined =>
  waitsFor === undefined || behindMs < UP_TO_DATE_MS
    ? undefined
    : `waits for the trace of ${waitsFor}`;

function formatTable({ servers }: MonitorProgress): readonly string[] {
  const rows = servers.map((server) => {
    const { name, steps, behindMs, behindBytes = 0, ended, problem } = server;
    const isLate = behindMs >= UP_TO_DATE_MS && behindBytes > 0;
    const size = isLate ? ` (${showCount(behindBytes / 1024)} KiB)` : '';
    const status = ended
      ? 'stopped'
      : (formatWait(server) ?? `${formatLag(behindMs / 1_000)}${size}`);
    return [name, plural(steps, 'step'), problem ?? status];
  });
  const widths = [0, 1].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map(
    ([name = '', steps = '', status]) =>
      `  ${name.padEnd(widths[0] ?? 0)}  ${steps.padStart(widths[1] ?? 0)}  ${status}`,
  );
}

const progressJson = (progress: MonitorProgress) => ({
  steps: progress.steps,
  stepsPerSecond: Math.round(progress.stepsPerSecond),
  secondsBehind: roundToTenths(maxLagSeconds(progress)),
  servers: progress.servers.map(({ behindMs, problem, ...server }) => ({
    ...server,
    trouble: problem,
    secondsBehind: roundToTenths(behindMs / 1_000),
  })),
});

const roundToTenths = (value: number): number => Math.round(value * 10) / 10;
