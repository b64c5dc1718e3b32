/**
 * # The running hosts of a system
 *
 * They follow from its one description. Clients, forged messages and promises are those of the
 * protocol, whose messages are encoded for hosts that run.
 */
import type { Host } from '../../impl/framework/io.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { atLimits as messageAtLimits, tampered } from './atLimits.ts';
import type { Client } from './client.ts';
import type { Expectation } from './expectation.ts';
import type { SimulatedService, SimulatedSystem } from './service.ts';

interface Codec<Message> {
  encode(msg: Message): Uint8Array;
  decode(bytes: Uint8Array): Message;
}

export function runningHosts<Impl extends Host, State, Message extends object, Ghost, Spec>(
  system: SimulatedSystem<Impl, State, Message, Ghost, Spec>,
): SimulatedService<Impl, State, Message, Ghost, Spec> {
  const { encode, expect, atLimits, lie, clients, ...same } = system;
  // Where only hosts send messages, no client takes part in a promise.
  if (encode === undefined) return { ...same, ...(expect && { expect: expect as never }) };
  const codec = { encode: onceEach(encode), decode: system.refinement.readAsImpl };
  return {
    ...same,
    clients: (random) => clients(random).map((client) => encoded(client, codec)),
    lie: (random, heard) => {
      if (atLimits === undefined) return encode(lie(random, heard.map(codec.decode)));
      switch (random.below(atLimits.every)) {
        case 0:
          return messageAtLimits(atLimits.grammar, random);
        case 1:
          return tampered(random, heard);
        default:
          return encode(lie(random, []));
      }
    },
    ...(expect && {
      expect: (states: readonly State[], clock: { readonly time: number }) => {
        const { silent, begin } = expect(states, clock);
        return { silent, begin: (healed) => promised(begin(healed), codec) };
      },
    }),
  };
}

/** Messages that clients send again are the same bytes again, which the checkers have read already. */
function onceEach<Message extends object>(
  encode: (msg: Message) => Uint8Array,
): (msg: Message) => Uint8Array {
  const known = new WeakMap<Message, Uint8Array>();
  return (msg) => {
    let bytes = known.get(msg);
    if (bytes === undefined) {
      bytes = encode(msg);
      known.set(msg, bytes);
    }
    return bytes;
  };
}

const encoded = <Message>(
  client: Client<Message>,
  { encode, decode }: Codec<Message>,
): Client<Uint8Array> => {
  const inBytes = (packet: Packet<Message>) => ({ ...packet, msg: encode(packet.msg) });
  return {
    name: client.name,
    get wakeAt() {
      return client.wakeAt;
    },
    act: (now) => client.act(now).map(inBytes),
    hear: (packet, now) => client.hear({ ...packet, msg: decode(packet.msg) }, now),
  };
};

function promised<Message>(
  { client, after, ...promise }: Expectation<Message>,
  codec: Codec<Message>,
): Expectation<Uint8Array> {
  return {
    ...promise,
    ...(client && { client: encoded(client, codec) }),
    ...(after && { after: (healed) => promised(after(healed), codec) }),
  };
}
