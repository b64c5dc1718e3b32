/**
 * # A ticket server
 *
 * A system description for testing the tools that operate servers. Its only host numbers the requests of its clients,
 * and keeps each in a durable list that grows without bound.
 */
import { decode, encode } from '../../../../impl/framework/messageBytes.ts';
import type { RunningHost, World } from '../../../../impl/framework/runningHost.ts';
import { defineMessages, defineSystem } from '../../../models/defineSystem.ts';

const messages = defineMessages({
  take: { id: 'number' },
  ticket: { id: 'number', number: 'number' },
});

/** What a restart loses: the field in `create`, a copy of its length, or the field on both levels. */
type Mistake = 'field' | 'count' | 'durable';

class TicketHost implements RunningHost {
  readonly given: string[];
  #count: number;

  constructor(given: readonly string[], mistake: Mistake | undefined) {
    this.given = mistake === 'field' ? [] : [...given];
    this.#count = mistake === 'count' ? 0 : this.given.length;
  }

  receive(from: string, bytes: Uint8Array, world: World): void {
    const message = decode(messages, bytes);
    if (message?.type !== 'take') return;
    const key = `${from}/${message.id}`;
    let number = this.given.indexOf(key) + 1;
    if (number === 0) {
      this.given.push(key);
      number = ++this.#count;
    }
    world.send(from, encode(messages, { type: 'ticket', id: message.id, number }));
  }
}

export const tickets = (mistake?: Mistake) =>
  defineSystem({
    name: 'tickets',
    hosts: 1,
    messages,
    initial: () => ({ given: [] as readonly string[] }),
    durable: mistake === 'durable' ? [] : ['given'],
    on: {
      take({ state, message: { id }, from, send, update }) {
        const key = `${from}/${id}`;
        const given = state.given.includes(key) ? state.given : [...state.given, key];
        update({ given });
        send(from, { type: 'ticket', id, number: given.indexOf(key) + 1 });
      },
    },
    clients: {
      sends: ['take'],
      request: ({ id }) => ({ type: 'take', id }),
      answers: (message, { id }) => message.type === 'ticket' && message.id === id,
      machine: {
        initial: 0,
        handle: (count, { id }) => ({
          state: count + 1,
          reply: { type: 'ticket', id, number: count + 1 },
        }),
      },
    },
    implementation: {
      create: (_, recovered) => new TicketHost(recovered?.given ?? [], mistake),
      state: ({ given }) => ({ given }),
    },
  });

// biome-ignore lint/style/noDefaultExport: the command line takes a module's default export
export default tickets();
