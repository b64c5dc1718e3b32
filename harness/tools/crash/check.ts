/**
 * # Checking a round of `ironfleet crash`
 *
 * Runs the same commands as a user would: `check-history` on the client histories, `check-trace` on the servers'
 * traces, and `data verify` on their data folders.
 */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import type { Gap } from '../../traces/gaps.ts';
import type { ServiceFolder } from '../local/folder.ts';
import { CLI, type LocalService } from '../local/services.ts';

export interface RoundResult {
  readonly calls: number;
  readonly steps: number;
  readonly restarts: number;
  /** The message of the first check that failed, if any. */
  readonly violation: string | undefined;
  /** What the checks have left out. */
  readonly gaps: readonly Gap[];
}

export async function checkRound(
  { module }: LocalService,
  { servers }: ServiceFolder,
  histories: readonly string[],
): Promise<RoundResult> {
  const moduleArgs = module === undefined ? [] : [module];
  const clock = randomUUID();
  for (const history of histories) setClockId(history, clock);
  const historyCheck =
    histories.length === 0
      ? undefined
      : await runCheck(['check-history'], [...moduleArgs, ...histories], REPORT_GAPS);
  const traceCheck = await runCheck(
    ['check-trace'],
    [...moduleArgs, ...servers.map(({ trace }) => trace)],
    REPORT_GAPS,
  );
  const dataCheck = await runCheck(
    ['data', 'verify'],
    [...moduleArgs, ...servers.map(({ data }) => data)],
  );
  // The histories have the replies that a trace check left unchecked, with their real times.
  const { unchecked } = traceCheck.report;
  const isCovered = ({ text }: Gap): boolean =>
    historyCheck !== undefined && typeof unchecked === 'string' && text.endsWith(unchecked);
  return {
    calls: Number(historyCheck?.report['calls'] ?? 0),
    steps: Number(traceCheck.report['steps'] ?? 0),
    restarts: Number(Object(traceCheck.report['checked'])['B5'] ?? 0),
    violation: historyCheck?.violation ?? traceCheck.violation ?? dataCheck.violation,
    gaps: [...(historyCheck?.gaps ?? []), ...traceCheck.gaps.filter((gap) => !isCovered(gap))],
  };
}

interface Outcome {
  readonly report: Readonly<Record<string, unknown>>;
  readonly violation: string | undefined;
  readonly gaps: readonly Gap[];
}

/** With this, a checker fails only for a violation. Its gaps are in its report. */
const REPORT_GAPS = ['--no-strict'];

const MAX_REPORT_BYTES = 64 * 1024 * 1024;

const NO_REPORT = 'it printed no report';

/** A user's module may log to the same stream, also in JSON. Only a checker's report has one of these lists. */
const REPORT_LINE = /^\{.*"(?:gaps|problems)":\[.*\}$/gm;

export function reportIn(stdout: string): object | undefined {
  const line = stdout.match(REPORT_LINE)?.at(-1);
  return line === undefined ? undefined : JSON.parse(line);
}

/** Runs a command that checks files. */
const runCheck = (
  command: readonly string[],
  files: readonly string[],
  flags: readonly string[] = [],
): Promise<Outcome> =>
  new Promise((resolve) => {
    const args = [CLI, ...command, ...flags, '--json', ...files];
    const options = { maxBuffer: MAX_REPORT_BYTES };
    execFile(process.execPath, args, options, (error, stdout, stderr) => {
      const found = reportIn(stdout);
      const report = Object(found);
      const { refusal, problems, gaps = [] } = report;
      const reason =
        refusal?.message ?? refusal?.clause ?? problems?.join('\n') ?? (stderr || NO_REPORT);
      const rerunHint = `  See it again: ironfleet ${[...command, ...files].join(' ')}`;
      resolve({
        report,
        gaps: gaps.map(({ text }: Gap) => ({
          text: `in ${command.join(' ')}, ${text}`,
          remedy: 'Try other values of --rate and --cycles',
        })),
        violation:
          error === null && found
            ? undefined
            : `${command.join(' ')} failed: ${reason}\n${rerunHint}`,
      });
    });
  });

const NEWLINE = 0x0a;

/**
 * Adds a clock id to a history's header, unless it has one. Histories can be combined only if their clock ids match,
 * and only the caller can know that the machine did not reboot between them.
 */
export function setClockId(path: string, clock: string): void {
  const history = readFileSync(path);
  const end = history.indexOf(NEWLINE);
  const header = JSON.parse(history.toString('utf8', 0, end));
  if (header.clock !== undefined) return;
  const newHeader = Buffer.from(JSON.stringify({ ...header, clock }));
  writeFileSync(path, Buffer.concat([newHeader, history.subarray(end)]));
}
