/** # Random descriptions around the handlers of `hostLoops.ts`, with sends, quorums and ghost state */
import type { Random } from '../../../../simulator/random.ts';
import { randomHandler, randomReceivers } from './hostLoops.ts';

/** Ways to record the packet `{ from, n }` in the state. */
const UPDATES = [
  'seen: new Set(state.seen).add(from)',
  'votes: new Map(state.votes).set(from, n)',
  'log: [...state.log.slice(-2), n]',
  'queue: state.queue.includes(from) ? state.queue : [...state.queue, from]',
  'replies: [...state.replies.filter((each) => each.from !== from), { from, n }]',
  'marks: { ...state.marks, [from]: n }',
  'terms: { ...state.terms, [n]: from }',
];

const QUORUM_UPDATES = [
  'seen: new Set(found.map(({ from }) => from))',
  'votes: new Map(found.map(({ from, message }) => [from, message.n]))',
  'queue: found.map(({ from }) => from)',
  'marks: Object.fromEntries(found.map(({ from, message }) => [from, message.n]))',
];

const QUORUM_SIZES = ['1', 'Math.floor(hosts.length / 2) + 1', 'hosts.length'];

/** How a result gets from the handler to where the invariant reads it. */
const ROUTES = {
  state: {
    report: 'update({ result });',
    holds: 'hosts.every(({ state }) => state.result !== FORBIDDEN)',
  },
  packet: {
    report: "send(RECEIVERS, { type: 'report', result });",
    holds: 'hosts.every(({ state }) => state.result !== FORBIDDEN)',
  },
  ghost: {
    report: "for (const host of RECEIVERS) send(host, { type: 'report', result });",
    holds: '!ghost.has(FORBIDDEN)',
  },
};

/**
 * The source of a function from a number to a description. Its invariant says that no host ever computes that number, and
 * `result` in the states shows which numbers hosts have computed.
 */
export function randomProtocol(random: Random): string {
  const { report, holds } = random.pick(Object.values(ROUTES));
  const updates = UPDATES.filter(() => random.happens(0.8));
  return `(equal, FORBIDDEN) => {
const compute = ${randomHandler(random)};
const asNumber = (value, hosts) => {
  if (typeof value === 'string') return hosts.indexOf(value);
  if (typeof value === 'boolean') return value ? 1 : 0;
  return value === undefined || value === Infinity ? -2 : value;
};
return {
  name: 'random',
  hosts: 2,
  messages: { ping: { n: 'number' }, pong: { n: 'number' }, report: { result: 'number' } },
  collects: ['pong'],
  initial: () => ({
    seen: new Set(), votes: new Map(), log: [], queue: [], replies: [], marks: {}, terms: {}, result: 0,
  }),
  actions: {
    call({ hosts, others, me, next, state, choose, send }) {
      send(${random.pick(['hosts', 'others', '[me, next]'])}, { type: 'ping', n: choose([0, 1, 2, 3]) });
    },
    gather({ hosts, quorum, update }) {
      const found = quorum(${random.pick(QUORUM_SIZES)}, { type: 'pong' });
      update({ ${random.pick(QUORUM_UPDATES)} });
    },
    run({ hosts, others, me, next, state, send, update }) {
      const result = Math.min(9, asNumber(compute({ hosts, others, me, next, state, equal })[0], hosts)) + 2;
      ${report.replace('RECEIVERS', () => randomReceivers(random))}
    },
  },
  on: {
    ping({ state, from, message: { n }, send, update }) {
      update({ ${updates.join(', ')} });
      send(from, { type: 'pong', n });
    },
    report: ({ message: { result }, update }) => update({ result }),
  },
  ghost: {
    initial: () => new Set(),
    sent: (results, { msg }) => (msg.type === 'report' ? new Set(results).add(msg.result) : results),
  },
  invariants: { 'no host computes the number': ({ hosts, ghost }) => ${holds} },
};
}`;
}
