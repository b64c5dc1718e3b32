/** # The command `ironfleet sht-admin` */

import { readServiceIdentity, type ServiceIdentity } from '../../../impl/identity/identity.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import type { Arrangement, ArrangeOptions } from '../../../impl/sht/client/arrange.ts';
import { OrderRefusedError, SilentHostError } from '../../../impl/sht/client/errors.ts';
import type { MoveTarget } from '../../../impl/sht/client/keyLayout.ts';
import { MAX_PROBED_KEYS } from '../../../impl/sht/client/originalMoves.ts';
import { KEY_INF, type KeyRange } from '../../../impl/sht/messages.ts';
import { plural, showCount } from '../../../impl/support/counts.ts';
import { parseKeyValues, positionalsFirst } from '../../../impl/support/keyValue.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { printReport } from '../output/printReport.ts';
import { type ProgressDisplay, showProgress } from '../output/progress.ts';
import {
  type AdminCommandOptions,
  administrate as administrateAny,
  CHANGE_OPTIONS,
  requireKey,
  resolveServer,
  SHOW_OPTIONS,
  stallTimeoutMs,
} from './administrate.ts';
import { describeArrangement, describeTable, tableJson } from './shtAdminReport.ts';
import { parseKey } from './storeKinds.ts';
import type { ExitCode } from './useService.ts';

const SERVICE_FILE = 'service file';

/** Prints the owner of each range. Like the other subcommands, throws a {@link UsageError} for invalid arguments. */
export function show(args: readonly string[], json: boolean): Promise<ExitCode> {
  const [path = '', ...rest] = positionalsFirst(args, [SERVICE_FILE], Object.keys(SHOW_OPTIONS));
  const options = parseKeyValues(rest, SHOW_OPTIONS);
  const service = readServiceIdentity(path);
  return administrate(service, options, async (administrator) => {
    const reports = await Promise.all(service.servers.map((_, host) => administrator.report(host)));
    const table = { service, reports };
    printReport(json ? tableJson(table) : describeTable(table));
    return reports.some((report) => report instanceof Error) ? 1 : 0;
  });
}

/** Moves a range of keys to a host. */
export function move(args: readonly string[]): Promise<ExitCode> {
  const [path = '', low = '', high = '', recipient = '', ...rest] = positionalsFirst(
    args,
    [SERVICE_FILE, 'first key', 'bound after the last key', 'recipient'],
    Object.keys(CHANGE_OPTIONS),
  );
  const options = parseKeyValues(rest, CHANGE_OPTIONS);
  const range = { low: parseBound(low), high: parseBound(high) };
  if (range.low >= range.high) {
    throw new UsageError(`There is no key from ${low} up to, but not including, ${high}`);
  }
  const service = readServiceIdentity(path);
  const target = { range, recipient: resolveServer(recipient, service, 'host') };
  requireKey(service, options, 'move keys');
  return administrate(service, options, async (administrator) => {
    if (await administrator.hasOriginals()) return moveAsOriginal(administrator, target, options);
    return moveWithProgress(options, (arrangeOptions) =>
      administrator.arrange([target], arrangeOptions),
    );
  });
}

/** Moves a range between hosts with compatible=true, which do not report how many keys are left. */
async function moveAsOriginal(
  administrator: ShtAdministrator,
  target: MoveTarget,
  options: AdminCommandOptions,
): Promise<ExitCode> {
  const rangesMoved = await administrator.moveAsOriginal(target, {
    patience: stallTimeoutMs(options),
    progress: (done) => {
      if (done % RANGES_PER_PROGRESS_LINE === 0)
        process.stderr.write(`${done} ranges have moved\n`);
    },
  });
  const recipient = administrator.nameOf(target.recipient);
  printReport(
    rangesMoved === 0
      ? `${recipient} has ${describeAlreadyOwned(target.range)}`
      : `Done: the keys moved in ${plural(rangesMoved, 'range')}, and ${recipient} `
          + 'answers for the first key of each',
  );
  return 0;
}

/** Explains why nothing moved. A long range is only sampled, so the result is uncertain. */
const describeAlreadyOwned = ({ low, high }: KeyRange): string =>
  high - low <= MAX_PROBED_KEYS
    ? 'all these keys already; nothing to do'
    : `each of the ${showCount(MAX_PROBED_KEYS)} keys that were probed, spread evenly over the range, `
      + 'so nothing was moved. Hosts with compatible=true do not report whether keys between '
      + 'these are elsewhere; to be sure, give a smaller range';

/** Distributes all keys evenly. */
export function rebalance(args: readonly string[]): Promise<ExitCode> {
  const [path = '', ...rest] = positionalsFirst(args, [SERVICE_FILE], Object.keys(CHANGE_OPTIONS));
  const options = parseKeyValues(rest, CHANGE_OPTIONS);
  const service = readServiceIdentity(path);
  requireKey(service, options, 'move keys');
  return administrate(service, options, (administrator) =>
    moveWithProgress(options, (arrangeOptions) => administrator.rebalance(arrangeOptions)),
  );
}

const administrate = (
  service: ServiceIdentity,
  options: AdminCommandOptions,
  work: (administrator: ShtAdministrator) => Promise<ExitCode>,
): Promise<ExitCode> =>
  administrateAny(options, {
    connect: (connectOptions) => ShtAdministrator.connect(service, connectOptions),
    work,
    whenInterrupted:
      'Moves that hosts have accepted will continue; check with `sht-admin show`, or run the same '
      + 'command again',
    expected: [SilentHostError, OrderRefusedError],
  });

/** Progress is printed each time this number of ranges has moved. */
const RANGES_PER_PROGRESS_LINE = 1_000;

/** The progress bar appears only after this delay. */
const PROGRESS_DELAY_MS = 1_000;

/** Runs `work` with a progress bar, and prints the result. */
async function moveWithProgress(
  options: AdminCommandOptions,
  work: (options: ArrangeOptions) => Promise<Arrangement | undefined>,
): Promise<ExitCode> {
  const startedAt = Date.now();
  let bar: ProgressDisplay | undefined;
  let arrangement: Arrangement | undefined;
  try {
    arrangement = await work({
      patience: stallTimeoutMs(options),
      progress: ({ keysLeft, keysToMove }) => {
        if (Date.now() - startedAt < PROGRESS_DELAY_MS) return;
        // In permille, because the number of keys to move may grow.
        bar ??= showProgress('moving keys', 1000);
        const done = keysToMove === 0 ? 1000 : 1000 * (1 - keysLeft / keysToMove);
        bar.update(Math.floor(done), `${showCount(keysLeft)} keys left`);
      },
    });
  } finally {
    bar?.stop();
  }
  printReport(describeArrangement(arrangement));
  return 0;
}

function parseBound(text: string): bigint {
  if (/^-inf$/i.test(text)) return 0n;
  if (/^\+?inf$/i.test(text)) return KEY_INF;
  const key = parseKey(text);
  if (key !== undefined) return key;
  throw new UsageError(
    `${text} is not a bound: it must be a key from 0 to ${KEY_INF - 1n}, in decimal or after 0x in `
      + 'hexadecimal, or -inf or inf',
  );
}
