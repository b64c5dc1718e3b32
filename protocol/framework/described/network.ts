/**
 * # Network guarantees
 *
 * By default there are none: a message may arrive late, several times, or never. Papers often assume more of the
 * channels between hosts. The guarantees never apply to messages of clients and strangers.
 *
 * | network | a message arrives | in the order of its channel |
 * | --- | --- | --- |
 * | lossy | any number of times | no |
 * | reliable | exactly once | no |
 * | in order | at most once, as over TCP connections that may break | yes |
 * | reliable and in order | exactly once | yes |
 */

export const NETWORK_KINDS = ['lossy', 'reliable', 'in order'] as const;

/** The `network` option of a system description. */
export type NetworkModel =
  | (typeof NETWORK_KINDS)[number]
  | readonly ['reliable', 'in order']
  | readonly ['in order', 'reliable'];

/** The guarantees of a network that never duplicates messages. */
export interface ChannelGuarantees {
  readonly isReliable: boolean;
  readonly isInOrder: boolean;
}

/** Returns `undefined` for a lossy network. */
export function channelsOf(network: NetworkModel = 'lossy'): ChannelGuarantees | undefined {
  const kinds: readonly string[] = [network].flat();
  if (network === 'lossy') return undefined;
  return { isReliable: kinds.includes('reliable'), isInOrder: kinds.includes('in order') };
}

/** Describes the guarantees in one sentence. */
export const formatChannels = ({ isReliable, isInOrder }: ChannelGuarantees): string =>
  `Between hosts, each message arrives ${isReliable ? 'exactly' : 'at most'} once, in ${isInOrder ? 'the order in which it was sent' : 'any order'}.`;
