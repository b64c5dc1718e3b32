/**
 * # Configurations
 *
 * A configuration lists the members for a range of operations. Administrators change it with membership commands.
 */
import {
  array,
  byteArray,
  type Codec,
  type CodecValue,
  marshal,
  type ReadCursor,
  tuple,
  u64,
} from '../framework/marshal.ts';

const REPLICA_INDICES = array(u64);

/** The members from operation `from` until the next configuration takes effect. */
const CONFIGURATION = tuple({
  /** Configurations are numbered from 0. */
  number: u64,
  from: u64,
  /** Replica indices. A majority of the voters decides; learners only follow. */
  voters: REPLICA_INDICES,
  learners: REPLICA_INDICES,
  /** The index of the next replica to join. */
  next: u64,
  /** The service file for these members, signed by an administrator. Empty in the initial configuration. */
  file: byteArray(Number.POSITIVE_INFINITY),
});

export type MemberConfiguration = CodecValue<typeof CONFIGURATION>;

/** Configurations in messages and on disk. */
export const CONFIGURATIONS: Codec<readonly MemberConfiguration[]> = array(CONFIGURATION);

/** An administrator's command to change the members. */
export interface MembershipCommand {
  /** The number of the configuration to replace. */
  readonly after: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
  readonly file: Uint8Array;
}

/** Marks a request as a membership command. */
const COMMAND_PREFIX = new TextEncoder().encode('Members:');

const COMMAND_HEADER = tuple({ after: u64, voters: REPLICA_INDICES, learners: REPLICA_INDICES });

/** Encodes a command as a request. */
export const encodeCommand = ({ file, ...header }: MembershipCommand): Uint8Array =>
  Buffer.concat([COMMAND_PREFIX, marshal(COMMAND_HEADER, header), file]);

/** Decodes an administrator's request. Returns `undefined` if it is not a membership command. */
export function decodeCommand(request: Uint8Array): MembershipCommand | undefined {
  if (COMMAND_PREFIX.some((byte, index) => request[index] !== byte)) return undefined;
  const input: ReadCursor = { bytes: request, at: COMMAND_PREFIX.length };
  const header = COMMAND_HEADER.read(input);
  return header && { ...header, file: request.subarray(input.at) };
}

/** The reply to a command: accepted, or the reason for rejecting it. */
export const COMMAND_RESULTS = {
  accepted: 0,
  /** The members have changed since the command was created. */
  outdated: 1,
  /** The previous change has not taken effect yet. */
  tooSoon: 2,
  /** The requested membership is invalid. */
  impossible: 3,
} as const;

export type CommandResult = (typeof COMMAND_RESULTS)[keyof typeof COMMAND_RESULTS];
