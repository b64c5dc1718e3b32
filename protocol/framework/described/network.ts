/**
 * # What a network promises
 *
 * By default nothing: a message may arrive late, several times, or never. Papers often assume more of the channels
 * between hosts. Messages of clients and strangers never have a promise.
 *
 * | network | a message arrives | in the order of its channel |
 * | --- | --- | --- |
 * | lossy | any number of times | no |
 * | reliable | exactly once | no |
 * | in order | at most once, as over TCP connections that may break | yes |
 * | reliable and in order | exactly once | yes |
 */

export const NETWORK_WORDS = ['lossy', 'reliable', 'in order'] as const;

/** As a description says it. */
export type Network =
  | (typeof NETWORK_WORDS)[number]
  | readonly ['reliable', 'in order']
  | readonly ['in order', 'reliable'];

/** A network that repeats no message. */
export interface Channels {
  readonly isReliable: boolean;
  readonly isInOrder: boolean;
}

/** Nothing for a lossy network. */
export function channelsOf(network: Network = 'lossy'): Channels | undefined {
  const words: readonly string[] = [network].flat();
  if (network === 'lossy') return undefined;
  return { isReliable: words.includes('reliable'), isInOrder: words.includes('in order') };
}

/** A sentence for a reader. */
export const tellChannels = ({ isReliable, isInOrder }: Channels): string =>
  `Between hosts, each message arrives ${isReliable ? 'exactly' : 'at most'} once, in ${isInOrder ? 'the order in which it was sent' : 'any order'}.`;
