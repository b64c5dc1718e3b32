/**
 * # The services that `ironfleet local` can run
 *
 * The built-in services, and services defined by a user's module.
 */
import { basename, extname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shellQuote } from '../../../impl/support/shellQuote.ts';
import { closest } from '../../../impl/support/spelling.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CrashRules } from '../../models/compile/failureModel.ts';
import { isModule } from '../../models/system.ts';
import type { Random } from '../../simulator/random.ts';

/** Files that users of a running service need. */
export interface UserFiles {
  readonly service: string;
  /** The administrator's key file, if the service has one. */
  readonly administrator: string;
}

/** A role that only one server has at a time. */
export interface Role {
  /** The line that a server prints when it takes the role. */
  readonly line: RegExp;
  /** Describes the server with the role, such as `leads`. */
  readonly verb: string;
  /** The message to print while no server has the role. */
  readonly vacancy: string;
}

/** A load generator, as arguments of `ironfleet`. */
export interface LoadCommand {
  /** The arguments before the service file. */
  readonly command: readonly string[];
  readonly options: readonly string[];
  /** The options for a read-only run. */
  readonly reading: readonly string[];
  /** Generates a random admin command as arguments of `ironfleet`, if the service accepts any. */
  order?(files: UserFiles, random: Random, servers: number): readonly string[];
}

export interface LocalService {
  readonly name: string;
  readonly serviceType: string;
  /** The Node arguments that run a server, before its files and options. */
  readonly program: readonly string[];
  readonly options: readonly string[];
  /** Replaces `options` in crash tests, to keep servers busy that have no clients. */
  readonly busyOptions?: readonly string[];
  /** True if servers keep data, and can be restarted. */
  readonly isDurable: boolean;
  /** The failure model of a described system. Other services have none, and may crash at any time. */
  readonly crashRules?: CrashRules | undefined;
  /** The numbers of servers for which a described system is checked. */
  readonly sizes?: readonly number[] | undefined;
  /** How to give a user's service the clients that it lacks. Absent if it has some, or accepts none. */
  readonly missingLoad?: string;
  readonly role?: Role;
  /** The first port to try for the first server. */
  readonly port: number;
  readonly administrators: number;
  /** The load generator, if there is one. */
  readonly load?: LoadCommand;
  /** The module of a user-defined service. */
  readonly module?: string;
  /** Returns example client code, as lines of TypeScript. */
  inProgram(files: UserFiles): readonly string[];
  /** Returns example commands, as arguments of `ironfleet`. */
  inShell(files: UserFiles): readonly string[];
}

export const CLI = fileURLToPath(new URL('../../cli.js', import.meta.url));
const RUN_MODULE = fileURLToPath(new URL('./runModule.js', import.meta.url));

/** The line must match the one that `impl/main/rsl/server.ts` prints. */
const LEADER: Role = {
  line: /^This replica leads now$/,
  verb: 'leads',
  vacancy: 'the servers elect a leader on the next client request',
};

const clientExample = (
  client: string,
  path: string,
  lines: readonly string[],
): readonly string[] => [
  `import { ${client} } from 'ironfleet/client';`,
  `const client = await ${client}.connect(${/['\\]/.test(path) ? JSON.stringify(path) : `'${path}'`});`,
  ...lines,
  'client.close(); // Without it the program does not end.',
];

const FOUR_CLIENTS = ['nthreads=4', 'inflight=1', 'quiet=true'];
const SHT_WORKLOAD = [...FOUR_CLIENTS, 'workload=m', 'numkeys=100'];

/** Settings shared by both types of key-value store. */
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
      clientExample('StoreClient', service, [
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
      clientExample('KvClient', service, [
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
      clientExample('CounterClient', service, ['console.log(await client.increment());']),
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
      options: [...SHT_WORKLOAD, 'valuesize=100', 'setfraction=0.5'],
      reading: [...SHT_WORKLOAD, 'setfraction=0', 'deletefraction=0', 'setup=false'],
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
      clientExample('ShtClient', service, [
        "await client.set(5000n, new TextEncoder().encode('five'));",
        'console.log(await client.get(5000n));',
      ]),
    inShell: ({ service, administrator }) => [
      `sht set ${service} 5000 five`,
      `sht get ${service} 5000`,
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

/** The names of the built-in services, in the order of the help text. */
export const BUILT_IN_NAMES = Object.keys(BUILT_IN);

/** Finds a built-in service by name, or loads one from a module. Throws a {@link UsageError} if there is none. */
export async function findService(nameOrPath: string): Promise<LocalService> {
  const builtIn = Object.hasOwn(BUILT_IN, nameOrPath) ? BUILT_IN[nameOrPath] : undefined;
  if (builtIn !== undefined) return builtIn;
  if (isModule(nameOrPath)) return loadUserService(nameOrPath);
  const suggestion = closest(nameOrPath, BUILT_IN_NAMES);
  throw new UsageError(
    `There is no service "${nameOrPath}"${suggestion === undefined ? '.' : `; did you mean ${suggestion}?`} `
      + `Give one of ${BUILT_IN_NAMES.join(', ')}, or a module of your own, such as ./poll.ts`,
  );
}

/** Loads the service that a module passes to `defineServer`, or the system that it exports. */
async function loadUserService(path: string): Promise<LocalService> {
  const { loadSystem } = await import('../../registry/load.ts');
  const { serving, clients = serving?.clients, traces = {} } = await loadSystem(path);
  const serviceType = serving?.serviceType ?? Object.keys(traces)[0];
  if (serviceType === undefined) {
    throw new UsageError(
      `${path} cannot run as servers; pass a class to defineServer, or give the system an \`implementation\``,
    );
  }
  const common = {
    module: resolve(path),
    name: basename(path, extname(path)),
    serviceType,
    port: 4041,
    administrators: 1,
    options: [],
    ...(clients && { load: { command: ['clients', resolve(path)], options: [], reading: [] } }),
    inShell: ({ service }: UserFiles) =>
      clients ? [`clients ${shellQuote(path)} ${service} duration=10`] : [],
  };
  if (serving !== undefined) {
    const { isDurable, crashRules, sizes, acceptsClients } = serving;
    return {
      ...common,
      program: [CLI, 'serve', resolve(path)],
      isDurable,
      crashRules,
      sizes,
      ...(acceptsClients && !clients && { missingLoad: 'Give its description `clients`' }),
      inProgram: () => [],
    };
  }
  return {
    ...common,
    program: [RUN_MODULE, resolve(path)],
    isDurable: true,
    role: LEADER,
    ...(!clients && {
      missingLoad: 'Have its module export a function `request`; see `ironfleet clients --help`',
    }),
    inProgram: ({ service }) =>
      clientExample('RslClient', service, [
        "console.log(await client.submit(new TextEncoder().encode('a request')));",
      ]),
  };
}
