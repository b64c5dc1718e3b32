/**
 * Egalitarian Paxos for three replicas, each with one command. All commands conflict, and the replicas agree on the
 * *dependencies* of each. A command's owner commits in one round if another replica knows no further dependency.
 * Any replica may recover a command, in a higher ballot.
 *
 * Paxos keeps two ballots: the latest that a replica has joined, and the one in which it last voted. EPaxos was
 * published with one, and Sutra showed in 2019 (arXiv 1906.10917) that replicas can then commit different dependencies.
 *
 *     npx ironfleet campaign harness/examples/epaxos.ts                      the repaired rules
 *     npx ironfleet campaign harness/examples/epaxos.ts --wrong one-ballot   the published rules
 */
import { defineMessages, defineSystem, type Turn } from 'ironfleet/harness';

const STATUSES = ['unknown', 'preaccepted', 'accepted', 'committed'] as const;

/** Recovery replaces a command that no replica of its quorum knows by a no-op. */
interface Value {
  readonly isNoop: boolean;
  readonly deps: readonly string[];
}

interface Vote extends Value {
  readonly status: (typeof STATUSES)[number];
  readonly votedIn: number;
  /** True if the replica has preaccepted the owner's first proposal unchanged, so that it may have been committed. */
  readonly isUnchanged: boolean;
}

/** What a replica knows of one command. */
interface Instance extends Vote {
  readonly ballot: number;
  /** The replies that this replica waits for, if it leads the ballot. */
  readonly awaits: 'nothing' | 'prepareOk' | 'preacceptOk' | 'acceptOk';
}

/** By the command's owner. */
interface State {
  readonly instances: Readonly<Record<string, Instance>>;
}

const round = { owner: 'string', ballot: 'number' } as const;
const value = { isNoop: 'boolean', deps: { list: 'string' } } as const;
const messages = defineMessages({
  preaccept: { ...round, deps: value.deps },
  preacceptOk: { ...round, deps: value.deps },
  accept: { ...round, ...value },
  acceptOk: round,
  commit: { owner: 'string', ...value },
  prepare: round,
  prepareOk: { ...round, ...value, status: STATUSES, votedIn: 'number', isUnchanged: 'boolean' },
});

const settings = {
  wrong: {
    none: 'the right rules',
    'one-ballot': 'joining a ballot overwrites the ballot of the last vote',
  },
} as const;

type ReplicaTurn = Turn<typeof messages, State, typeof settings>;

interface Round {
  readonly owner: string;
  readonly ballot: number;
}

const RECOVER = [300, 900] as const;

const UNKNOWN: Instance = {
  status: 'unknown',
  ballot: 0,
  votedIn: 0,
  isNoop: false,
  deps: [],
  isUnchanged: false,
  awaits: 'nothing',
};

const instanceOf = ({ instances }: State, owner: string) => instances[owner] ?? UNKNOWN;

function change({ state, update }: ReplicaTurn, owner: string, fields: Partial<Instance>): void {
  const instance = { ...instanceOf(state, owner), ...fields };
  update({ instances: { ...state.instances, [owner]: instance } });
}

/** The fields of an instance after a vote in this ballot. */
const voteIn = (ballot: number, status: Vote['status'], { isNoop, deps }: Value) =>
  ({
    status,
    ballot,
    votedIn: ballot,
    isNoop,
    deps,
    isUnchanged: false,
    awaits: 'nothing',
  }) as const;

/** The ballot that a replica reports for its last vote when it joins a new ballot. */
const lastVotedIn = ({ settings }: ReplicaTurn, { ballot, votedIn }: Instance) =>
  settings.wrong === 'one-ballot' ? ballot : votedIn;

/** Adds the commands that this replica knows to the dependencies. */
const withKnown = ({ state, hosts }: ReplicaTurn, owner: string, deps: readonly string[]) =>
  hosts.filter(
    (host) =>
      host !== owner && (deps.includes(host) || instanceOf(state, host).status !== 'unknown'),
  );

// The leader of a ballot takes these steps. With three replicas, it and one other are a quorum.

function preaccept(turn: ReplicaTurn, { owner, ballot }: Round, known: readonly string[]): void {
  const deps = withKnown(turn, owner, known);
  const vote = voteIn(ballot, 'preaccepted', { isNoop: false, deps });
  change(turn, owner, { ...vote, awaits: 'preacceptOk' });
  turn.send(turn.others, { type: 'preaccept', owner, ballot, deps });
}

function accept(turn: ReplicaTurn, { owner, ballot }: Round, { isNoop, deps }: Value): void {
  change(turn, owner, { ...voteIn(ballot, 'accepted', { isNoop, deps }), awaits: 'acceptOk' });
  turn.send(turn.others, { type: 'accept', owner, ballot, isNoop, deps });
}

function commit(turn: ReplicaTurn, owner: string, { isNoop, deps }: Value): void {
  change(turn, owner, { status: 'committed', isNoop, deps, awaits: 'nothing' });
  turn.send(turn.others, { type: 'commit', owner, isNoop, deps });
}

function isAwaited(state: State, { type, owner, ballot }: Round & { readonly type: string }) {
  const instance = instanceOf(state, owner);
  return instance.awaits === type && instance.ballot === ballot;
}

const committedIn = (hosts: readonly { readonly state: State }[]) =>
  hosts.flatMap(({ state }) =>
    Object.entries(state.instances).filter(([, { status }]) => status === 'committed'),
  );

export default defineSystem({
  name: 'epaxos',
  about: 'replicas agree on the dependencies of commands, without a leader',
  hosts: 3,
  settings,
  onlyIfAsked: ['wrong'],
  messages,

  initial({ hosts, set }): State {
    set('propose', [0, 300]);
    set('recover', RECOVER);
    return { instances: Object.fromEntries(hosts.map((host) => [host, UNKNOWN])) };
  },

  timers: {
    propose(turn) {
      const { status, ballot } = instanceOf(turn.state, turn.me);
      if (status === 'unknown' && ballot === 0) preaccept(turn, { owner: turn.me, ballot }, []);
    },
    // A command that this replica knows of is still not committed, so it starts a ballot of its own.
    recover(turn) {
      const { state, me, hosts, others, set, send, choose } = turn;
      set('recover', RECOVER);
      const needed = Object.values(state.instances).flatMap(({ deps }) => deps);
      const open = hosts.filter((host) => {
        const { status } = instanceOf(state, host);
        return status === 'unknown' ? needed.includes(host) : status !== 'committed';
      });
      if (open.length === 0) return;
      const owner = choose(open);
      const instance = instanceOf(state, owner);
      const count = hosts.length;
      const ballot = (Math.floor(instance.ballot / count) + 1) * count + hosts.indexOf(me);
      change(turn, owner, { ballot, votedIn: lastVotedIn(turn, instance), awaits: 'prepareOk' });
      send(others, { type: 'prepare', owner, ballot });
    },
  },

  on: {
    preaccept(turn) {
      const { owner, ballot, deps: proposed } = turn.message;
      const instance = instanceOf(turn.state, owner);
      const hasVoted = instance.status !== 'unknown' && instance.votedIn === ballot;
      if (ballot < instance.ballot || instance.status === 'committed' || hasVoted) return;
      const deps = withKnown(turn, owner, proposed);
      const isUnchanged = ballot === 0 && deps.length === proposed.length;
      change(turn, owner, {
        ...voteIn(ballot, 'preaccepted', { isNoop: false, deps }),
        isUnchanged,
      });
      turn.send(turn.from, { type: 'preacceptOk', owner, ballot, deps });
    },
    preacceptOk(turn) {
      const { state, message } = turn;
      if (!isAwaited(state, message)) return;
      const { owner, ballot, deps } = message;
      const isFastPath = ballot === 0 && deps.length === instanceOf(state, owner).deps.length;
      if (isFastPath) commit(turn, owner, { isNoop: false, deps });
      else accept(turn, message, { isNoop: false, deps });
    },
    accept(turn) {
      const { owner, ballot } = turn.message;
      const instance = instanceOf(turn.state, owner);
      if (ballot < instance.ballot || instance.status === 'committed') return;
      change(turn, owner, voteIn(ballot, 'accepted', turn.message));
      turn.send(turn.from, { type: 'acceptOk', owner, ballot });
    },
    acceptOk(turn) {
      const { state, message } = turn;
      if (isAwaited(state, message)) commit(turn, message.owner, instanceOf(state, message.owner));
    },
    commit(turn) {
      const { owner, isNoop, deps } = turn.message;
      if (instanceOf(turn.state, owner).status !== 'committed')
        change(turn, owner, { status: 'committed', isNoop, deps, awaits: 'nothing' });
    },
    prepare(turn) {
      const { state, message, from, send } = turn;
      const { owner, ballot } = message;
      const instance = instanceOf(state, owner);
      const { status, isNoop, deps, isUnchanged } = instance;
      if (status === 'committed') return send(from, { type: 'commit', owner, isNoop, deps });
      if (ballot <= instance.ballot) return;
      change(turn, owner, { ballot, awaits: 'nothing' });
      const votedIn = lastVotedIn(turn, instance);
      send(from, { type: 'prepareOk', owner, ballot, status, isNoop, deps, isUnchanged, votedIn });
    },
    // The leader continues with a value that may have been committed, if there is one.
    prepareOk(turn) {
      const { state, message, me, from } = turn;
      if (!isAwaited(state, message)) return;
      const votes: Vote[] = [instanceOf(state, message.owner), message];
      const [latest] = votes
        .filter(({ status }) => status === 'accepted')
        .sort((a, b) => b.votedIn - a.votedIn);
      const includesOwner = [me, from].includes(message.owner);
      const chosen = latest ?? votes.find(({ isUnchanged }) => isUnchanged && !includesOwner);
      const preaccepted = votes.find(({ status }) => status === 'preaccepted');
      if (chosen === undefined && preaccepted) preaccept(turn, message, preaccepted.deps);
      else accept(turn, message, chosen ?? { isNoop: true, deps: [] });
    },
  },

  invariants: {
    'replicas commit the same dependencies': ({ hosts }) => {
      const all = committedIn(hosts);
      const isSame = (a: Value, b: Value) =>
        a.isNoop === b.isNoop && a.deps.join() === b.deps.join();
      return all.every(([x, a]) => all.every(([y, b]) => x !== y || isSame(a, b)));
    },
    'of two committed commands, one depends on the other': ({ hosts }) => {
      const all = committedIn(hosts).filter(([, { isNoop }]) => !isNoop);
      return all.every(([x, a]) =>
        all.every(([y, b]) => x === y || a.deps.includes(y) || b.deps.includes(x)),
      );
    },
  },
  exploreWhile: ({ hosts }) =>
    hosts.every(({ state }) => Object.values(state.instances).every(({ ballot }) => ballot < 15)),
});
