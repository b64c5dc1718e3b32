// A system of the files in this folder. Like them, it never changes.
import { decode, defineMessages, defineSystem, encode } from 'ironfleet/harness';

const messages = defineMessages({ item: { n: 'number' } });
const mixed = (hash, n) => (hash * 31 + n) % 1_000_003;

/**
 * The first host counts. The second folds the numbers into a hash, in batches whose order only `took` reveals.
 * With `wraps`, the implementation's count wraps at 10,000. No leap can raise it, since it comes from no packet.
 */
export default defineSystem({
  name: 'fold',
  hosts: 2,
  settings: { wraps: [false, true] },
  onlyIfAsked: ['wraps'],
  messages,
  initial({ me, hosts, set }) {
    if (me === hosts[0]) set('make', 10);
    return { items: 0, hash: 0 };
  },
  timers: {
    make({ state, next, set, send, update }) {
      set('make', 10);
      send(next, { type: 'item', n: state.items + 1 });
      update({ items: state.items + 1 });
    },
  },
  on: { item: ({ state, message, update }) => update({ hash: mixed(state.hash, message.n) }) },
  invariants: { 'hashes are natural': ({ hosts }) => hosts[1].state.hash >= 0 },
  exploreWhile: ({ hosts }) => hosts[0].state.items < 2,
  implementation: {
    create: ({ me, hosts, next, settings }) => ({
      items: 0,
      hash: 0,
      queue: [],
      start(world) {
        if (me === hosts[0]) world.set('make', 10);
      },
      timer(_, world) {
        world.set('make', 10);
        world.took('make');
        this.items = settings.wraps ? (this.items + 1) % 10_000 : this.items + 1;
        world.send(next, encode(messages, { type: 'item', n: this.items }));
      },
      receive(_from, bytes, _world, id) {
        const message = decode(messages, bytes);
        if (message !== undefined) this.queue.push({ id, n: message.n });
      },
      act(world) {
        if (this.queue.length < 14) return undefined;
        const batch = this.queue.splice(0).sort((a, b) => ((b.n * 7) % 11) - ((a.n * 7) % 11));
        for (const { id, n } of batch) {
          this.hash = mixed(this.hash, n);
          world.took(id);
        }
        return 'batch';
      },
    }),
    state: ({ items, hash }) => ({ items, hash }),
  },
});
