/**
 * # The counter
 *
 * The smallest application that shows whether a request took effect twice. Its only request, eight zero bytes, adds
 * one to the count. Any other request changes nothing. The reply is always the count, as eight bytes.
 *
 * The count has 64 bits, and 2⁶⁴−1 is followed by 0. It is a `bigint`, because a `number` is exact only up to 2⁵³.
 *
 * ## Departures from IronFleet
 *
 * Follows `src/IronRSLCounterServer/Service.cs`. There, a counter that is restored from anything but eight bytes
 * starts at 0 again. Here such bytes are rejected, because no counter writes them.
 */
import { type Bytes, readU64, u64 } from '../framework/bytes.ts';
import { type Application, application } from './application.ts';

/** The counter's only request. */
export const INCREMENT: Bytes = u64(0);

/** The number of increments, modulo 2⁶⁴. */
export type CounterState = bigint;

const decodeCount = (bytes: Bytes): CounterState | undefined =>
  bytes.length === 8 ? readU64(bytes) : undefined;

export const counter: Application = application<CounterState>({
  name: 'Counter',
  initial: 0n,

  handle: (count, request) => {
    const state = request === INCREMENT ? BigInt.asUintN(64, count + 1n) : count;
    return { state, reply: u64(state) };
  },

  serialize: u64,
  deserialize: decodeCount,

  decodeRequest: (bytes) => (bytes === INCREMENT ? { type: 'increment' } : undefined),
  decodeReply: decodeCount,
});
