/** # Formats a deployment, a program and a regression */
import { plural, showCount } from '../../../impl/support/counts.ts';
import { formatCall } from './calls.ts';
import { durationOf, type Outcome, type Regression } from './rule.ts';
import { type ComparisonScenario, type Load, roundTripMs, type Setup } from './scenario.ts';

const formatMs = (ms: number): string => `${ms < 100 ? Number(ms.toFixed(2)) : showCount(ms)} ms`;

const listOf = (parts: readonly (string | false)[]): string => parts.filter(Boolean).join(', ');

export const formatSetup = (setup: Setup): string =>
  listOf([
    `${plural(setup.servers, 'server')} ${formatMs(setup.serverMs)} apart`,
    `the client ${formatMs(setup.clientMs)} away`,
    `flushes of ${formatMs(setup.flushMs)}`,
    setup.megabits !== undefined && `${setup.megabits} Mbit/s`,
    setup.hasUsers ? 'users' : setup.tls && 'TLS',
    `locks of ${formatMs(setup.lockTtlMs)}`,
    setup.upgraded !== 'all' && `only the ${setup.upgraded} are upgraded`,
  ]);

function formatPattern({ pattern, count }: Load): string {
  const calls = plural(count, 'call');
  if (pattern.type === 'burst') return `${calls} at once`;
  if (pattern.type === 'workers') return `${calls} by ${plural(pattern.workers, 'worker')}`;
  return `${calls}, one every ${formatMs(pattern.gapMs)}`;
}

const formatLoad = (load: Load, { redisAt }: Setup): string =>
  `round ${load.round}${load.delayMs > 0 ? ` + ${formatMs(load.delayMs)}` : ''}: `
  + listOf([
    load.client === 'redis'
      ? `${plural(load.connections, 'Redis connection')} to the ${redisAt}`
      : load.client,
    `${formatPattern(load)} (${[...new Set(load.operations)].join(' ')})`,
    load.timeoutMs !== undefined && `timeouts of ${formatMs(load.timeoutMs)}`,
    load.longShare > 0 && `${100 * load.longShare} % with ${showCount(load.longBytes)} bytes`,
    load.restrictedShare > 0 && `${100 * load.restrictedShare} % restricted`,
    load.operations.some((op) => op.endsWith('Many')) && `${load.width} keys in a batch`,
  ]);

function formatOutcome(outcome: Outcome): string {
  const { error } = outcome;
  const duration = durationOf(outcome);
  if (error === undefined) return `succeeded, ${formatMs(duration)}`;
  return Number.isFinite(duration) ? `failed after ${formatMs(duration)}: ${error}` : error;
}

export function formatRegression(
  { setup, calls: loads }: ComparisonScenario,
  { call, earlier, later, boundMs }: Regression,
): readonly string[] {
  const timed =
    call.load.pattern.type === 'arrivals'
      ? ', beside the earlier call at the same percentile'
      : ', which ends last; the times are those of its whole load';
  const lines = loads.map((load) => `${load === call.load ? '>' : ' '} ${formatLoad(load, setup)}`);
  return [
    ...lines.map((line, index) => `${index === 0 ? 'program' : '       '} ${line}`),
    `call      ${formatCall(call)} of the marked load${boundMs === undefined ? '' : timed}`,
    `earlier   ${formatOutcome(earlier)}`,
    `later     ${formatOutcome(later)}`,
    ...(boundMs === undefined
      ? []
      : [`bound     ${formatMs(boundMs)}, with a round trip of ${formatMs(roundTripMs(setup))}`]),
  ].map((line) => `    ${line}`);
}
