/**
 * # Pairs of a right and a wrong system, for tests of the prover
 *
 * There is one for each thing that a proof covers. The bugs act only from 1,000 on, where no random behaviour gets, so
 * only the formulas can find them. Most pairs replace parts of `counter`: one host whose action `tick` increments `n`,
 * with the invariant `seen <= n`. That invariant is named `SAFE`, and `always` replaces it.
 * The state also has a `word`, a `list` and a `set`. B3 checks steps against the specification, and B4 packets.
 *
 * Guards such as `list.length < 3 || n >= FAR` keep a collection small in random behaviours, but unbounded in a proof.
 */
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import { defineSystem } from '../../../models/defineSystem.ts';
import type { AnyDescription } from '../../../models/describe/description.ts';
import { CORRESPONDS, FORGE, NO_EXCEPTION, REFINES } from '../../../prover/systems/subject.ts';
import { always, CLIENTS, counter, type Parts, SAFE, ZERO } from './counter.ts';

/** Whether the bug acts at this number. In the right system it never does, so `bug(FAR)` means "is the wrong one". */
type Bug = (n: number) => boolean;

const FAR = 1_000;
const PACKET = 'packet';
const PAIR = 'pair';

/** The wrong system violates `condition` in a step of `action`. */
const pairOf = (condition: string, action: string, system: (bug: Bug) => AnyDescription) => ({
  condition,
  action,
  right: system(() => false),
  wrong: system((n) => n >= FAR),
});

const pair = (condition: string, action: string, parts: (bug: Bug) => Parts) =>
  pairOf(condition, action, (bug) => counter(parts(bug)));

type Action = NonNullable<Parts['actions']>[string];

const announce: Exclude<Action, { after: number }> = ({ state, hosts, send }) =>
  send(hosts[0], { type: 'value', n: state.n });

const tickAndSend: Action = ({ state, me, send, update }) => {
  update({ n: state.n + 1 });
  send(me, { type: 'value', n: state.n + 1 });
};

const SENDER_HAS_REACHED: Parts = {
  packetInvariants: {
    [PACKET]: ({ src, msg }, { hosts }) =>
      hosts.every(({ name, state }) => name !== src || (msg.n ?? 0) <= state.n),
  },
};

/** From `FAR` on, `PAIR` relates the numbers of two packets in flight. */
const numbered = (holds: (first: number, second: number) => boolean): Parts => ({
  ...SENDER_HAS_REACHED,
  actions: { tick: tickAndSend },
  pairInvariants: {
    [PAIR]: ({ msg: { n: first = 0 } }, { msg: { n: second = 0 } }) =>
      (first < FAR && second < FAR) || holds(first, second),
  },
});

const CONDITIONS = {
  'an invariant': pair(SAFE, 'copy', (bug) => ({
    actions: { copy: ({ state: { n }, update }) => update({ seen: bug(n) ? n + 1 : n }) },
  })),
  'a handler that throws': pair(NO_EXCEPTION, 'check', (bug) => ({
    actions: {
      check({ state: { n, seen } }) {
        if (seen > n || bug(n)) throw new RangeError('too far');
      },
    },
  })),
  'an invariant that throws': pair(SAFE, 'tick', (bug) =>
    always(({ n }) => {
      if (bug(n)) throw new RangeError('too far');
      return true;
    }),
  ),
  'a view that throws': pair(NO_EXCEPTION, 'tick', (bug) => ({
    spec: {
      view({ hosts: [{ state }] }) {
        if (bug(state.n)) throw new RangeError('too far');
        return state.n;
      },
      next: {},
    },
  })),
  'B3 with stuttering': pair(REFINES, 'tick', (bug) => ({
    actions: { announce, tick: ({ state: { n }, update }) => update({ n: n + (bug(n) ? 2 : 1) }) },
    spec: {
      view: ({ hosts }) => hosts[0].state.n,
      initial: { zero: (n) => n === 0 },
      next: { grows: (a, b) => a < b, 'by one': (a, b) => b === a + 1 },
    },
  })),
  'B4 as a relation': pair(CORRESPONDS, 'tick', (bug) => ({
    actions: { tick: tickAndSend },
    spec: {
      view: ({ hosts: [{ state }] }) => (bug(state.n) ? 0 : state.n),
      next: {},
      packets: ({ msg }, n) => (msg.n === n ? undefined : { failed: 'it is current' }),
    },
  })),
  'a packet that is sent': pair(PACKET, 'announce', (bug) => ({
    ...SENDER_HAS_REACHED,
    actions: {
      announce: ({ state: { n }, me, send }) => send(me, { type: 'value', n: bug(n) ? n + 1 : n }),
    },
    on: { value: ({ message, update }) => update({ seen: message.n }) },
  })),
  'a packet that stays in flight': pair(PACKET, 'tick', (bug) => ({
    ...SENDER_HAS_REACHED,
    actions: { announce, tick: ({ state: { n }, update }) => update({ n: bug(n) ? 0 : n + 1 }) },
  })),
};

const HOSTS = {
  'a restart': pair(SAFE, RESTART, (bug) => ({
    actions: { tick: ({ state: { n }, update }) => update({ n: n + 1, seen: n < FAR ? 0 : n }) },
    durable: bug(FAR) ? ['seen'] : ['seen', 'n'],
  })),
  'choose in a handler': pair(SAFE, 'copy', (bug) => ({
    actions: {
      copy: ({ state: { n }, choose, update }) =>
        update({ seen: choose([0, n, bug(n) ? n + 1 : n]) }),
    },
  })),
  'choose in initial, at a restart': pair(SAFE, RESTART, (bug) => ({
    initial: ({ choose }) => ({ ...ZERO, seen: choose([0, 1]) }),
    actions: { tick: ({ state, update }) => update({ n: state.n + 1, seen: 0 }) },
    durable: ['n'],
    ...always(({ n, seen }) => seen <= (bug(n) ? 0 : 1)),
  })),
  'initially, also at a restart': pair(SAFE, 'tick', (bug) => ({
    initial: ({ choose }) => ({ ...ZERO, seen: choose([2, 0, 1]) }),
    durable: [],
    initially: ({ hosts }) => hosts[0].state.seen <= (bug(FAR) ? 1 : 0),
    ...always(({ n, seen }) => seen <= (n < FAR ? 1 : 0)),
  })),
  'a timer': pair(SAFE, 'copy', (bug) => ({
    // `set` starts the timer and returns `undefined`.
    initial: ({ set }) => set('copy', [10, 20]) ?? ZERO,
    timers: {
      copy({ state: { n }, cancel, update }) {
        cancel('copy');
        update({ seen: bug(n) ? n + 1 : n });
      },
    },
  })),
  'an action with a delay, on the last host': pair(SAFE, 'copy', (bug) => ({
    hosts: 2,
    actions: {
      copy: {
        after: 10,
        do: ({ state: { n }, me, hosts, update }) =>
          update({ seen: me === hosts[1] && bug(n) ? n + 1 : n }),
      },
    },
  })),
  roles: pairOf(SAFE, 'value', (bug) => {
    const { description } = defineSystem({
      name: 'roles',
      hosts: { writer: 1, reader: 1 },
      messages: { value: { n: 'number' } },
      roles: (role) => ({
        // Only the reader restarts.
        writer: role({
          initial: () => ({ n: 0 }),
          actions: {
            tick({ state: { n }, roles, send, update }) {
              update({ n: n + 1 });
              send(roles.reader, { type: 'value', n: n + 1 });
            },
          },
        }),
        reader: role({
          initial: () => ({ seen: 0 }),
          on: { value: ({ message: { n }, update }) => update({ seen: bug(n) ? n + 1 : n }) },
          durable: [],
        }),
      }),
      invariants: { safe: ({ roles }) => roles.reader[0].state.seen <= roles.writer[0].state.n },
      packetInvariants: { packet: ({ msg }, { roles }) => msg.n <= roles.writer[0].state.n },
    });
    return description as unknown as AnyDescription;
  }),
  'ghost.changed, also at a restart': pair(SAFE, RESTART, (bug) => ({
    actions: { announce },
    durable: [],
    ghost: {
      initial: () => 0,
      changed: (n, { after }) => (after.n > 0 || bug(n) ? n + 1 : 0),
    },
    invariants: { [SAFE]: ({ hosts, ghost }) => ghost === hosts[0].state.n },
  })),
  'ghost.sent, for each packet': pair(SAFE, 'tick', (bug) => ({
    actions: {
      tick({ state: { n }, me, send, update }) {
        update({ n: n + 1 });
        send(bug(n) ? [me, me] : me, { type: 'value', n });
      },
    },
    ghost: { initial: () => 0, sent: (count) => count + 1 },
    invariants: { [SAFE]: ({ hosts, ghost }) => ghost === hosts[0].state.n },
  })),
};

const NETWORKS = {
  'a lossy network duplicates': pair(PAIR, 'tick', (bug) => ({
    ...numbered((first, second) => first !== second),
    network: bug(FAR) ? 'lossy' : 'reliable',
  })),
  'a reliable network reorders': pair(PAIR, 'tick', (bug) => ({
    ...numbered((first, second) => first < second),
    network: bug(FAR) ? 'reliable' : ['reliable', 'in order'],
  })),
  'only packets of one channel are in order': pair(PAIR, 'tick', (bug) => ({
    ...numbered((first, second) => first < second),
    hosts: 2,
    network: 'in order',
    actions: {
      tick({ state: { n }, me, next, hosts, send, update }) {
        if (me !== hosts[0]) return;
        update({ n: n + 1 });
        send(bug(n) ? me : next, { type: 'value', n: n + 1 });
      },
    },
    packetInvariants: {
      [PACKET]: ({ src, dst, msg: { n = 0 } }, { hosts: [{ name, state }] }) =>
        src === name && n <= state.n && (bug(n) || dst !== src),
    },
  })),
  'a packet arrives before later ones': pair(PACKET, 'value', (bug) => ({
    network: 'in order',
    actions: { tick: tickAndSend },
    on: { value: ({ state, message: { n }, update }) => update({ seen: bug(n) ? state.n : n }) },
    packetInvariants: {
      [PACKET]: ({ msg: { n = 0 } }, { hosts: [{ state }] }) => state.seen < n && n <= state.n,
    },
    pairInvariants: { [PAIR]: (first, second) => (first.msg.n ?? 0) < (second.msg.n ?? 0) },
  })),
  'a pair that one step sends': pair(PAIR, 'tick', (bug) => ({
    ...numbered((first, second) => first < second),
    network: 'in order',
    actions: {
      tick({ state: { n }, me, send, update }) {
        update({ n: n + 2 });
        for (const step of bug(n) ? [2, 1] : [1, 2]) send(me, { type: 'value', n: n + step });
      },
    },
  })),
  'a pair that stays in flight': pair(PAIR, 'tick', (bug) => ({
    actions: {
      announce({ state: { n }, me, send }) {
        if (n < FAR) send(me, { type: 'value', n });
      },
    },
    pairInvariants: {
      [PAIR]: ({ msg: { n: first = 0 } }, { msg: { n: second = 0 } }, { hosts: [{ state }] }) =>
        first <= state.n && (first === second || !bug(state.n)),
    },
  })),
  'a stranger': pair(SAFE, 'value', (bug) => ({
    ...SENDER_HAS_REACHED,
    strangers: true,
    actions: { announce },
    on: {
      value({ state, message: { n }, from, me, update }) {
        if (from === me || (bug(state.n) && Number.isSafeInteger(n))) update({ seen: n });
      },
    },
  })),
  'the packet of a stranger': pair(PACKET, FORGE, (bug) => ({
    strangers: true,
    packetInvariants: {
      [PACKET]: ({ src }, { hosts: [{ name, state }] }) => src !== name && !bug(state.n),
    },
  })),
};

const WITH_CLIENTS = {
  'a client sends more than `request` does': pair(SAFE, 'value', (bug) => ({
    clients: CLIENTS,
    on: {
      value({ state, message: { n }, update }) {
        if (n <= state.n || bug(n)) update({ seen: n });
      },
    },
  })),
  'a client sends only what `sends` lists': pair(SAFE, 'parts', (bug) => ({
    clients: { ...CLIENTS, sends: bug(FAR) ? ['value', 'parts'] : ['value'] },
    on: {
      parts({ state: { n }, update }) {
        if (n >= FAR) update({ seen: n + 1 });
      },
    },
  })),
  'clients have any number of names': pair(SAFE, 'value', (bug) => ({
    clients: CLIENTS,
    on: {
      value({ state: { n, word }, from, update }) {
        const isKnown = word === from || ['client1', 'client2', 'client3'].includes(from);
        update({ word: from, seen: bug(n) && !isKnown ? n + 1 : n });
      },
    },
  })),
  'a reply to a client': pair(CORRESPONDS, 'value', (bug) => ({
    clients: CLIENTS,
    on: {
      value: ({ state: { n }, from, send }) => send(from, { type: 'parts', n: bug(n) ? 0 : n }),
    },
    spec: {
      view: ({ hosts }) => hosts[0].state.n,
      next: {},
      packets: { current: ({ msg }, n) => msg.type === 'value' || msg.n === n },
    },
  })),
  'the packet of a client': pair(PACKET, FORGE, (bug) => ({
    clients: CLIENTS,
    packetInvariants: { [PACKET]: ({ msg }) => msg.type === 'value' && !bug(msg.n) },
  })),
};

/** The view is the highest `n` so far. */
const HIGHEST: NonNullable<Parts['spec']> = {
  view: ({ hosts }, before = 0) => Math.max(before, hosts[0].state.n),
  next: { 'by one': (a, b) => b === a + 1 },
};

const MEMORY = {
  'a view that remembers': pair(REFINES, 'tick', (bug) => ({
    actions: { tick: ({ state: { n }, update }) => update({ n: n + (bug(n) ? 2 : 1) }) },
    durable: [],
    spec: HIGHEST,
  })),
  // Without its memory, the view would always equal `n`.
  'an invariant of the view': pair(SAFE, RESTART, (bug) => ({
    durable: bug(FAR) ? [] : ['n'],
    invariants: {},
    spec: {
      ...HIGHEST,
      invariants: { [SAFE]: (highest, { hosts }) => highest < FAR || highest === hosts[0].state.n },
    },
  })),
  'a view that throws at its memory': pair(NO_EXCEPTION, 'tick', (bug) => ({
    spec: {
      view(...[{ hosts }, before = 0]) {
        if (bug(before) && hosts[0].state.n > before) throw new RangeError('too far');
        return hosts[0].state.n;
      },
      next: {},
    },
  })),
};

const BLOCKING = {
  'a quorum has different senders, and matches its pattern': pair(SAFE, 'agree', (bug) => ({
    ...SENDER_HAS_REACHED,
    hosts: 2,
    collects: ['value'],
    actions: {
      announce,
      agree({ state: { n }, quorum, update }) {
        if (bug(n)) quorum(1, { type: 'value', n });
        else quorum(2, { type: 'value', n });
        update({ seen: n });
      },
    },
    invariants: {
      [SAFE]: ({ hosts }) => hosts.every(({ state }) => hosts[0].state.seen <= state.n),
    },
  })),
  'a throw before a quorum that never exists': pair(NO_EXCEPTION, 'agree', (bug) => ({
    collects: ['value'],
    actions: {
      announce,
      agree({ state, quorum }) {
        if (bug(state.n)) throw new RangeError('before');
        quorum(1, { type: 'value', n: -1 });
        throw new RangeError('after');
      },
    },
  })),
  'defer discards the effects': pair(SAFE, 'value', (bug) => ({
    actions: { announce },
    on: {
      value({ state, message: { n }, update, defer }) {
        update({ seen: n + 1 });
        if (n >= state.n && !bug(n)) defer();
      },
    },
  })),
  'a throw before defer': pair(NO_EXCEPTION, 'value', (bug) => ({
    actions: { announce },
    on: {
      value({ message, send, defer }) {
        if (bug(message.n)) send('no host', message);
        defer();
        throw new RangeError('after');
      },
    },
  })),
};

const DATA = {
  'an optional field': pair(SAFE, 'parts', (bug) => ({
    ...SENDER_HAS_REACHED,
    actions: {
      announce: ({ state: { n }, me, send }) =>
        send(me, { type: 'parts', n: n < FAR ? n : undefined }),
    },
    on: {
      parts: ({ state, message, update }) =>
        update({ seen: message.n ?? (bug(state.n) || 'n' in message ? state.n + 1 : 0) }),
    },
  })),
  'a list with a maximum': pair(NO_EXCEPTION, 'announce', (bug) => ({
    actions: {
      announce: ({ state: { n }, me, send }) =>
        send(me, { type: 'parts', list: bug(n) ? [n, n, n] : [n, n] }),
    },
  })),
  'a Set and a Map in a message': pair(SAFE, 'parts', (bug) => ({
    actions: {
      announce: ({ state: { n }, me, send }) =>
        send(me, { type: 'parts', keyed: { set: new Set([n]), map: new Map([[n, n]]) } }),
    },
    on: {
      parts({ state: { n }, message: { keyed }, update }) {
        if (keyed?.set.has(n)) update({ seen: keyed.map.get(bug(n) ? n + 1 : n) ?? n + 1 });
      },
    },
    packetInvariants: {
      [PACKET]: ({ msg }) =>
        msg.type === 'parts'
        && [...(msg.keyed?.set ?? [])].every((n) => msg.keyed?.map.get(n) === n),
    },
  })),
  'an unbounded number of packets': pair(PACKET, 'announce', (bug) => ({
    ...SENDER_HAS_REACHED,
    actions: {
      tick: ({ state: { n, set }, update }) =>
        update({ n: n + 1, set: new Set(set).add(n >= FAR ? n : n % 3) }),
      announce({ state, me, send }) {
        for (const n of state.set) send(me, { type: 'value', n: bug(n) ? n + 2 : n });
      },
    },
    ...always(({ n, set }) => [...set].every((each) => each < n)),
  })),
  // With the bug, a low element's second check applies before a later, high element's first. So order matters.
  'a loop over interleaved elements': pair(SAFE, 'check', (bug) => ({
    actions: {
      append({ state: { n, list }, update }) {
        if (list.length < 3 || n >= FAR) update({ list: [...list, n], word: 'low' });
      },
      check({ state: { n, list }, update }) {
        const checks = list.flatMap((each) => [
          { applies: each > FAR, word: 'high' },
          { applies: each <= FAR && bug(n), word: 'checked' },
        ]);
        const firstWord = (): string => {
          for (const { applies, word } of checks) if (applies) return word;
          return 'checked';
        };
        update({ word: firstWord() });
      },
    },
    ...always(({ list, word }) => word !== 'checked' || list.every((each) => each <= FAR)),
  })),
  'a Set of two unbounded arrays': pair(SAFE, 'add', (bug) => ({
    actions: {
      add({ state: { n, list: before }, update }) {
        const list = [...before, n];
        const set = new Set([...list, ...before.map((each) => each + 1), bug(n) ? 0 : n + 1]);
        if (list.length < 3 || n >= FAR) update({ list, set });
      },
    },
    ...always(({ list, set }) => list.every((each) => [...set].includes(each + 1))),
  })),
  'two elements of an unbounded Set': pair(SAFE, 'add', (bug) => ({
    actions: {
      add({ state: { n, set }, update }) {
        if (!set.has(n + 1) && (bug(n) || !set.has(n - 1)) && (n < 5 || n >= FAR))
          update({ set: new Set(set).add(n) });
      },
    },
    ...always(({ set }) => [...set].every((a) => [...set].every((b) => a !== b + 1))),
  })),
  'an element of an unbounded array': pair(SAFE, 'tick', (bug) => ({
    actions: {
      append({ state: { n, list }, update }) {
        if (list.length < 3 || n >= FAR) update({ list: [...list, n] });
      },
      tick: ({ state: { n }, update }) => update({ n: bug(n) ? n - 1 : n + 1 }),
    },
    ...always(({ n, list }) => list.every((each) => each <= n)),
  })),
  'the length of a filtered array in a message': pair(PACKET, 'announce', (bug) => ({
    actions: {
      append({ state: { n, list }, update }) {
        if (list.length < 3 || n >= FAR) update({ list: [...list, n] });
      },
      announce({ state: { n, list }, me, send }) {
        for (const limit of list)
          send(me, { type: 'parts', n: list.filter((each) => each < limit).length, list: [n] });
      },
    },
    packetInvariants: {
      [PACKET]: ({ msg }) =>
        msg.type === 'parts' && (msg.n === 0 || ((msg.n ?? 0) > 0 && !msg.list?.some(bug))),
    },
  })),
  'a search in a loop over an unbounded array': pair(PACKET, 'announce', (bug) => ({
    actions: {
      append({ state: { n, list }, update }) {
        if (list.length < 3 || n >= FAR) update({ list: [...list, n] });
      },
      announce({ state: { list }, me, send }) {
        for (const [end, n] of list.entries()) {
          const lower = list.slice(0, end).findLast((each) => each < n || bug(n));
          if (lower !== undefined) send(me, { type: 'value', n: n - lower });
        }
      },
    },
    packetInvariants: { [PACKET]: ({ msg: { n = 0 } }) => n > 0 },
  })),
  // Each step stores a value that no random behaviour shows, and enables the next: `high`, `undefined`, then -1.
  'types that widen in several rounds': pair(SAFE, 'advance', (bug) => ({
    actions: {
      advance({ state: { n, word, seen }, update }) {
        if (n < FAR) return;
        if (word === 'low') update({ word: 'high' });
        else if (word === 'high') update({ word: undefined, seen: 1 });
        else update({ seen: seen < 0 && bug(n) ? n + 1 : -1 });
      },
    },
  })),
  'a message that no random behaviour sends': pair(SAFE, 'value', (bug) => ({
    ...SENDER_HAS_REACHED,
    actions: {
      announce({ state: { n }, me, send }) {
        if (n >= FAR) send(me, { type: 'value', n });
      },
    },
    on: { value: ({ message: { n }, update }) => update({ seen: bug(n) ? n + 1 : n }) },
  })),
};

export const PAIRS = {
  ...CONDITIONS,
  ...HOSTS,
  ...NETWORKS,
  ...WITH_CLIENTS,
  ...MEMORY,
  ...BLOCKING,
  ...DATA,
};
