/**
 * # The verdict on a service class
 *
 * A *caveat* is something that may break a replicated service, although no check has failed. Each makes the verdict NOT
 * GREEN, until the user accepts it by name in `ignore`.
 */
import { win32 } from 'node:path';
import type { CoverageGap } from '../../../campaign/coverage/gaps.ts';
import { STRICT_OFF } from '../../../campaign/report.ts';
import { type CampaignVerdict, decideVerdict } from '../../../campaign/verdict.ts';
import type { ClassCampaign } from './classCampaign.ts';
import { formatRead, type Read } from './environment.ts';
import { formatViolations, showRequest } from './report.ts';

interface Caveat extends CoverageGap {
  /** Its name in `ignore`. A caveat that a longer campaign removes has none. */
  readonly name: string | undefined;
}

const caveat = (text: string, name?: string): Caveat => ({ text, name, isFatal: false });

/** The name has no line and no folder, so that it survives edits and does not depend on the working folder. */
function readCaveat(read: Read): Caveat {
  const file = read.source && win32.basename(read.source).replace(/(?::\d+)+$/, '');
  const text = `the service calls ${formatRead(read)} (no effect on a reply or state was seen)`;
  return caveat(text, file ? `${read.callee} in ${file}` : read.callee);
}

function caveatsOf(campaign: ClassCampaign): readonly Caveat[] {
  const { seen, tally, ambiguousRequest, findings, reads, version } = campaign;
  // A read without a source is a library's, in a callback.
  const located = reads.filter(({ source }) => source !== undefined);
  const isConstant = seen.states.size < 2;
  const isVacuous = isConstant && seen.replies.size < 2;
  const vacuity = `no request changed the snapshot or got another reply, so the service may reject the generator's requests`;
  return [
    isVacuous && { ...caveat(vacuity), isFatal: true },
    ...(located.length > 0 ? located : reads).map(readCaveat),
    isConstant && !isVacuous && caveat('no request changed the snapshot', 'constant state'),
    tally.restarts === 0 && caveat('the service was never restarted, so run more sequences'),
    // The only finding that is no violation is `lateRollback`: see `ClassCampaign.hasFailed`.
    findings.length > 0
      && caveat('a rollback after new requests is unsafe', `rollback from version ${version}`),
    ambiguousRequest
      && caveat(
        `the previous version executes the new request ${showRequest(ambiguousRequest)} differently; `
          + 'if old clients can send it, add it to their generator',
        `new requests of version ${version}`,
      ),
  ].filter((each) => typeof each === 'object');
}

interface VerdictOptions {
  readonly strict: boolean | undefined;
  readonly isInterrupted: boolean;
  /** Returns the instruction to pass this array literal as `ignore`. */
  formatIgnore(names: string): string;
}

export function assessClass(
  campaign: ClassCampaign,
  { strict, isInterrupted, formatIgnore }: VerdictOptions,
): { verdict: CampaignVerdict; caveats: readonly string[]; conclusion: string } {
  const { hasFailed, current, deployments } = campaign;
  const { ignore = [], service } = current;
  const unchecked = hasFailed
    ? []
    : caveatsOf(campaign).filter(({ name }) => name === undefined || !ignore.includes(name));
  const verdict = decideVerdict({ hasViolation: hasFailed, isInterrupted, unchecked, strict });
  const caveats = unchecked.map(({ text }) => text);
  if (hasFailed) return { verdict, caveats, conclusion: formatViolations(campaign) };
  if (isInterrupted)
    return { verdict, caveats, conclusion: 'NOT GREEN: the campaign was interrupted.' };
  const names = unchecked.flatMap(({ name }) => name ?? []);
  const literal = `[${[...new Set([...ignore, ...names])].map((name) => `'${name}'`).join(', ')}]`;
  const upgrade = deployments.length > 0 ? ', and the upgrade is safe' : '';
  const green = `GREEN: ${service.serviceName} kept all rules for a service${upgrade}.`;
  const lines = [
    ...(verdict === 'green' ? [green] : []),
    ...(caveats.length > 0
      ? [`${verdict === 'green' ? STRICT_OFF : 'NOT GREEN:'} ${caveats.join('; ')}.`]
      : []),
    ...(names.length > 0 ? [`If that is harmless, ${formatIgnore(literal)}`] : []),
  ];
  return { verdict, caveats, conclusion: lines.join('\n') };
}
