/** # What the process that prepares a database receives and returns */
import type { PreparedDatabase } from '../../world/messages.ts';
import type { DatabaseKind, PrepareStep } from '../definitions.ts';

export interface Job {
  /** The program's name, and its port in the world. */
  readonly name: string;
  readonly port: number;
  readonly kind: DatabaseKind;
  readonly bin: string | undefined;
  readonly user: string | undefined;
  readonly database: string | undefined;
  readonly settings: Readonly<Record<string, string>>;
  readonly steps: readonly PrepareStep[];
  /** The folder of the description, and that of its package.json. */
  readonly folder: string;
  readonly project: string;
  /** The job's own temporary folder. */
  readonly work: string;
}

export type Outcome = { readonly prepared: PreparedDatabase } | { readonly refusal: string };

/** In the job's folder. */
export const FILES = {
  job: 'job.json',
  outcome: 'outcome.json',
  progress: 'progress',
  errors: 'errors',
} as const;
