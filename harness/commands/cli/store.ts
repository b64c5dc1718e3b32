import { type Command, InvalidArgumentError, Option } from 'commander';
import { milliseconds, seconds } from '../../../impl/commandLine/quantity.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { optionValue, wholeNumber } from './keyValueArguments.ts';
import type { Expected, Request, Target } from './storeCommand.ts';

const EXIT_CODES = `
The exit code is 0, or 1 if the service was not reached, refused the request or did not answer: what
became of the request is then said. It is 2 for wrong usage`;

const helpOf = (store: string, file: string, [key, text]: readonly [string, string]): string => `
A value comes from the command or, without one there, from the standard input. It is printed as it is:
without an added line end, unless it is shown on a terminal. Words that begin with - come after --.

Examples:
  $ ironfleet ${store} set ${file} ${key} ${text}
  $ ironfleet ${store} get ${file} ${key}
  $ ironfleet ${store} set ${file} ${key} < value.txt`;

const STORES = [
  {
    store: 'kv',
    description: 'get, set, delete, list and watch values of a replicated key-value store',
    help: `${helpOf('kv', 'My.IronRSLStore.service.txt', ['colour', 'blue'])}
  $ ironfleet kv set My.IronRSLStore.service.txt colour red --if-value blue
  $ ironfleet kv set My.IronRSLStore.service.txt session/7 open --ttl 30s
  $ ironfleet kv list My.IronRSLStore.service.txt col
  $ ironfleet kv watch My.IronRSLStore.service.txt session/

Services of type IronRSLKV can only get, set and delete, and keep only texts.
${EXIT_CODES}, 4 if the key has no value, 5 if a
condition does not hold, and 6 if changes that are to be watched are no longer kept.`,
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

interface Conditions {
  readonly ifValue?: string;
  readonly ifMissing?: boolean;
}

const load = () => import('./storeCommand.ts');

export function register(program: Command): void {
  for (const { store, description, help } of STORES) {
    const requests = program.command(store).description(description).addHelpText('after', help);
    const requestOf = (service: string, key: string, flags: Flags): Request => ({
      ...targetOf(service, flags),
      store,
      key,
    });
    asksService(requests.command('get').description('print the value of a key'))
      .argument('<key>')
      .option('--json', 'print it as one line of JSON')
      .action(async (service, key, flags) => {
        const { get } = await load();
        process.exitCode = await get(requestOf(service, key, flags), flags.json === true);
      });
    const set = asksService(requests.command('set').description('give a key a value'))
      .argument('<key>')
      .argument('[value]', 'the standard input, if it is not given')
      .action(async (service, key, value, flags) => {
        const { set } = await load();
        process.exitCode = await set(
          requestOf(service, key, flags),
          value,
          expectedBy(flags),
          flags.ttl,
        );
      });
    asksService(requests.command('delete').description('take away the value of a key'))
      .argument('<key>')
      .action(async (service, key, flags) => {
        const { remove } = await load();
        process.exitCode = await remove(requestOf(service, key, flags));
      });
    if (store === 'kv') {
      set
        .option('--if-value <value>', 'only if this is its present value')
        .addOption(new Option('--if-missing', 'only if it has no value').conflicts('ifValue'))
        .option('--ttl <time>', 'the key expires after this time, such as 30s or 1h', timeToLive);
      registerList(requests);
      registerTtl(requests);
      registerWatch(requests);
      for (const each of requests.commands)
        each.option('--key <file>', "a user's private key file, if the service has users");
    }
  }
  asksService(program.command('counter').description('count one further, and print the count'))
    .option('--json', 'print it as one line of JSON')
    .addHelpText('after', `${EXIT_CODES}.`)
    .action(async (service: string, { timeout, json = false }: Flags) => {
      const { count } = await load();
      process.exitCode = await count(service, timeout, json);
    });
}

const targetOf = (service: string, { timeout, key }: Flags): Target => ({
  service,
  timeout,
  keyFile: key,
});

/** A number alone would be seconds to some people and milliseconds to others. */
function timeToLive(text: string): number {
  const ttl = /^\d+$/.test(text) ? undefined : milliseconds(1, MAX_TTL).read(text);
  if (ttl !== undefined) return ttl;
  throw new InvalidArgumentError(
    'It must have a unit, and be from 1ms to 36525d, such as 30s or 1h.',
  );
}

const expectedBy = ({ ifValue, ifMissing }: Conditions): Expected | undefined =>
  ifMissing || ifValue !== undefined ? { value: ifValue } : undefined;

const LIST_HELP = `
Each entry is a line: the key, a tab and the value. Where they may contain line ends or tabs, use --json;
what is no text is in Base64 there, as keyBase64 and base64. The entries are in the order of the keys'
bytes. They are read in parts of about a megabyte, and may change in between.`;

interface ListFlags extends Flags {
  readonly from?: string;
  readonly to?: string;
  readonly limit?: number;
  readonly keys?: boolean;
}

function registerList(requests: Command): void {
  asksService(requests.command('list').description('print the keys and their values, in order'))
    .argument('[prefix]', 'what the keys begin with')
    .option('--from <key>', 'begin with this key, or the next one')
    .option('--to <key>', 'end before this key')
    .option('--limit <count>', 'the most entries to print', wholeNumber(1, 0x7fff_ffff))
    .option('--keys', 'print the keys alone')
    .option('--json', 'print a line of JSON for each')
    .addHelpText('after', LIST_HELP)
    .action(async (service: string, prefix: string | undefined, flags: ListFlags) => {
      const { list } = await load();
      const { from, to, limit, keys: keysOnly, json = false } = flags;
      const listed = { prefix, from, to, limit, keysOnly };
      process.exitCode = await list(targetOf(service, flags), listed, json);
    });
}

function registerTtl(requests: Command): void {
  const description = "print what is left of a key's time to live in milliseconds, or never";
  asksService(requests.command('ttl').description(description))
    .argument('<key>')
    .action(async (service: string, key: string, flags: Flags) => {
      const { timeLeft } = await load();
      process.exitCode = await timeLeft(targetOf(service, flags), key);
    });
}

const WATCH_HELP = `
Each change is a line: its revision, then set, deleted or expired, the key, and the value if one was set,
with tabs between them. Values of more than 256 KiB are left out. It goes on while servers fail, until it
is interrupted. To continue later without a gap, give --since the last revision that was printed.`;

function registerWatch(requests: Command): void {
  asksService(requests.command('watch').description('print the changes of keys as they happen'))
    .argument('[prefix]', 'what the keys begin with')
    .option('--since <revision>', 'begin after this revision, and not now', wholeNumber(0))
    .option('--json', 'print a line of JSON for each')
    .addHelpText('after', WATCH_HELP)
    .action(
      async (service: string, prefix: string | undefined, flags: Flags & { since?: number }) => {
        const { watch } = await load();
        const { since, json = false } = flags;
        process.exitCode = await watch(targetOf(service, flags), { prefix, since }, json);
      },
    );
}

export const asksService = (command: Command): Command =>
  command
    .argument('<service>', 'the service file')
    .option(
      '--timeout <seconds>',
      'how long to wait for a connection, and for the reply',
      optionValue(seconds(1, 86_400)),
      10,
    );
