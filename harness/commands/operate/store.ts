import { type Command, InvalidArgumentError, Option } from 'commander';
import { milliseconds, seconds } from '../../../impl/support/quantity.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { optionValue, wholeNumber } from '../keyValueArguments.ts';
import type { KeyRequest, ServiceTarget } from './storeCommand.ts';
import type { ExportFlags } from './storeExportCommand.ts';
import type { ImportFlags } from './storeImportCommand.ts';
import type { LockFlags } from './storeLockCommand.ts';
import type { WriteFlags } from './storeWriteCommand.ts';

const EXIT_CODES = `
The exit code is 0, or 1 if the service was unreachable, rejected the request or did not answer; the
error then states whether it was executed. It is 2 for wrong usage`;

const helpOf = (store: string, file: string, [key, text]: readonly [string, string]): string => `
A value is read from the command line or, if omitted, from standard input. It is printed unchanged,
with no newline added except on a terminal. Put arguments that begin with - after --.

Examples:
  $ ironfleet ${store} set ${file} ${key} ${text}
  $ ironfleet ${store} get ${file} ${key}
  $ ironfleet ${store} set ${file} ${key} < value.txt`;

const STORES = [
  {
    store: 'kv',
    description: 'read, write, watch, lock, export and import keys of a replicated store',
    help: `${helpOf('kv', 'My.IronRSLStore.service.txt', ['colour', 'blue'])}
  $ ironfleet kv set My.IronRSLStore.service.txt colour red --if-value blue
  $ ironfleet kv set My.IronRSLStore.service.txt session/7 open --ttl 30s
  $ ironfleet kv delete My.IronRSLStore.service.txt --prefix session/
  $ ironfleet kv list My.IronRSLStore.service.txt col
  $ ironfleet kv watch My.IronRSLStore.service.txt session/

Services of type IronRSLKV can only get, set and delete, and store only text.

Setting or deleting the key of a held lock breaks the lock: another client may acquire it before the
holder notices.
${EXIT_CODES}, 4 if the key has no value, 5 if a
condition does not hold, 6 if the changes to watch have been discarded, and 7 if a lock was lost.`,
  },
  {
    store: 'sht',
    description: 'get, set and delete values of a sharded hash table',
    help: `${helpOf('sht', 'My.IronSHT.service.txt', ['7', 'seven'])}
${EXIT_CODES}, and 4 if the key has no value.`,
  },
] as const;

interface Flags {
  readonly timeout: number;
  readonly json?: boolean;
  readonly key?: string;
}

const KEY_OPTION = ['--key <file>', "a private key file, instead of the user client's"] as const;

const load = () => import('./storeCommand.ts');
const loadWrites = () => import('./storeWriteCommand.ts');

export function register(program: Command): void {
  for (const { store, description, help } of STORES) {
    const group = program.command(store).description(description).addHelpText('after', help);
    const requestOf = (service: string, key: string, flags: Flags): KeyRequest => ({
      ...targetOf(service, flags),
      store,
      key,
    });
    const get = addServiceArguments(group.command('get').description('print the value of a key'))
      .argument('<key>', 'the key')
      .option('--json', 'print it as one line of JSON')
      .action(async (service, key, flags) => {
        const { get, revisionOf } = await load();
        const { json = false } = flags;
        const request = requestOf(service, key, flags);
        process.exitCode = await (flags.revision
          ? revisionOf(request, key, json)
          : get(request, json));
      });
    const set = addServiceArguments(group.command('set').description('set the value of a key'))
      .argument('<key>', 'the key')
      .argument('[value]', 'read from standard input if omitted')
      .action(async (service, key, value, flags) => {
        const { set } = await loadWrites();
        process.exitCode = await set(requestOf(service, key, flags), value, flags);
      });
    const remove = addServiceArguments(group.command('delete').description('delete a key'))
      .argument(store === 'kv' ? '[key]' : '<key>', 'the key')
      .action(async (service: string, key: string | undefined, flags: DeleteFlags) => {
        const { remove, removePrefix } = await loadWrites();
        requireOneSelection(key, flags);
        process.exitCode = await (key === undefined
          ? removePrefix(targetOf(service, flags), flags.prefix ?? '', flags)
          : remove(requestOf(service, key, flags), flags));
      });
    if (store === 'kv') {
      get
        .option('--revision', 'print the revision of its last change instead; with --json, both')
        .addHelpText('after', GET_HELP);
      addConditions(set)
        .addOption(new Option('--if-missing', 'only if it has no value').conflicts(KEY_CONDITIONS))
        .option('--ttl <time>', 'the key expires after this time, such as 30s or 1h', parseTtl)
        .option('--json', 'print whether it was set, and its new revision');
      registerDelete(remove);
      registerList(group);
      registerTtl(group);
      registerWatch(group);
      registerLock(group);
      registerExport(group);
      registerImport(group);
    }
    for (const subcommand of group.commands) subcommand.option(...KEY_OPTION);
  }
  addServiceArguments(
    program.command('counter').description('increment a counter, and print the count'),
  )
    .option('--json', 'print it as one line of JSON')
    .option(...KEY_OPTION)
    .addHelpText('after', `${EXIT_CODES}.`)
    .action(async (service: string, flags: Flags) => {
      const { count } = await load();
      process.exitCode = await count(targetOf(service, flags), flags.json === true);
    });
}

const targetOf = (service: string, { timeout, key }: Flags): ServiceTarget => ({
  service,
  timeout,
  keyFile: key,
});

/** Requires a unit, because a bare number could mean seconds or milliseconds. */
const timeParser =
  (maxMs: number, maxText: string) =>
  (text: string): number => {
    const time = /^\d+$/.test(text) ? undefined : milliseconds(1, maxMs).read(text);
    if (time !== undefined) return time;
    throw new InvalidArgumentError(
      `It must have a unit, and be from 1ms to ${maxText}, such as 30s or 1h.`,
    );
  };

const parseTtl = timeParser(MAX_TTL, '36525d');

const GET_HELP = `
To change a value safely, read its revision first, then the value, and set it with --if-revision.`;

const KEY_CONDITIONS = ['ifValue', 'ifRevision'];

const addConditions = (command: Command): Command =>
  command
    .option('--if-value <value>', 'only if this is its current value')
    .addOption(
      new Option('--if-revision <revision>', 'only if this is the revision of its last change')
        .argParser(wholeNumber(0))
        .conflicts('ifValue'),
    )
    .option('--fenced', 'only while the enclosing `kv lock` holds its lock');

interface DeleteFlags extends Flags, WriteFlags {
  readonly prefix?: string;
  readonly all?: boolean;
}

function registerDelete(remove: Command): void {
  addConditions(remove.description('delete a key, or all keys with a prefix'))
    .addOption(
      new Option('--prefix <prefix>', 'delete all keys with this prefix, atomically').conflicts(
        KEY_CONDITIONS,
      ),
    )
    .addOption(
      new Option('--all', 'delete every key of the store').conflicts([...KEY_CONDITIONS, 'prefix']),
    )
    .option('--json', 'print how many keys were deleted');
}

/** An empty prefix is usually an unset variable of a shell. */
function requireOneSelection(key: string | undefined, { prefix, all }: DeleteFlags): void {
  if (prefix === '')
    throw new UsageError('An empty prefix would delete every key. If you mean that, use --all');
  if ([key, prefix, all].filter((each) => each !== undefined).length !== 1)
    throw new UsageError('Give either a key, or --prefix, or --all');
}

const LIST_HELP = `
Each entry is a line: the key, a tab and the value. If they may contain newlines or tabs, use --json,
which encodes binary data in Base64, as keyBase64 and base64. Entries are sorted by the bytes of their
keys. They are read in pages of about a megabyte, and may change between pages.`;

interface ListFlags extends Flags {
  readonly from?: string;
  readonly to?: string;
  readonly limit?: number;
  readonly keys?: boolean;
  readonly revisions?: boolean;
}

function registerList(group: Command): void {
  addServiceArguments(
    group.command('list').description('print the keys and their values, in order'),
  )
    .argument('[prefix]', 'only keys with this prefix')
    .option('--from <key>', 'begin with this key, or the next one')
    .option('--to <key>', 'end before this key')
    .option('--limit <count>', 'maximum number of entries to print', wholeNumber(1, 0x7fff_ffff))
    .option('--keys', 'print only the keys')
    .option('--revisions', "begin each line with the revision of the key's last change")
    .option('--json', 'print a line of JSON for each')
    .addHelpText('after', LIST_HELP)
    .action(async (service: string, prefix: string | undefined, flags: ListFlags) => {
      const { list } = await load();
      const { from, to, limit, keys: keysOnly, revisions, json = false } = flags;
      const listOptions = { prefix, from, to, limit, keysOnly, revisions };
      process.exitCode = await list(targetOf(service, flags), listOptions, json);
    });
}

function registerTtl(group: Command): void {
  const description = "print a key's remaining time to live in milliseconds, or never";
  addServiceArguments(group.command('ttl').description(description))
    .argument('<key>', 'the key')
    .action(async (service: string, key: string, flags: Flags) => {
      const { timeLeft } = await load();
      process.exitCode = await timeLeft(targetOf(service, flags), key);
    });
}

const WATCH_HELP = `
Each change is a tab-separated line: its revision, then set, deleted or expired, the key, and the value
if one was set. Values over 256 KiB are omitted. The watch survives server failures, and runs until it is
interrupted. To resume later without a gap, pass the last printed revision to --since.

With --transactions, the changes of each request are followed by a line with a revision and the word
committed. With --json they are one line, which has the fields revision and changes.`;

interface WatchFlags extends Flags {
  readonly since?: number;
  readonly exact?: boolean;
  readonly transactions?: boolean;
}

function registerWatch(group: Command): void {
  addServiceArguments(
    group.command('watch').description('print the changes of keys as they happen'),
  )
    .argument('[prefix]', 'only keys with this prefix')
    .option('--since <revision>', 'start after this revision instead of now', wholeNumber(0))
    .option('--exact', 'only the key that equals the prefix')
    .option('--transactions', 'print the changes of each request together')
    .option('--json', 'print a line of JSON for each')
    .addHelpText('after', WATCH_HELP)
    .action(async (service: string, prefix: string | undefined, flags: WatchFlags) => {
      const { watch } = await load();
      const { since, exact } = flags;
      if (exact && prefix === undefined) throw new UsageError('--exact needs the key to watch');
      const keys = exact ? { key: prefix } : { prefix };
      process.exitCode = await watch(targetOf(service, flags), { ...keys, since }, flags);
    });
}

const LOCK_HELP = `
The command waits for the lock, runs the program, and renews the lock until the program and all its
descendants have exited. Put -- before the program. To start a daemon that outlives the lock, use setsid.

Signals are passed on, and Ctrl-Z is ignored. The program inherits standard input and output, but
cannot open /dev/tty to ask for a password. If the lock is lost, the program and its descendants get
SIGTERM, and then SIGKILL. They are also killed if this command is.

A program that is paused may still act after it has lost the lock. So let it add --fenced to kv set and
kv delete, and pass the fencing token to other resources.

Its environment has:
  KV_LOCK_TOKEN   the fencing token, which is higher than that of any earlier holder
  KV_LOCK_NAME    the lock's key
  KV_LOCK_HOLDER  the value that this key has while the lock is held

Examples:
  $ ironfleet kv lock My.IronRSLStore.service.txt locks/migrate -- ./migrate.sh
  $ ironfleet kv lock My.IronRSLStore.service.txt locks/report --no-wait -- node report.js

The exit code is the program's, or 128 plus the signal that ended it. It is 5 if the command gave up
waiting, 7 if the lock was lost, and 126 or 127 if the program could not be started.`;

/** The longest delay of Node's timers is about 24 days. */
const MAX_WAIT_MS = 24 * 86_400_000;

function registerLock(group: Command): void {
  const parseWait = timeParser(MAX_WAIT_MS, '24d');
  addServiceArguments(group.command('lock').description('run a program while holding a lock'))
    .argument('<name>', "the lock's key")
    .argument('<program...>', 'the program and its arguments')
    .addOption(
      new Option('--ttl <time>', 'how long the lock outlives a holder that has died')
        .argParser(parseTtl)
        .default(10_000, '10s'),
    )
    .option(
      '--value <text>',
      'what others read about the holder (default: its host and process id)',
    )
    .option('--wait <time>', 'give up after this time', parseWait)
    .option('--no-wait', 'give up at once if the lock is held')
    .option(
      '--kill-after <time>',
      'the time between SIGTERM and SIGKILL; a longer one lets the program overlap the next holder (default: a twentieth of --ttl)',
      parseWait,
    )
    .addHelpText('after', LOCK_HELP)
    .action(async (service: string, name: string, program: string[], flags: Flags & LockFlags) => {
      const { runLocked } = await import('./storeLockCommand.ts');
      process.exitCode = await runLocked(targetOf(service, flags), name, program, flags);
    });
}

const EXPORT_HELP = `
The export has the keys and values of one revision, even while clients write. Each time to live is
what remained when it was read, during the export. Users and their rights are not exported.

The command collects the keys in a temporary file of about the export's size. That file is in the
export's folder, or in TMPDIR if the export goes to standard output, a pipe or a device.

The last line marks the export as complete. The file is replaced only after that line is on disk.

Example:
  $ ironfleet kv export My.IronRSLStore.service.txt config.jsonl --prefix config/`;

function registerExport(group: Command): void {
  addServiceArguments(
    group.command('export').description('write keys, values and times to live as JSON lines'),
  )
    .argument('[file]', 'standard output if omitted or -')
    .option('--prefix <prefix>', 'only keys with this prefix')
    .option('--overwrite', 'replace the file if it exists')
    .option('--quiet', 'print no progress and no summary')
    .addHelpText('after', EXPORT_HELP)
    .action(async (service: string, file: string | undefined, flags: Flags & ExportFlags) => {
      const { exportKeys } = await import('./storeExportCommand.ts');
      process.exitCode = await exportKeys(targetOf(service, flags), file ?? '-', flags);
    });
}

const IMPORT_HELP = `
The input is an export, lines such as {"key":"colour","value":"blue","ttlMs":30000}, or the output of
etcdctl get -w json. Permanent keys get the new value and time to live; no key is deleted. Times to
live count from the import.

A key that has a time to live keeps its value, because it may be a held lock. If the input has the same
value with a time to live, the later expiry wins. If the input has a lock, it is skipped with a warning.

Otherwise such a key cannot be imported. Nor can one that is too long or has too long a value, that
expires in over 100 years, or that the user may not write. The import stops after that key's batch,
unless --skip-invalid is given. Malformed input and a full store always stop it.

An import is not atomic, but it is safe to repeat. A file is checked first, so an invalid one changes
nothing. A pipe is imported up to its first error. The exit code is 1 if the import is incomplete.

Redis needs the package ioredis, and a URL such as redis://USER:PASSWORD@HOST:PORT/DATABASE. The
password may be in REDISCLI_AUTH instead. For TLS, write rediss://, and append ?cert=FILE&key=FILE for
a client certificate. Redis is not read at one instant, so stop its writers first. Keys that are not
strings are counted by type, and ten of each type are named; --skip-invalid lists them all.

Examples:
  $ ironfleet kv import My.IronRSLStore.service.txt config.jsonl
  $ ironfleet kv import My.IronRSLStore.service.txt etcd.json --unknown-ttl 60s
  $ ironfleet kv import My.IronRSLStore.service.txt redis://localhost:6379/0`;

const parseUnknownTtl = (text: string): ImportFlags['unknownTtl'] =>
  text === 'skip' ? text : text === 'never' ? Number.POSITIVE_INFINITY : parseTtl(text);

function registerImport(group: Command): void {
  addServiceArguments(
    group.command('import').description('set keys from JSON lines, etcd or Redis'),
  )
    .argument('[source]', 'a file or a URL of Redis; standard input if omitted or -')
    .option('--prefix <prefix>', 'only keys with this prefix')
    .option('--if-missing', 'leave existing keys unchanged')
    .option(
      '--unknown-ttl <time>',
      "when keys expire whose time to live is unknown, as with etcd's leases: a time such as 60s, never, or skip to omit them",
      parseUnknownTtl,
    )
    .option('--strings-only', 'succeed even if Redis has keys of other types')
    .option(
      '--skip-invalid',
      'skip the keys that cannot be imported, and list them on standard error',
    )
    .option(
      '--keep-revision',
      "do not raise the revision above the source's; its fencing tokens may then repeat",
    )
    .option('--quiet', 'print no progress and no summary')
    .addHelpText('after', IMPORT_HELP)
    .action(async (service: string, source: string | undefined, flags: Flags & ImportFlags) => {
      const { importKeys } = await import('./storeImportCommand.ts');
      process.exitCode = await importKeys(targetOf(service, flags), source, flags);
    });
}

export const addServiceArguments = (command: Command): Command =>
  command
    .argument('<service>', 'the service file')
    .option(
      '--timeout <seconds>',
      'how long to wait for a connection, and for the reply',
      optionValue(seconds(1, 86_400)),
      10,
    );
