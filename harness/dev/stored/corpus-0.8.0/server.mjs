// A system of the files in this folder. Like them, it never changes.
import { decode, defineMessages, defineSystem, encode } from 'ironfleet/harness';

const messages = defineMessages({ call: { id: 'number' }, done: { id: 'number' } });

/** Remembers the largest id of a call. Its implementation keeps only 16 bits of it. */
export default defineSystem({
  name: 'server',
  hosts: 1,
  messages,
  initial: () => ({ largest: 0 }),
  on: {
    call({ state, message: { id }, from, send, update }) {
      update({ largest: Math.max(state.largest, id) });
      send(from, { type: 'done', id });
    },
  },
  clients: {
    request: ({ id }) => ({ type: 'call', id }),
    answers: (message, { id }) => message.id === id,
    machine: { initial: 0, handle: (state, { id }) => ({ state, reply: { type: 'done', id } }) },
  },
  implementation: {
    create: () => ({
      largest: 0,
      receive(from, bytes, world) {
        const { id } = decode(messages, bytes);
        this.largest = Math.max(this.largest, id) & 0xffff;
        world.send(from, encode(messages, { type: 'done', id }));
      },
    }),
    state: ({ largest }) => ({ largest }),
  },
});
