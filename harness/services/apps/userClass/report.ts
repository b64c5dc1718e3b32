/** # The result of a campaign of a service class, as text */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { plural, showCount } from '../../../../impl/support/counts.ts';
import { withSlashes } from '../../../../impl/support/slashes.ts';
import { asTextOrBytes } from '../../../../refinement/apps/decoded.ts';
import { toBytes } from '../../../../refinement/framework/byteStrings.ts';
import { show } from '../../../../spec/framework/difference.ts';
import type { ClassCampaign, Finding } from './classCampaign.ts';
import { ClassViolation } from './guardedClass.ts';
import { RULES } from './rules.ts';
import type { ClassEvent } from './transcript.ts';

const MAX_SHOWN_LENGTH = 200;
const MAX_SHOWN_EVENTS = 20;

export function showRequest(request: Uint8Array): string {
  const value = asTextOrBytes(toBytes(request));
  const isOneLine = typeof value === 'string' && /^.+$/.test(value);
  return isOneLine && value.length <= MAX_SHOWN_LENGTH ? value : show(value, MAX_SHOWN_LENGTH);
}

const callSiteOf = ({ violation }: Finding): string | undefined =>
  violation instanceof ClassViolation ? violation.evidence.source : undefined;

/** The `file:line` of the call or the throw, or else of the method, if the module defines it exactly once. */
export function locate(finding: Finding, module: string): string | undefined {
  // `module` is the current version, so it cannot locate a method of the previous one.
  if (callSiteOf(finding) || finding.check === 'previous') return callSiteOf(finding);
  const definition = new RegExp(`^[\\w\\s]*\\*?\\b${finding.violation.place.action}(?:\\(| =|:)`);
  const lines = readFileSync(module, 'utf8')
    .split('\n')
    .flatMap((line, index) => (definition.test(line) ? [index + 1] : []));
  return lines.length === 1 ? `${withSlashes(relative('.', module))}:${lines[0]}` : undefined;
}

/** What the first `restore` event means in each check. */
const CHANGES: Readonly<Record<string, string>> = {
  upgrade: 'upgrade',
  upgraded: 'upgrade',
  upgradedState: 'upgrade',
  rollback: 'rollback',
};

export function formatFinding(finding: Finding, module: string, isFull = false): string {
  const { check, events, violation } = finding;
  const firstRestore = events.findIndex(({ type }) => type === 'restore');
  const describe = (event: ClassEvent, index: number): string =>
    event.type === 'ask'
      ? `${event.isMalformed ? 'malformed request' : 'request'}  ${showRequest(event.request)}`
      : (index === firstRestore && CHANGES[check]) || 'snapshot and restart';
  const rows = events.map(
    (event, index) => `${`${index + 1}`.padStart(5)}  ${describe(event, index)}`,
  );
  // A sequence that changes module state for good fails only once, so it cannot be shrunk. Its steps after the
  // violation are hidden instead.
  const end =
    !isFull && violation.clause === RULES.deterministic.clause ? violation.place.step : rows.length;
  const start = isFull ? 0 : Math.max(0, end - MAX_SHOWN_EVENTS);
  const omitted = (count: number) =>
    count > 0 ? [`    …  ${plural(count, 'step')}, which replay --full shows`] : [];
  const method = callSiteOf(finding) ? undefined : locate(finding, module);
  const title = check === 'previous' ? 'The previous version fails by itself' : 'Counterexample';
  return [
    `${title}, ${rows.length === 0 ? 'in the initial state' : `in ${plural(rows.length, 'step')}`}:`,
    ...omitted(start),
    ...rows.slice(start, end),
    ...omitted(rows.length - end),
    violation.message,
    ...(method ? [`    ${violation.place.action}: ${method}`] : []),
  ].join('\n');
}

export function uncheckedBy(
  { current, previous, tally }: ClassCampaign,
  maxLength: number,
): readonly string[] {
  return [
    `requests that the generator never makes, and sequences of over ${plural(maxLength, 'step')} (--steps)`,
    tally.malformed === 0 && 'malformed requests, which need more sequences (--runs)',
    'input from environment variables, files or the machine',
    !current.application && 'whether the replies are right (export an `application`)',
    current.service.limitedTo && 'a state that fills its budget',
    previous
      && 'a change of Node or of shared dependencies, which are part of the code: both versions ran with the same',
    previous ? 'changes in files that both versions import' : 'upgrades and rollbacks (--previous)',
  ].filter((text) => typeof text === 'string');
}

export function formatTally({ tally, previous }: ClassCampaign): string {
  const { sequences, requests, malformed, restarts, comparisons } = tally;
  return [
    plural(sequences, 'sequence'),
    `${plural(requests, 'request')} (${showCount(malformed)} malformed)`,
    plural(restarts, 'restart'),
    ...(previous ? [`${plural(comparisons, 'comparison')} of the versions`] : []),
  ].join(', ');
}

const CLEAN_STOPS = 'clean stops: of all servers together, or with no requests meanwhile';

/** Scripts identify a deployment by its name in the JSON report, so only the text has the full condition. */
const titleOf = (name: string): string => name.replace(/clean stops.*/, CLEAN_STOPS);

export function formatDeployments({ deployments, findings, previous }: ClassCampaign): string {
  const indent = ' '.repeat(11);
  const rows = deployments.flatMap(({ name, verdict, because }) => [
    `  ${verdict.padEnd(7)}  ${titleOf(name)}`,
    ...findings
      .filter(({ check }) => because.some((each) => each === check))
      .map(
        ({ check, violation }) =>
          `${indent}✗ ${check === 'previous' ? 'previous version: ' : ''}${violation.clause}`,
      ),
    ...(verdict === 'BLOCKED'
      ? [
          `${indent}Servers refuse it. The next rows are for the old logic with the raised`,
          `${indent}number, and ${CLEAN_STOPS}.`,
        ]
      : []),
  ]);
  if (rows.length > 0 && !previous?.request)
    rows.push('The previous version exports no `request`, so all requests count as old ones.');
  return rows.join('\n');
}

export function formatViolations({ findings, deployments, current }: ClassCampaign): string {
  const name = current.service.serviceName;
  if (deployments.length === 0)
    return `REFUSED: ${name} violates "${findings[0]?.violation.clause}"`;
  // The first three deployments are the upgrades: after clean stops, after a crash, and rolling.
  const [clean, crash, rolling] = deployments.map((each) => each.verdict);
  if (clean === 'UNKNOWN') return `REFUSED: no upgrade of ${name} is known to be safe.`;
  if (clean === 'UNSAFE') return `REFUSED: no upgrade of ${name} is safe.`;
  if (rolling === 'SAFE') return `REFUSED: an upgrade of ${name} is safe, but not every rollback.`;
  const condition =
    crash === 'SAFE' ? 'all servers stopped together, or no requests meanwhile' : CLEAN_STOPS;
  return `REFUSED: an upgrade of ${name} is safe only with ${condition}.`;
}
