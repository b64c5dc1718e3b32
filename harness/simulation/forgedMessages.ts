/**
 * # Forged messages
 *
 * A stranger knows the grammar of messages and has heard some. It takes a message that it has heard, or draws one of
 * any type, and alters parts of it. So its values often meet those that hosts use, and a service describes nothing.
 */
import type { Grammar } from '../../refinement/framework/wire.ts';
import { Alterations, MESSAGE } from './alterations.ts';
import { anyMessage } from './atLimits.ts';
import type { Random } from './random.ts';

/** From how many of the messages that it has heard a stranger takes values. */
const LEARNED = 2;
/** How often it begins with one of those, and how many parts it alters at most. */
const HEARD = 0.3;
const ALTERED = 2;

/** `read` gives the message that bytes of the grammar are. */
export const forger =
  <Message>(grammar: Grammar, read: (bytes: Uint8Array) => Message) =>
  (random: Random, heard: readonly Message[]): Message => {
    // A large integer may be a key or a bound of keys, and not every bound is a key.
    const alterations = new Alterations({ unmixed: 'bigint' });
    for (const msg of someOf(heard, random)) alterations.learn(msg, MESSAGE);
    const isHeard = heard.length > 0 && random.happens(HEARD);
    let msg = isHeard ? random.pick(heard) : read(anyMessage(grammar, random));
    for (let left = Number(isHeard) + random.below(ALTERED); left > 0; left--) {
      msg = alterations.alter(msg, random, MESSAGE);
    }
    return msg;
  };

/** As many as a stranger takes values from. */
export const someOf = <T>(heard: readonly T[], random: Random): readonly T[] =>
  heard.length <= LEARNED ? heard : Array.from({ length: LEARNED }, () => random.pick(heard));
