/**
 * # Instances of the hash table
 *
 * An instance is small enough to explore exhaustively: it has few hosts and keys, and a fixed set of messages from
 * clients and administrators. Time is abstracted away: a resend period has always passed.
 */
import {
  DEFAULT,
  type Parameters,
  type ShtConfiguration,
} from '../../../../protocol/sht/configuration.ts';
import type { Content, Message, Request } from '../../../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import type { ActionOmission } from '../../../explorer/exploration.ts';
import { namesOf } from '../../../simulator/names.ts';

export interface ShtInstance {
  readonly name: string;
  /** A short description. */
  readonly about: string;
  readonly hosts: number;
  readonly configuration?: Partial<ShtConfiguration>;
  readonly parameters?: Partial<Parameters>;
  /** All packets from clients, administrators and strangers. Each may arrive at any time. */
  readonly said: readonly Packet<Message>[];
  readonly without: readonly ActionOmission[];
  /** Whether to check liveness: every shard command is eventually executed. */
  readonly live?: boolean;
}

const RESEND_PERIOD = 1;

/** Clocks alternate between two readings, so that a resend period has always passed. */
export const CLOCK_READINGS = [0, RESEND_PERIOD];

export const configurationOf = ({ hosts, configuration }: ShtInstance): ShtConfiguration => ({
  hosts: namesOf(hosts),
  durable: true,
  ...configuration,
});

/** Small limits, which an instance does not exceed unless it overrides them. */
export const parametersOf = ({ parameters }: ShtInstance): Parameters => ({
  ...DEFAULT,
  maxValueBytes: 4,
  maxDelegationKeys: 1,
  maxDelegationsUnderWay: 1,
  resendPeriod: RESEND_PERIOD,
  maxSeqno: 1_000,
  maxDelegations: 1_000,
  ...parameters,
});

/** A client's messages to a host, with sequence numbers from 1. */
export const session = (
  src: EndPoint,
  dst: EndPoint,
  ...contents: readonly Content[]
): readonly Packet<Message>[] =>
  contents.map((content, index) => ({
    src,
    dst,
    msg: { type: 'single', seqno: index + 1, dst, content },
  }));

/** A client's requests in one batch, with sequence numbers from `seqno`. */
export const batch = (
  src: EndPoint,
  dst: EndPoint,
  seqno: number,
  arrived: number,
  ...requests: readonly Request[]
): Packet<Message> => ({ src, dst, msg: { type: 'ask', seqno, arrived, requests } });

export const get = (key: bigint): Request => ({ type: 'get', key });

export const set = (key: bigint, value?: string): Request => ({ type: 'set', key, value });

/** The command to move the keys in `[low, high)` to a recipient. */
export const shard = (low: bigint, high: bigint, recipient: EndPoint): Content => ({
  type: 'shard',
  range: { low, high },
  recipient,
});
