/** # Queries as views and invariants */
import { z } from 'zod';
import type { AnyProgram, AnyPrograms } from '../description.ts';
import type { Query } from './wire/wire.ts';

export type DescribedQuery = Query | { readonly on: string; readonly query: Query };
export type View<_State> = DescribedQuery;
export const VIEW = z.unknown();
export const INVARIANTS = z.record(z.string(), z.unknown());

export class Queries {
  constructor(_description: AnyPrograms, _programs: Readonly<Record<string, AnyProgram>>) {}

  /** The queries that this server evaluates. */
  of(_server: string): readonly Query[] {
    return [];
  }
}
