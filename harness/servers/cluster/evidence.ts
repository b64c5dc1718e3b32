/** # Checks the files that simulated servers leave behind, as `check-trace` and `data verify` do for real servers */

import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, sep } from 'node:path';
import { DamagedStore } from '../../../impl/storage/manifest.ts';
import { removeTree } from '../../../impl/storage/removePath.ts';
import { storeServiceWithLimits } from '../../../impl/store/machine/store.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import {
  BoundaryViolation,
  RecoveryViolation,
  RuntimeViolation,
  type StepLocation,
} from '../../../refinement/framework/violation.ts';
import { LIMITS, storeWithLimits } from '../../../spec/apps/store.ts';
import type { System } from '../../models/system.ts';
import { HOME, type ProgramStep, RECORDS, type SavedFiles } from '../../programs/worldMessages.ts';
import { replicaStores } from '../../services/rsl/stores.ts';
import { replicaTrace } from '../../services/rsl/trace.ts';
import type { AnyProtocolChange } from '../../simulator/mutation/protocolChanges.ts';
import type { SmallLimits } from '../../simulator/smallLimits.ts';
import { checkTracesOf, type TraceReport } from '../../traces/checkTraces.ts';
import { DataFolderReader } from '../../traces/data/dataFolderReader.ts';
import { dataFolder, type ServiceDeployment, type ServiceDirectory } from './deployments.ts';
import { storeLimitsIn } from './limits.ts';

export type FileCheckers = Required<Pick<System, 'traces' | 'stores'>>;

/** Returns checkers whose store has the same small limits as the servers. */
export function withLimits(
  { traces, stores }: FileCheckers,
  small: SmallLimits | undefined,
): FileCheckers {
  const lowered = storeLimitsIn(small);
  if (Object.keys(lowered).length === 0) return { traces, stores };
  const limits = { ...LIMITS, ...lowered };
  const service = storeServiceWithLimits(limits);
  return {
    traces: { IronRSLStore: replicaTrace({ service, application: storeWithLimits(limits) }) },
    stores: { IronRSLStore: replicaStores(service) },
  };
}

/** Returns checkers that compare traces with a changed protocol. */
export function withChange(
  { traces, stores }: FileCheckers,
  change: AnyProtocolChange | undefined,
): FileCheckers {
  if (change === undefined) return { traces, stores };
  const changed = Object.entries(traces).map(([type, traced]) => [type, traced.changed?.(change)]);
  return { traces: Object.fromEntries(changed), stores };
}

export interface Evidence extends FileCheckers {
  readonly served: ServiceDeployment;
  readonly steps: readonly ProgramStep[];
  filesOf(machine: string): SavedFiles;
}

/** Copies `folder` from each machine to a temporary folder on the real disk, named after the machine. */
function withCopies<Result>(
  { filesOf }: Evidence,
  machines: readonly string[],
  folder: string,
  use: (copies: readonly string[], stripRoot: (text: string) => string) => Result,
): Result {
  const root = mkdtempSync(join(tmpdir(), 'ironfleet-servers-'));
  try {
    for (const machine of machines) {
      const { files, bytes } = filesOf(machine);
      mkdirSync(join(root, machine));
      for (const [path, , start, end] of files.filter(([each]) => dirname(each) === folder))
        writeFileSync(join(root, machine, basename(path)), bytes.subarray(start, end));
    }
    const copies = machines.map((machine) => join(root, machine));
    return use(copies, (text) => text.replaceAll(root + sep, ''));
  } finally {
    removeTree(root);
  }
}

const finalLocation = ({ steps }: Evidence): StepLocation => ({
  host: 'operator',
  step: steps.length - 1,
  action: 'check',
});

/** Checks the servers' traces. Returns the number of checks at each boundary. */
export function checkTraces(evidence: Evidence): Record<string, number> {
  const machines = new Set(
    evidence.steps.flatMap(({ program, recorded }) => (recorded ? [program] : [])),
  );
  return withCopies(evidence, [...machines], RECORDS, (copies, stripRoot) => {
    const unreadable = (reason: string): RuntimeViolation =>
      Object.assign(
        new RuntimeViolation(finalLocation(evidence), { failed: 'the traces are whole' }),
        {
          details: [`    ${stripRoot(reason)}`],
        },
      );
    let report: TraceReport;
    try {
      report = checkTracesOf(
        evidence.traces,
        copies.map((folder) => join(folder, 'trace')),
      );
    } catch (error) {
      throw error instanceof UsageError ? unreadable(error.message) : error;
    }
    const { violation, checked } = report;
    if (violation === undefined)
      return Object.fromEntries(Object.entries(checked).filter(([, count]) => count > 0));
    const { path, line, cause } = violation;
    if (!(cause instanceof BoundaryViolation))
      throw unreadable(`${path}, line ${line}: ${cause.message}`);
    cause.place = { ...cause.place, ...stepThatWrote(evidence.steps, path, line) };
    throw cause;
  });
}

/** Finds the simulation step that wrote a line of a trace. */
function stepThatWrote(
  steps: readonly ProgramStep[],
  path: string,
  line: number,
): Pick<StepLocation, 'host' | 'step'> {
  const host = basename(dirname(path));
  const bytes = readFileSync(path);
  let end = 0;
  for (let count = 0; count < line; count++) end = bytes.indexOf('\n', end) + 1;
  return {
    host,
    step: steps.findIndex(({ program, recorded = 0 }) => program === host && recorded >= end),
  };
}

/** Checks that the members' data folders are intact and consistent. The members must have been stopped. */
export function checkData(evidence: Evidence, { service, servers }: ServiceDirectory): void {
  const problems = withCopies(
    evidence,
    servers,
    `${HOME}/${dataFolder(service)}`,
    (copies, stripRoot) => {
      try {
        const stores = copies.map((folder) => DataFolderReader.read(folder, false).stored());
        return evidence.stores[evidence.served.type]?.compare(stores) ?? [];
      } catch (error) {
        if (error instanceof DamagedStore || error instanceof UsageError)
          return [stripRoot(error.message)];
        throw error;
      }
    },
  );
  if (problems.length === 0) return;
  const violation = new RecoveryViolation(finalLocation(evidence), {
    failed: 'the data of the servers is whole, and agrees',
  });
  throw Object.assign(violation, { details: problems.map((line) => `    ${line}`) });
}
