import { type Command, Option } from 'commander';
import { seconds } from '../../../impl/commandLine/quantity.ts';
import { optionValue, wholeNumber } from './keyValueArguments.ts';
import type { Expected, Request } from './storeCommand.ts';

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
    description: 'get, set, delete and list values of a replicated key-value store',
    help: `${helpOf('kv', 'My.IronRSLStore.service.txt', ['colour', 'blue'])}
  $ ironfleet kv set My.IronRSLStore.service.txt colour red --if-value blue
  $ ironfleet kv list My.IronRSLStore.service.txt col

Services of type IronRSLKV have neither lists nor conditions, and keep only texts.
${EXIT_CODES}, 4 if the key has no value, and 5 if a
condition does not hold.`,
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
}

interface Conditions {
  readonly ifValue?: string;
  readonly ifMissing?: boolean;
}

const load = () => import('./storeCommand.ts');

export function register(program: Command): void {
  for (const { store, description, help } of STORES) {
    const requests = program.command(store).description(description).addHelpText('after', help);
    const requestOf = (service: string, key: string, { timeout }: Flags): Request => ({
      store,
      service,
      key,
      timeout,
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
        process.exitCode = await set(requestOf(service, key, flags), value, expectedBy(flags));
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
        .addOption(new Option('--if-missing', 'only if it has no value').conflicts('ifValue'));
      registerList(requests);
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
      const { timeout, from, to, limit, keys: keysOnly, json = false } = flags;
      const listed = { prefix, from, to, limit, keysOnly };
      process.exitCode = await list({ service, timeout }, listed, json);
    });
}

const asksService = (command: Command): Command =>
  command
    .argument('<service>', 'the service file')
    .option(
      '--timeout <seconds>',
      'how long to wait for a connection, and for the reply',
      optionValue(seconds(1, 86_400)),
      10,
    );
