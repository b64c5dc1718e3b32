/**
 * # What servers of the hash table record
 */
import { z } from 'zod';
import type { HostSummary } from '../../../impl/sht/hostState.ts';
import { summaryRefinement } from '../../../refinement/sht/summary.ts';
import { shtParameters } from '../../evidence/trace/parameters.ts';
import { type TracedService, tracedService } from '../../evidence/trace/service.ts';
import { showTable } from './hosts.ts';

const count = z.int().min(0);
const atLeastOne = z.int().min(1);

const state = z.strictObject({
  keys: count,
  ranges: atLeastOne,
  peers: count,
  unacked: count,
  waiting: z.boolean(),
  orders: count,
  numDelegations: atLeastOne,
  resentAt: z.number(),
  noted: count,
}) satisfies z.ZodType<HostSummary>;

const endPoint = z.string();

/** What hosts go by, and whatever else their service file says. */
const parameters = shtParameters.extend({
  administrators: z.array(endPoint).readonly().optional(),
  aliases: z.array(z.tuple([endPoint, endPoint])).readonly(),
  durable: z.boolean().default(false),
});

/** Hosts tell clients of one another, so they are called as they call each other. */
export const shtTrace: TracedService = tracedService(
  { state, parameters },
  (hosts, { administrators, aliases, durable, ...given }) =>
    summaryRefinement({ hosts, administrators, aliases: new Map(aliases), durable }, given),
  'endPoint',
  showTable,
);
