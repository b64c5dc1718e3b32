/** # Input and output of the process that prepares a database */
import type { DatabaseKind, PreparedDatabase, PrepareStep } from '../definitions.ts';

export interface PreparationJob {
  /** The program's name, and its port in the world. */
  readonly name: string;
  readonly port: number;
  readonly kind: DatabaseKind;
  readonly bin: string | undefined;
  readonly user: string | undefined;
  readonly database: string | undefined;
  readonly settings: Readonly<Record<string, string>>;
  readonly steps: readonly PrepareStep[];
  /** The folders that contain the description and its package.json. */
  readonly folder: string;
  readonly project: string;
  readonly workFolder: string;
}

export type PreparationOutcome =
  { readonly prepared: PreparedDatabase } | { readonly usageError: string };

/** Names of the files in the job's temporary folder. */
export const FILES = {
  job: 'job.json',
  outcome: 'outcome.json',
  progress: 'progress',
  errors: 'errors',
} as const;
