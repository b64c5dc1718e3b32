/** # The built-in services as they are deployed: their commands, files and ports, and who uses them */

export const OPERATIONS = [
  'get',
  'set',
  'delete',
  'increment',
  'create',
  'scan',
  'expire',
  'persist',
  'ttl',
] as const;
/** `create` sets a key that has no value. */
export type Operation = (typeof OPERATIONS)[number];

/** What only a library client of the store does; see `scripts/coordination.ts`. */
export const COORDINATION = ['watch', 'lock', 'tick'] as const;

/** What an operator does while clients go on. */
export const TASKS = ['replace', 'restore', 'move', 'upgrade'] as const;
export type Task = (typeof TASKS)[number];

/** How a client reaches the service. A monitor asks at `http=`, and a stranger sends what is no request. */
export type Way = 'library' | 'relay' | 'redis' | 'shell' | 'monitor' | 'stranger';

export const CLIENTS: Readonly<Record<string, Way>> = {
  ...{ library1: 'library', library2: 'library', relayed1: 'relay', relayed2: 'relay' },
  ...{ redis1: 'redis', redis2: 'redis', redis3: 'redis' },
  ...{ shell: 'shell', monitor: 'monitor', stranger: 'stranger' },
};

export const OPERATOR = 'operator';

/** What it tells the judge before it stops the last server of an earlier release. */
export const LAST_UPGRADE = 'upgrades the last server';

export interface Served {
  readonly type: string;
  /** The command of a server, its own options to choose from, and the command for one request. */
  readonly server: string;
  readonly options: readonly string[];
  readonly shell?: string;
  readonly ways: readonly Way[];
  /** One that is named twice is twice as frequent. */
  readonly operations: readonly Operation[];
  readonly tasks: readonly Task[];
}

const READS_AND_WRITES = ['get', 'get', 'set', 'set', 'set', 'delete'] as const;

const KEY_VALUE = {
  ...{ server: 'rsl-kv-server', shell: 'kv' },
  // A change of members takes as many round trips as the window is long.
  options: ['window=8', 'window=8', 'window=32', 'window=256'],
  ways: ['library', 'relay', 'redis', 'shell', 'monitor', 'stranger'],
  tasks: ['replace', 'restore'],
} as const;

export const SERVED = {
  lock: {
    ...{ type: 'IronLock', server: 'lock-server', options: ['hold=50ms', 'hold=500ms'] },
    ...{ ways: ['monitor', 'stranger'], operations: [], tasks: [] },
  },
  kv: { ...KEY_VALUE, type: 'IronRSLKV', operations: READS_AND_WRITES },
  store: {
    ...{ ...KEY_VALUE, type: 'IronRSLStore' },
    operations: [...READS_AND_WRITES, 'increment', 'increment', 'create', 'scan'],
  },
  sht: {
    ...{ ...KEY_VALUE, type: 'IronSHT', server: 'sht-server', shell: 'sht' },
    ...{
      options: ['delegationkeys=1', 'delegationkeys=1000', 'peers=6'],
      operations: READS_AND_WRITES,
      tasks: ['move'],
    },
  },
} as const satisfies Readonly<Record<string, Served>>;

/** Numbers, so that all stores take them. Some begin with others, and scans ask for those that begin with `PREFIX`. */
export const PREFIX = '1';
export const KEYS = ['1', '10', '100', '11', '110', '12', '120', '13'];
/** Keys that only get values with a time to live, and the name of the lock. */
export const LEASED = ['14', '15', '16', '17'];
export const LOCK = '18';
export const COUNTERS = ['20', '21'];

/** After a fault, keys may be late for this many milliseconds: a server waits so long for the reply to its last tick. */
export const SETTLING_MS = 2_000;

/** The service with which a behaviour begins, and that into which its backup is restored. */
export const SERVICES = {
  Main: { port: 4001, resp: 6379, http: 4201 },
  Restored: { port: 4002, resp: 6380, http: 4202 },
} as const;
export type ServiceName = keyof typeof SERVICES;

export const serverNames = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => `server${at + 1}`);

export const serviceFile = ({ type }: Served, service: ServiceName): string =>
  `${service}.${type}.service.txt`;

export const keyFile = ({ type }: Served, service: ServiceName, whose: string): string =>
  `${service}.${type}.${whose}.private.txt`;

export const dataFolder = (service: ServiceName): string => `${service}.data`;

/** What clients know of the deployment. The operator changes it, and tells them by SIGHUP. */
export interface Directory {
  readonly service: ServiceName;
  readonly servers: readonly string[];
  /** The servers that have these ports; an earlier release may not. */
  readonly resp: readonly string[];
  readonly http: readonly string[];
}

export const DIRECTORY_FILE = 'directory.json';
