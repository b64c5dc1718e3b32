/** # Sends each of the `requests` once, in order, and shows what happens */
import { plural } from '../../../impl/support/counts.ts';
import type { SerialReport } from '../../campaign/services.ts';
import { runIsolated } from '../behaviour.ts';
import type { ProgramSystem } from '../programSystem.ts';
import type { DeploymentScenario } from '../scenario.ts';
import type { CancelSignal, Coroutine } from '../worldThread.ts';
import { RequestChecker } from './requestChecker.ts';
import { isAsIntended } from './requestGaps.ts';
import { BURST_SIZE, scenarioOf } from './requestPlan.ts';
import type { RequestsDescription } from './requests.ts';
import { NEVER_LISTENED } from './transcript.ts';

/** For the start of the programs, and for each request. */
const MAX_LINES = 200;

export function* runOnce(
  programs: ProgramSystem<DeploymentScenario>,
  requests: RequestsDescription,
  counts: DeploymentScenario['counts'],
  seed: number,
  signal: CancelSignal,
): Coroutine<SerialReport> {
  const calls = requests.concurrent.map((_, index) => ({
    client: `client${1 + (index % BURST_SIZE)}`,
    request: { index, copy: 0 },
    round: index,
  }));
  const scenario = {
    ...scenarioOf(requests, { counts, leftOut: [] }, calls),
    order: { switches: [] },
  };
  const { checker, violation } = yield* runIsolated(programs, scenario, seed, signal);
  if (!(checker instanceof RequestChecker)) throw new TypeError('expected a checker of requests');
  const transcript = checker.transcript(MAX_LINES);
  const exchanges = checker.exchanges('setup', 'concurrent', 'after');
  const unanswered = checker.unansweredCall;
  const failed = exchanges
    .filter((each) => !isAsIntended(each, requests))
    .map(({ name }) => `  ${name}`);
  const total = [requests.setup ?? [], requests.concurrent, requests.after ?? []].flat().length;
  const successes = exchanges.length - failed.length;
  const isSuccess = successes === total && violation === undefined;
  const conclusion = [
    `${successes} of ${plural(total, 'request')} succeeded.${failed.length > 0 ? ' These did not:' : ''}`,
    ...failed,
    ...(isSuccess ? ['No race was looked for. To do that, omit --once.'] : []),
  ];
  const sections = [
    [transcript.formatStart()],
    ...(checker.hasSent || violation ? [] : [[NEVER_LISTENED]]),
    ...exchanges.map((each) => [transcript.format(each)]),
    ...(unanswered ? [[unanswered.text, ...transcript.linesFrom(unanswered.startStep)]] : []),
    ...(violation ? [[violation.message]] : []),
    conclusion,
  ];
  return { text: sections.map((lines) => lines.join('\n')).join('\n\n'), isSuccess };
}
