import { expect, test } from 'vitest';
import { CounterService } from '../../../impl/apps/counter.ts';
import * as rslModes from '../../../protocol/rsl/configuration.ts';
import * as shtModes from '../../../protocol/sht/configuration.ts';
import { lockRefinement } from '../../../refinement/lock/service.ts';
import { replicaRefinement } from '../../../refinement/rsl/host.ts';
import { summaryRefinement as rslSummary } from '../../../refinement/rsl/summary.ts';
import { shtRefinement } from '../../../refinement/sht/service.ts';
import { summaryRefinement as shtSummary } from '../../../refinement/sht/summary.ts';
import { counter } from '../../../spec/apps/counter.ts';
import { lockSubjects } from './lock.ts';
import { rslSubjects } from './rsl.ts';
import { shtSubjects } from './sht.ts';

const hosts = ['a', 'b', 'c'];
const COUNTER = { service: CounterService, application: counter };

/** True unless `choiceOf` declines the action without reading the step, whose parts throw when they are read. */
function mayInfer(choiceOf, action: string): boolean {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  try {
    return choiceOf?.({ action, before: proxy, sends: proxy, impl: proxy }) !== undefined;
  } catch {
    return true;
  }
}

const inferredBy = ({ protocol, choiceOf }): string[] =>
  protocol.actions
    .filter(({ name, choices }) => choices !== undefined && mayInfer(choiceOf, name))
    .map(({ name }) => name);

test.each([
  {
    service: 'the lock',
    subjects: lockSubjects,
    refinements: lockSubjects.map(({ mode }) =>
      lockRefinement(hosts, { maxEpoch: 9, retryPeriod: 1, ...mode }),
    ),
  },
  {
    service: 'RSL',
    subjects: rslSubjects,
    refinements: [replicaRefinement, rslSummary].flatMap((refinement) => [
      refinement(COUNTER, hosts, rslModes.COMPATIBLE),
      refinement(COUNTER, hosts, { ...rslModes.DEFAULT, durable: false }),
      refinement(COUNTER, hosts, rslModes.DEFAULT, { founders: 1, administrators: [] }),
    ]),
  },
  {
    service: 'SHT',
    subjects: shtSubjects,
    refinements: [shtRefinement, shtSummary].flatMap((refinement) => [
      refinement({ hosts }, shtModes.COMPATIBLE),
      refinement({ hosts, durable: true }, shtModes.DEFAULT),
    ]),
  },
])(
  '`inferredChoices` of $service has each action whose choice B1 infers',
  ({ subjects, refinements }) => {
    const inferred = new Set(refinements.flatMap(inferredBy));
    for (const { inferredChoices = {} } of subjects)
      expect(new Set(Object.keys(inferredChoices))).toEqual(inferred);
  },
);
