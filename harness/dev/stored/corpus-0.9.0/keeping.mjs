// A system of the files in this folder. Like them, it never changes.
import { decode, defineMessages, defineSystem, encode } from 'ironfleet/harness';

const messages = defineMessages({ append: { index: 'number' }, ack: { index: 'number' } });
const append = (index) => ({ type: 'append', index });

/** A primary needs one of two backups. Its implementation stalls once a dead one lacks 1,024 entries. */
export default defineSystem({
  name: 'keeping',
  hosts: 3,
  messages,
  faults: { staysDown: (down) => down.length === 1 && down[0].name !== 'a' },
  initial({ me, set }) {
    if (me === 'a') set('resend', 100);
    return { length: 0 };
  },
  timers: {
    resend({ state, others, set, send }) {
      set('resend', 100);
      send(others, append(state.length + 1));
    },
  },
  on: {
    append: ({ message: { index }, from, send }) => send(from, { type: 'ack', index }),
    ack({ state, message: { index }, others, send, update }) {
      if (index !== state.length + 1) return;
      update({ length: index });
      send(others, append(index + 1));
    },
  },
  invariants: {
    'no length is negative': ({ hosts }) => hosts.every(({ state }) => state.length >= 0),
  },
  eventually: {
    'the log grows': (now, then) => now.hosts[0].state.length > then.hosts[0].state.length,
  },
  exploreWhile: ({ hosts }) => hosts[0].state.length < 2,
  implementation: {
    create: ({ me, others }) => ({
      length: 0,
      acknowledged: { b: 0, c: 0 },
      start(world) {
        if (me === 'a') world.set('resend', 100);
      },
      timer(_, world) {
        world.set('resend', 100);
        for (const to of others) world.send(to, encode(messages, append(this.length + 1)));
      },
      receive(from, bytes, world) {
        const { type, index = 0 } = decode(messages, bytes) ?? {};
        if (type === 'append') world.send(from, encode(messages, { type: 'ack', index }));
        if (type !== 'ack') return;
        this.acknowledged[from] = Math.max(this.acknowledged[from], index);
        const kept = this.length - Math.min(...Object.values(this.acknowledged));
        if (index !== this.length + 1 || kept >= 1024) return;
        this.length = index;
        for (const to of others) world.send(to, encode(messages, append(index + 1)));
      },
    }),
    state: ({ length }) => ({ length }),
  },
});
