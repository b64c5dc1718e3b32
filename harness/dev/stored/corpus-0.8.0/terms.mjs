// A system of the files in this folder. Like them, it never changes.
import { decode, defineMessages, defineSystem, encode } from 'ironfleet/harness';

const messages = defineMessages({ term: { term: 'number' } });

/** One host counts up to the term `last`. The other copies it, but its implementation keeps only 16 bits. */
export default defineSystem({
  name: 'terms',
  hosts: 2,
  settings: { last: [2 ** 40, 1500] },
  onlyIfAsked: ['last'],
  messages,
  initial({ me, hosts, set }) {
    if (me === hosts[0]) set('timeout', 50);
    return { term: 0 };
  },
  timers: {
    timeout({ state, settings, next, set, send, update }) {
      set('timeout', 50);
      const term = Math.min(state.term + 1, settings.last);
      update({ term });
      send(next, { type: 'term', term });
    },
  },
  on: {
    term: ({ state, message, update }) => update({ term: Math.max(state.term, message.term) }),
  },
  eventually: {
    'the term grows': (now, then) => now.hosts[0].state.term > then.hosts[0].state.term,
  },
  implementation: {
    create: ({ me, hosts, next, settings }) => ({
      term: 0,
      start(world) {
        if (me === hosts[0]) world.set('timeout', 50);
      },
      timer(_, world) {
        world.set('timeout', 50);
        this.term = Math.min(this.term + 1, settings.last);
        world.send(next, encode(messages, { type: 'term', term: this.term }));
      },
      receive(_, bytes) {
        this.term = Math.max(this.term, decode(messages, bytes).term) & 0xffff;
      },
    }),
    state: ({ term }) => ({ term }),
  },
});
