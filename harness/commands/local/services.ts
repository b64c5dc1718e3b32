/**
 * # What `ironfleet local` can run
 *
 * The services that come with the package, and that of a user's own module.
 */
import { basename, extname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { closest } from '../../../impl/commandLine/spelling.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { Random } from '../../simulation/random.ts';
import { isModule } from '../../system/registry.ts';

/** Files that users of a running service need. */
export interface UserFiles {
  readonly service: string;
  /** The key of an administrator, where the service has one. */
  readonly administrator: string;
}

/** A part that one server has at a time. */
export interface Role {
  /** What a server prints when it begins. */
  readonly line: RegExp;
  /** What it does then, such as `leads`. */
  readonly verb: string;
  /** What happens while no server has it. */
  readonly vacancy: string;
}

/** A client program, in arguments of `ironfleet`. */
export interface LoadCommand {
  /** What comes before the service file. */
  readonly command: readonly string[];
  readonly options: readonly string[];
  /** Options with which it changes nothing. */
  readonly reading: readonly string[];
  /** An order of an administrator, in arguments of `ironfleet`, if the service takes any. */
  order?(files: UserFiles, random: Random, servers: number): readonly string[];
}

export interface LocalService {
  readonly name: string;
  readonly serviceType: string;
  /** What Node is given to run a server, before its files and options. */
  readonly program: readonly string[];
  readonly options: readonly string[];
  /** Options in place of those, with which servers are busy that have no clients. */
  readonly busyOptions?: readonly string[];
  /** Whether servers take `data=DIR` and can be started again. */
  readonly isDurable: boolean;
  readonly role?: Role;
  /** The first port to try for the first server. */
  readonly port: number;
  readonly administrators: number;
  /** The client program that keeps it busy, if there is one. */
  readonly load?: LoadCommand;
  /** The module of a user's own service. */
  readonly module?: string;
  /** How a program uses it, in lines of TypeScript. */
  inProgram(files: UserFiles): readonly string[];
  /** How a shell uses it, in arguments of `ironfleet`. */
  inShell(files: UserFiles): readonly string[];
}

export const CLI = fileURLToPath(new URL('../../cli.js', import.meta.url));
const RUN_MODULE = fileURLToPath(new URL('./runModule.js', import.meta.url));

/** As `impl/rsl/server.ts` prints it. */
const LEADER: Role = {
  line: /^This replica leads now$/,
  verb: 'leads',
  vacancy: 'the servers choose who leads when a client asks next',
};

const usesOf = (client: string, path: string, lines: readonly string[]): readonly string[] => [
  `import { ${client} } from 'ironfleet/client';`,
  `const client = await ${client}.connect(${/['\\]/.test(path) ? JSON.stringify(path) : `'${path}'`});`,
  ...lines,
  'client.close(); // Without it the program does not end.',
];

const FOUR_CLIENTS = ['nthreads=4', 'inflight=1', 'quiet=true'];
const KEYS = [...FOUR_CLIENTS, 'workload=m', 'numkeys=100'];

/** What key-value stores of both types have in common. */
const KEY_VALUE_STORE = {
  program: [CLI, 'rsl-kv-server'],
  options: [],
  isDurable: true,
  role: LEADER,
  load: {
    command: ['rsl-kv-client'],
    options: [...FOUR_CLIENTS, 'sleep=0', 'setfraction=0.5'],
    reading: [...FOUR_CLIENTS, 'sleep=0', 'setfraction=0', 'deletefraction=0'],
  },
  administrators: 1,
};

const BUILT_IN: Readonly<Record<string, LocalService>> = {
  store: {
    ...KEY_VALUE_STORE,
    name: 'store',
    serviceType: 'IronRSLStore',
    port: 4051,
    inProgram: ({ service }) =>
      usesOf('StoreClient', service, [
        "await client.set('colour', 'blue');",
        "console.log(String(await client.get('colour')));",
      ]),
    inShell: ({ service }) => [
      `kv set ${service} colour blue`,
      `kv get ${service} colour`,
      `kv list ${service}`,
      `rsl-kv-client ${service} duration=10 quiet=true`,
    ],
  },
  kv: {
    ...KEY_VALUE_STORE,
    name: 'kv',
    serviceType: 'IronRSLKV',
    port: 4011,
    inProgram: ({ service }) =>
      usesOf('KvClient', service, [
        "await client.set('colour', 'blue');",
        "console.log(await client.get('colour'));",
      ]),
    inShell: ({ service }) => [
      `kv set ${service} colour blue`,
      `kv get ${service} colour`,
      `rsl-kv-client ${service} duration=10 quiet=true`,
    ],
  },
  counter: {
    name: 'counter',
    serviceType: 'IronRSLCounter',
    program: [CLI, 'rsl-counter-server'],
    options: [],
    isDurable: true,
    role: LEADER,
    port: 4021,
    load: {
      command: ['rsl-counter-client'],
      options: [...FOUR_CLIENTS, 'sleep=0'],
      reading: [...FOUR_CLIENTS, 'sleep=0'],
    },
    administrators: 1,
    inProgram: ({ service }) =>
      usesOf('CounterClient', service, ['console.log(await client.increment());']),
    inShell: ({ service }) => [
      `counter ${service}`,
      `rsl-counter-client ${service} duration=10 quiet=true`,
    ],
  },
  sht: {
    name: 'sht',
    serviceType: 'IronSHT',
    program: [CLI, 'sht-server'],
    options: [],
    isDurable: true,
    port: 4031,
    load: {
      command: ['sht-client'],
      options: [...KEYS, 'valuesize=100', 'setfraction=0.5'],
      reading: [...KEYS, 'setfraction=0', 'deletefraction=0', 'setup=false'],
      order({ service, administrator }, random, servers) {
        const first = random.below(80);
        const to = `server${1 + random.below(servers)}`;
        return [
          'sht-admin',
          'move',
          service,
          `${first}`,
          `${first + 20}`,
          to,
          `key=${administrator}`,
        ];
      },
    },
    administrators: 1,
    inProgram: ({ service }) =>
      usesOf('ShtClient', service, [
        "await client.set(5n, new TextEncoder().encode('five'));",
        'console.log(await client.get(5n));',
      ]),
    inShell: ({ service, administrator }) => [
      `sht set ${service} 5 five`,
      `sht get ${service} 5`,
      `sht-client ${service} workload=m duration=10 quiet=true`,
      `sht-admin rebalance ${service} key=${administrator}`,
      `sht-admin show ${service}`,
    ],
  },
  lock: {
    name: 'lock',
    serviceType: 'IronLock',
    program: [CLI, 'lock-server'],
    options: ['hold=5s'],
    busyOptions: ['hold=10ms'],
    isDurable: true,
    role: {
      line: /^I (?:start )?hold(?:ing)? the lock/,
      verb: 'holds the lock',
      vacancy: 'the lock waits for the server that has it',
    },
    port: 4001,
    administrators: 0,
    inProgram: () => [],
    inShell: () => [],
  },
};

/** What users may call them, in the order in which help lists them. */
export const BUILT_IN_NAMES = Object.keys(BUILT_IN);

/** A built-in service by its name, or a user's by its module. Throws a {@link UsageError}. */
export async function findService(nameOrPath: string): Promise<LocalService> {
  const builtIn = Object.hasOwn(BUILT_IN, nameOrPath) ? BUILT_IN[nameOrPath] : undefined;
  if (builtIn !== undefined) return builtIn;
  if (isModule(nameOrPath)) return ownService(nameOrPath);
  const meant = closest(nameOrPath, BUILT_IN_NAMES);
  throw new UsageError(
    `There is no service "${nameOrPath}"${meant === undefined ? '.' : `; did you mean ${meant}?`} `
      + `Give one of ${BUILT_IN_NAMES.join(', ')}, or a module of your own, such as ./poll.ts`,
  );
}

/** What a module gives to `defineServer`, or the hosts of a system that it exports. */
async function ownService(path: string): Promise<LocalService> {
  const { loadSystem } = await import('../../system/load.ts');
  const { serving, clients, traces = {} } = await loadSystem(path);
  const serviceType = serving?.serviceType ?? Object.keys(traces)[0];
  if (serviceType === undefined) {
    throw new UsageError(
      `${path} has no hosts that run; give a class to defineServer, or the system an \`implementation\``,
    );
  }
  const own = {
    module: resolve(path),
    name: basename(path, extname(path)),
    serviceType,
    port: 4041,
    administrators: 0,
    inShell: () => [],
  };
  if (serving !== undefined) {
    const program = [CLI, 'serve', resolve(path)];
    return { ...own, program, options: [], isDurable: false, inProgram: () => [] };
  }
  return {
    ...own,
    program: [RUN_MODULE, resolve(path)],
    options: [],
    isDurable: true,
    administrators: 1,
    role: LEADER,
    ...(clients && { load: { command: ['clients', own.module], options: [], reading: [] } }),
    inProgram: ({ service }) =>
      usesOf('RslClient', service, [
        "console.log(await client.submit(new TextEncoder().encode('a request')));",
      ]),
  };
}
