/**
 * # The built-in systems
 *
 * A line each. A system is loaded only when it is used.
 */
import type { System } from './system.ts';

interface Entry {
  readonly about: string;
  load(): Promise<{ readonly system: System }>;
}

export const SYSTEMS: Readonly<Record<string, Entry>> = {
  lock: { about: 'hosts pass a lock around', load: () => import('../services/lock/system.ts') },
  rsl: {
    about: 'replicas run one application, with Multi-Paxos',
    load: () => import('../services/rsl/system.ts'),
  },
  'primary-backup': {
    about: 'a primary and its backup run one application',
    load: () => import('../services/primaryBackup/system.ts'),
  },
  sht: {
    about: 'hosts keep a hash table, whose keys move',
    load: () => import('../services/sht/system.ts'),
  },
};

const store = (name: 'kv' | 'store', about: string): Entry => ({
  about,
  load: async () => ({ system: (await import('../services/servers/stores.ts')).storeSystem(name) }),
});

/** With the stores of `rsl`, which campaigns run as whole programs, and nothing else does. */
export const NAMED_SYSTEMS: Readonly<Record<string, Entry>> = {
  ...SYSTEMS,
  kv: store('kv', 'the servers of rsl with the original store'),
  store: store('store', 'the servers of rsl with the ordered store'),
};

/** Loads all that have hosts of their own. */
export const builtInSystems = (): Promise<readonly System[]> =>
  Promise.all(Object.values(SYSTEMS).map(async ({ load }) => (await load()).system));

/** Whether a file is a program, and not something that was recorded. */
export const isProgram = (path: string): boolean => /\.[cm]?[jt]s$/.test(path);

/** Whether a user means a module by this, and not a built-in system. */
export const isModule = (name: string): boolean => /[\\/]/.test(name) || isProgram(name);
