/**
 * # The members, and how far each of them is
 *
 * As all servers tell it that an administrator reaches.
 */
import { z } from 'zod';
import type { ServerIdentity, ServiceIdentity } from '../../identity/identity.ts';
import type { NamedParameters } from '../../network/hello.ts';

const count = z.int().min(0);
const places = z.array(count);

const statusShape = z.object({
  place: count,
  /** The next operation that it executes. */
  operation: count,
  /** All operations before this one are executed for good: the server needs no other to know them. */
  checkpoint: count,
  /** The place of the server that leads, as far as this one knows. */
  leader: count.optional().catch(undefined),
  /** Whether it leads itself. */
  leads: z.boolean(),
  /** The last configuration that it knows; missing while it is joining, or where members are fixed. */
  members: z
    .object({ number: count, from: count, voters: places, learners: places, next: count })
    .optional(),
});

/** What a server tells an administrator. */
export type ServerStatus = z.infer<typeof statusShape>;

/** A configuration: it counts for operations from `from` on. Servers are named by their places. */
export type Members = NonNullable<ServerStatus['members']>;

/** What a server told, if that makes sense. */
export const readStatus = (told: unknown): ServerStatus | undefined =>
  statusShape.safeParse(told).data;

export interface ServerReport {
  readonly server: ServerIdentity;
  /** Nothing if the server does not answer, or does not tell. */
  readonly status: ServerStatus | undefined;
  /** Why there is no status, as the end of a sentence that begins with the server's name. */
  readonly trouble: string | undefined;
  /** Whether it has answered an administrator, and has read its data. */
  readonly serves?: boolean;
  /** How long ago the service was where this server is now, in milliseconds. */
  readonly lagMs: number;
}

export interface MemberSurvey {
  /** The newest service file. */
  readonly service: ServiceIdentity;
  /** The last configuration; nothing if no server tells. */
  readonly members: Members | undefined;
  /** The options that all servers must be given alike; nothing if no server tells. */
  readonly parameters: NamedParameters | undefined;
  /** The next operation of the server that has executed most. */
  readonly operation: number;
  /** By place: members, and former members as long as they are reached. */
  readonly servers: ReadonlyMap<number, ServerReport>;
}

/** A server counts as up to date if it is no further behind than this, in milliseconds. */
const NEAR_MS = 1000;

/** Whether the server at a place has the state, and follows the service closely. */
export function isUpToDate({ servers }: MemberSurvey, place: number): boolean {
  const report = servers.get(place);
  return report?.status?.members !== undefined && report.lagMs <= NEAR_MS;
}

/** Whether more than half of the voters are among those that fulfil a condition. */
export const isMajority = (
  voters: readonly number[],
  fulfils: (place: number) => boolean,
): boolean => 2 * voters.filter(fulfils).length > voters.length;

/**
 * Whether a removed server may be switched off: a majority of the voters needs it no more for any
 * operation that was decided with its vote.
 */
export const maySwitchOff = ({ members, servers }: MemberSurvey): boolean =>
  members !== undefined
  && isMajority(
    members.voters,
    (place) => (servers.get(place)?.status?.checkpoint ?? -1) >= members.from,
  );
