/**
 * # What administrators have done
 */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';
import { parseKeyValues, positionalsFirst } from '../../../impl/commandLine/keyValue.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { readServiceIdentity, type ServiceIdentity } from '../../../impl/identity/identity.ts';
import { type ArrangeOptions, ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import type { Arrangement } from '../../../impl/sht/client/arrange.ts';
import { OrderRefusedError, SilentHostError } from '../../../impl/sht/client/errors.ts';
import type { MoveTarget } from '../../../impl/sht/client/keyLayout.ts';
import { KEY_INF, type KeyRange } from '../../../impl/sht/client/messages.ts';
import { MAX_PROBED_KEYS } from '../../../impl/sht/client/originalMoves.ts';
import {
  type AdminCommandOptions,
  administrate as administrateAny,
  CHANGE_OPTIONS,
  requireKey,
  resolveServer,
  SHOW_OPTIONS,
  stallTimeoutMs,
} from './administrate.ts';
import { printReport } from './printReport.ts';
import { type Progress, showProgress } from './progress.ts';
import { describeArrangement, describeTable, tableJson } from './shtAdminReport.ts';
import { readKey } from './storeKinds.ts';
import type { ExitCode } from './useService.ts';

const SERVICE_FILE = 'service file';

/** Prints where keys are. Throws a {@link UsageError}, as the others do. */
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

/** Has a range moved; it is given by its bounds and its recipient, as a user writes them. */
export function move(args: readonly string[]): Promise<ExitCode> {
  const [path = '', low = '', high = '', recipient = '', ...rest] = positionalsFirst(
    args,
    [SERVICE_FILE, 'first key', 'bound behind the last key', 'recipient'],
    Object.keys(CHANGE_OPTIONS),
  );
  const options = parseKeyValues(rest, CHANGE_OPTIONS);
  const range = { low: boundOf(low), high: boundOf(high) };
  if (range.low >= range.high) {
    throw new UsageError(`There is no key from ${low} up to, but not including, ${high}`);
  }
  const service = readServiceIdentity(path);
  const target = { range, recipient: resolveServer(recipient, service, 'host') };
  requireKey(service, options, 'have keys moved');
  return administrate(service, options, async (administrator) => {
    if (await administrator.hasOriginals()) return moveAsOriginal(administrator, target, options);
    return watch(options, (watching) => administrator.arrange([target], watching));
  });
}

/** Hosts that run in the original's way do not tell how many keys are left. */
async function moveAsOriginal(
  administrator: ShtAdministrator,
  target: MoveTarget,
  options: AdminCommandOptions,
): Promise<ExitCode> {
  const pieces = await administrator.moveAsOriginal(target, {
    patience: stallTimeoutMs(options),
    progress: (done) => {
      if (done % PIECES_TOLD === 0) process.stderr.write(`${done} ranges have moved\n`);
    },
  });
  const recipient = administrator.nameOf(target.recipient);
  printReport(
    pieces === 0
      ? `${recipient} has ${whatIsThere(target.range)}`
      : `Done: the keys moved in ${plural(pieces, 'range')}, and ${recipient} `
          + 'answers for the first key of each',
  );
  return 0;
}

/** What is known of a range of which nothing had to move. */
const whatIsThere = ({ low, high }: KeyRange): string =>
  high - low <= MAX_PROBED_KEYS
    ? 'all these keys already; nothing to do'
    : `each of the ${showCount(MAX_PROBED_KEYS)} keys that it was asked for, spread evenly over the range, `
      + "so nothing was moved. Hosts that run in the original's way do not tell whether keys between "
      + 'these are elsewhere; to be sure, give a smaller range';

/** Shares all keys out evenly. */
export function rebalance(args: readonly string[]): Promise<ExitCode> {
  const [path = '', ...rest] = positionalsFirst(args, [SERVICE_FILE], Object.keys(CHANGE_OPTIONS));
  const options = parseKeyValues(rest, CHANGE_OPTIONS);
  const service = readServiceIdentity(path);
  requireKey(service, options, 'have keys moved');
  return administrate(service, options, (administrator) =>
    watch(options, (watching) => administrator.rebalance(watching)),
  );
}

const administrate = (
  service: ServiceIdentity,
  options: AdminCommandOptions,
  work: (administrator: ShtAdministrator) => Promise<ExitCode>,
): Promise<ExitCode> =>
  administrateAny(options, {
    connect: (given) => ShtAdministrator.connect(service, given),
    work,
    whenInterrupted:
      'What hosts have been told to move goes on moving; look with `sht-admin show`, or give the same '
      + 'command again',
    expected: [SilentHostError, OrderRefusedError],
  });

/** Progress is printed each time this number of ranges has moved. */
const PIECES_TOLD = 1_000;

/** Progress is shown of what takes longer. */
const LONG_MS = 1_000;

/** Shows how keys move, and what came of it. */
async function watch(
  options: AdminCommandOptions,
  work: (options: ArrangeOptions) => Promise<Arrangement | undefined>,
): Promise<ExitCode> {
  const began = Date.now();
  let bar: Progress | undefined;
  let arrangement: Arrangement | undefined;
  try {
    arrangement = await work({
      patience: stallTimeoutMs(options),
      progress: ({ keysLeft, keysToMove }) => {
        if (Date.now() - began < LONG_MS) return;
        // In permille, because how many keys there are to move may turn out to be more.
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

/** A bound as a user writes it. */
function boundOf(word: string): bigint {
  if (/^-inf$/i.test(word)) return 0n;
  if (/^\+?inf$/i.test(word)) return KEY_INF;
  const key = readKey(word);
  if (key !== undefined) return key;
  throw new UsageError(
    `${word} is no bound: it must be a key from 0 to ${KEY_INF - 1n}, in decimal or after 0x in `
      + 'hexadecimal, or -inf or inf',
  );
}
