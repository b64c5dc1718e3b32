/**
 * # Leader election with durable votes
 *
 * A system description for testing disks and timers. A host votes at most once in a term, even across crashes, so its
 * vote must be on disk before the candidate receives it. The durable fields cover every storable type.
 */
import { decode, encode } from '../../../../impl/framework/messageBytes.ts';
import type { RunningHost, World } from '../../../../impl/framework/runningHost.ts';
import type { Place } from '../../../../protocol/framework/described/handlers.ts';
import { defineMessages, defineSystem } from '../../../models/defineSystem.ts';

const messages = defineMessages({ requestVote: { term: 'number' }, vote: { term: 'number' } });

/** The range of times that a host waits before it stands for election. */
const ELECTION_TIMEOUT_MS = [20, 60] as const;

interface Vote {
  readonly term: number;
  readonly from: string;
  readonly mark: Uint8Array;
}

const voteOf = (term: number, from: string): Vote => ({
  term,
  from,
  mark: new Uint8Array([term % 256]),
});

/** The number of votes that a host keeps in its log. */
const MAX_LOG_LENGTH = 20;

export interface VoterState {
  readonly term: number;
  readonly votedFor: string | undefined;
  /** True if the host is a candidate in this term. */
  readonly stood: boolean;
  /** Its votes for other hosts, oldest first. */
  readonly log: readonly Vote[];
  readonly latest: ReadonlyMap<string, number>;
  readonly rivals: ReadonlySet<string>;
  /** The hosts that voted for it in this term. Not durable. */
  readonly votes: ReadonlySet<string>;
}

export class Voter implements RunningHost {
  term: number;
  votedFor: string | undefined;
  stood: boolean;
  readonly log: Vote[];
  readonly latest: Map<string, number>;
  readonly rivals: Set<string>;
  votes = new Set<string>();
  readonly #context: Place;

  constructor(context: Place, recovered: Partial<VoterState> = {}) {
    const { term = 0, votedFor, stood = false, log = [], latest, rivals } = recovered;
    this.#context = context;
    this.term = term;
    this.votedFor = votedFor;
    this.stood = stood;
    this.log = [...log];
    this.latest = new Map(latest);
    this.rivals = new Set(rivals);
  }

  start(world: World): void {
    world.set('stand', ELECTION_TIMEOUT_MS);
  }

  timer(_name: string, world: World): void {
    const { me, others } = this.#context;
    world.set('stand', ELECTION_TIMEOUT_MS);
    this.term++;
    this.votedFor = me;
    this.stood = true;
    this.votes = new Set([me]);
    const bytes = encode(messages, { type: 'requestVote', term: this.term });
    for (const host of others) world.send(host, bytes);
  }

  receive(from: string, bytes: Uint8Array, world: World): void {
    const message = decode(messages, bytes);
    if (message?.type === 'requestVote') this.vote(from, message.term, world);
    else if (message?.term === this.term && this.stood) this.votes.add(from);
  }

  vote(from: string, term: number, world: World): void {
    if (term <= this.term) return;
    world.set('stand', ELECTION_TIMEOUT_MS);
    this.term = term;
    this.votedFor = from;
    this.stood = false;
    this.votes.clear();
    this.log.push(voteOf(term, from));
    if (this.log.length > MAX_LOG_LENGTH) this.log.shift();
    this.latest.set(from, term);
    this.rivals.add(from);
    world.send(from, encode(messages, { type: 'vote', term }));
  }
}

type VoterFactory = (context: Place, recovered?: Partial<VoterState>) => Voter;

/** Defines the system. Pass `create` to substitute a buggy host. */
export const election = (
  create: VoterFactory = (context, recovered) => new Voter(context, recovered),
) =>
  defineSystem({
    name: 'election',
    messages,
    initial: ({ set }): VoterState => {
      set('stand', ELECTION_TIMEOUT_MS);
      return {
        term: 0,
        votedFor: undefined,
        stood: false,
        log: [],
        latest: new Map(),
        rivals: new Set(),
        votes: new Set(),
      };
    },
    durable: ['term', 'votedFor', 'stood', 'log', 'latest', 'rivals'],
    timers: {
      stand({ state, me, others, set, send, update }) {
        set('stand', ELECTION_TIMEOUT_MS);
        const term = state.term + 1;
        update({ term, votedFor: me, stood: true, votes: new Set([me]) });
        send(others, { type: 'requestVote', term });
      },
    },
    on: {
      requestVote({ state, message: { term }, from, set, send, update }) {
        if (term <= state.term) return;
        set('stand', ELECTION_TIMEOUT_MS);
        update({
          term,
          votedFor: from,
          stood: false,
          votes: new Set(),
          log: [...state.log, voteOf(term, from)].slice(-MAX_LOG_LENGTH),
          latest: new Map([...state.latest, [from, term]]),
          rivals: new Set([...state.rivals, from]),
        });
        send(from, { type: 'vote', term });
      },
      vote({ state, message, from, update }) {
        if (message.term !== state.term || !state.stood) return;
        update({ votes: new Set([...state.votes, from]) });
      },
    },
    invariants: {
      'a term has one leader at most': ({ hosts }) => {
        const terms = hosts.flatMap(({ state }) => (state.votes.size > 1 ? [state.term] : []));
        return new Set(terms).size === terms.length;
      },
      'a host has voted once in a term': ({ hosts }) =>
        hosts.every(
          ({ state: { log } }) => new Set(log.map(({ term }) => term)).size === log.length,
        ),
    },
    implementation: {
      create,
      state: ({ term, votedFor, stood, log, latest, rivals, votes }) => ({
        term,
        votedFor,
        stood,
        log,
        latest,
        rivals,
        votes,
      }),
    },
  });

// biome-ignore lint/style/noDefaultExport: the command line takes a module's default export
export default election();
