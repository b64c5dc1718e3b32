/**
 * # Names of the clauses that all services share
 *
 * A mutant names the clause that must kill it. `harness/docs/levels.md` defines the boundaries B0 to B7.
 */

/** B0, the wire format. */
export const PARSES_CORRECTLY = 'the implementation parses the bytes as the wire format defines';
export const SENDS_VALID_MESSAGES = 'a host sends only valid messages';

/** B1: the implementation refines the protocol. */
export const INITIAL_STATE = 'the initial state is that of the protocol';
export const SENDS = 'the host sends the packets that the protocol sends';
export const STATE = 'the host reaches the state that the protocol reaches';

/** B1: violated if a host takes a disabled action. */
export const ENABLED = 'the action is enabled';

/** B1: the action is disabled by this clause of its guard. */
export const unless = (clause: string): string => `${ENABLED}: ${clause}`;

/** B1: the host ignores a packet that the protocol would handle. */
export const PACKET_WRONGLY_IGNORED = unless('no other action takes the packet');

/** B7, about client libraries. */
export const AT_MOST_ONCE = 'a request that a client library was given takes effect at most once';
export const ONE_RESULT = 'a client library gives each request one reply or one error';
export const NO_EFFECT_IF_UNEXECUTED =
  'a request that was reported as never sent or not executed does not take effect';
export const ONLY_MEMBERS =
  'a client library sends requests only to members, as far as it was told';

/** Liveness, where clients use a client library. */
export const REQUESTS_COMPLETE =
  'once the network delivers, every request that a client library was given ends in time';

/** B5, crash recovery. */
export const RECOVERS = 'the host recovers what the protocol lets it keep';
