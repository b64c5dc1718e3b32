/**
 * # Instances of the hash table
 *
 * What makes one small enough to know all of it: few hosts and keys, and few things that clients
 * and administrators ever say. Time stands still: a resend period has always passed.
 */
import {
  DEFAULT,
  type Parameters,
  type ShtConfiguration,
} from '../../../../protocol/sht/configuration.ts';
import type { Content, Message, Request } from '../../../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import type { ActionOmission } from '../../../search/explorer/exploration.ts';
import { namesOf } from '../../../simulation/names.ts';

export interface Instance {
  readonly name: string;
  /** What happens in it, in a few words. */
  readonly about: string;
  readonly hosts: number;
  readonly configuration?: Partial<ShtConfiguration>;
  readonly parameters?: Partial<Parameters>;
  /** All that clients, administrators and strangers say; it may arrive at any time. */
  readonly said: readonly Packet<Message>[];
  readonly without: readonly ActionOmission[];
  /** Whether it is checked that all that is ordered is done in the end. */
  readonly live?: boolean;
}

const RESEND_PERIOD = 1;

/** Clocks go to and fro, so that a resend period has always passed since the last time. */
export const CLOCK_READINGS = [0, RESEND_PERIOD];

export const configurationOf = ({ hosts, configuration }: Instance): ShtConfiguration => ({
  hosts: namesOf(hosts),
  durable: true,
  ...configuration,
});

/** Small numbers; nothing that an instance may do is out of their bounds, unless it says so. */
export const parametersOf = ({ parameters }: Instance): Parameters => ({
  ...DEFAULT,
  maxValueBytes: 4,
  maxDelegationKeys: 1,
  maxDelegationsUnderWay: 1,
  resendPeriod: RESEND_PERIOD,
  maxSeqno: 1_000,
  maxDelegations: 1_000,
  ...parameters,
});

/** Messages of a client to a host, one after another, with numbers from one on. */
export const conversation = (
  src: EndPoint,
  dst: EndPoint,
  ...contents: readonly Content[]
): readonly Packet<Message>[] =>
  contents.map((content, place) => ({
    src,
    dst,
    msg: { type: 'single', seqno: place + 1, dst, content },
  }));

/** Requests of a client, all in one message, with numbers from `seqno` on. */
export const together = (
  src: EndPoint,
  dst: EndPoint,
  seqno: number,
  arrived: number,
  ...requests: readonly Request[]
): Packet<Message> => ({ src, dst, msg: { type: 'ask', seqno, arrived, requests } });

export const get = (key: bigint): Request => ({ type: 'get', key });

export const set = (key: bigint, value?: string): Request => ({ type: 'set', key, value });

/** The order to hand the keys from `low` up to `high` to a recipient. */
export const shard = (low: bigint, high: bigint, recipient: EndPoint): Content => ({
  type: 'shard',
  range: { low, high },
  recipient,
});
