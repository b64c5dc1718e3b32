/** # Programs that notice when a database server loses a write that it has acknowledged */
import type { Database, DatabaseKind } from '../../../programs/databases/definitions.ts';
import { Deployment } from '../../../programs/deployment.ts';
import type { AnyProgramsDescription, ProgramsDescription } from '../../../programs/description.ts';
import { ROOT } from '../pages.ts';

type Settings = NonNullable<Database['settings']>;

/** Settings under which a commit must survive a power cut. `RELAXED` has no such guarantee. */
export const DURABLE: Readonly<Record<DatabaseKind, Settings>> = {
  postgres: {},
  redis: { appendonly: true, appendfsync: 'always' },
  mariadb: {},
};

export const RELAXED: Readonly<Record<DatabaseKind, Settings>> = {
  postgres: { synchronous_commit: false },
  redis: { appendonly: true, appendfsync: 'everysec' },
  mariadb: { innodb_flush_log_at_trx_commit: 2 },
};

export interface DurabilityOptions {
  readonly settings?: Settings;
  /** Adds a replica. With `reads`, the writers also read from it. */
  readonly replica?: 'standby' | 'reads';
  readonly invariants?: DurabilityDescription['invariants'];
  readonly bin?: string;
}

/** The state has the latest acknowledged write of each writer. */
type DurabilityDescription = ProgramsDescription<
  Readonly<Record<string, number>>,
  unknown,
  unknown
>;

export const FOLDER = `${ROOT}/harness/dev/testing/durability`;

export function descriptionOf(
  kind: DatabaseKind,
  options: DurabilityOptions = {},
): DurabilityDescription {
  const { settings = DURABLE[kind], replica, invariants = {}, bin } = options;
  const prepare = kind === 'redis' ? [] : [`${FOLDER}/schema.sql`];
  return {
    name: `durability of ${kind}`,
    programs: {
      db: { database: { kind, settings, prepare, ...(bin && { bin }) }, crashes: true },
      ...(replica && { replica: { database: { kind, replicaOf: 'db' }, crashes: true } }),
      writer: {
        run: `${FOLDER}/writer.js`,
        count: [2],
        env: { KIND: kind, READ_FROM: replica === 'reads' ? 'replica' : 'db' },
      },
    },
    spec: {
      initial: {},
      next: {
        acknowledged: (state, n: number, { program }) => ({ ...state, [program]: n }),
        read: (state, length: number, { program }) => length >= (state[program] ?? 0) && state,
      },
    },
    invariants,
    duration: 2_000,
    eventually: {
      'each writer writes again': (now, then) =>
        ['writer1', 'writer2'].every((name) => (now[name] ?? 0) > (then[name] ?? 0)),
    },
  };
}

// As in `definePrograms`: a deployment passes states only to the functions that made them.
export const deploymentOf = (kind: DatabaseKind, options?: DurabilityOptions): Deployment =>
  new Deployment(descriptionOf(kind, options) as AnyProgramsDescription, `${FOLDER}/systems.ts`);
