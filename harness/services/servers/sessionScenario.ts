/**
 * # Scenarios of users, transactions and subscriptions
 *
 * Clients act in rounds. In most rounds all users do the same at once, mostly at one server, so that what a server
 * merges or caches for one user could reach another. Meanwhile an administrator changes their rights. Times are in
 * milliseconds.
 */
import type { Fault } from '../../programs/scenario.ts';
import { Random } from '../../simulation/random.ts';
import { CLIENTS, OPERATOR, type ServiceDeployment } from './deployments.ts';
import {
  EPISODE_MS,
  randomScenario,
  type ServerScenario,
  type ServerScenarioOptions,
} from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';
import type { SessionAction, SessionSetup, UserChange } from './sessions/actions.ts';
import {
  ADMIN,
  LAST_KEY,
  PREFIXES,
  SERVER_PASSWORD,
  SESSION_KEYS,
  USERS,
} from './sessions/history.ts';
import { ActionGenerator, FOCUSES, type Focus } from './sessions/randomActions.ts';
import { afterChange, INITIAL_ACCOUNTS } from './sessions/rights.ts';

export const ROUND_MS = 200;

/** After the first episode, rounds take place at up to this many faults. */
const MAX_LATER_ROUNDS = 40;

/** Rounds after the last fault. Without them, a service that was down for the whole episode would answer nothing. */
const CALM_ROUNDS = 18;

/** The checker follows one sequence of revisions, which servers of an earlier release do not report. */
export const canHaveSessions = (
  { type }: ServiceDeployment,
  { earlier, tasks }: Partial<ServerScenarioOptions>,
): boolean => type === 'IronRSLStore' && earlier === undefined && !tasks?.includes('restore');

export function randomSessionScenario(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const clientKinds = ['session', 'monitor', 'stranger'] as const;
  const tasks = served.tasks.filter((task) => task !== 'restore');
  const base = randomScenario(random, { ...served, clientKinds, tasks }, options);
  const login = random.happens(0.8) ? 'users' : random.pick(['password', 'none'] as const);
  const faults: Fault[] = base.faults.filter(
    ({ program }) => !(program in CLIENTS) || clientKinds.some((kind) => kind === CLIENTS[program]),
  );
  const rounds = new Rounds(random, login, base.setup.servers);
  const later = faults.map(({ at }) => at).filter((at) => at > EPISODE_MS);
  for (let at = ROUND_MS; at < Math.min(options.duration, EPISODE_MS) - ROUND_MS; at += ROUND_MS) {
    rounds.add(at);
    // After a pause, a server reads the requests of all users in one turn.
    const program = `server${rounds.server + 1}`;
    const length = Math.min(ROUND_MS, 2 * base.latency);
    if (options.kinds.includes('pause') && random.happens(0.3))
      faults.push({ kind: 'pause', program, at, for: length, by: 0 });
  }
  for (const at of later.sort((a, b) => a - b))
    if (random.happens(MAX_LATER_ROUNDS / later.length)) rounds.add(at);
  for (let count = 0; count < CALM_ROUNDS; count++) rounds.add(base.healsAt + count * ROUND_MS);
  const others = base.calls.filter(
    ({ client, op }) => client === OPERATOR || (op === 'probe' && CLIENTS[client] !== 'session'),
  );
  return {
    ...base,
    faults,
    setup: {
      ...base.setup,
      tls: base.setup.tls || login === 'users',
      sessions: { login, respTls: random.happens(0.15) },
    },
    calls: [...others, ...rounds.calls].sort((a, b) => a.at - b.at),
  };
}

export class Rounds {
  readonly calls: ScheduledCall[] = [];
  /** The index of the server that most Redis connections use. */
  readonly server: number;
  readonly #random: Random;
  readonly #login: SessionSetup['login'];
  readonly #focus: Focus;
  readonly #hasSlowReaders: boolean;
  #accounts = INITIAL_ACCOUNTS;
  #rounds = 0;
  #values = 0;

  constructor(
    random: Random,
    login: SessionSetup['login'],
    servers: number,
    { focus = random.pick<Focus>(FOCUSES), hasSlowReaders = false } = {},
  ) {
    this.#random = random;
    this.#login = login;
    this.server = random.below(servers);
    this.#focus = focus;
    this.#hasSlowReaders = hasSlowReaders;
    for (const name of login === 'users' ? USERS : []) {
      this.#setUp(0, name);
      if (focus === 'switch' || random.happens(0.4)) this.#grant(0, name);
    }
    for (const key of focus === 'list' ? SESSION_KEYS : [])
      this.#push(ADMIN, 0, { type: 'set', key, value: '0' });
  }

  #push(client: string, at: number, action: SessionAction): void {
    this.calls.push({ client, at, op: 'session', id: this.calls.length, action });
  }

  #change(at: number, change: UserChange): void {
    this.#accounts = afterChange(this.#accounts, change);
    this.#push(ADMIN, at, change);
  }

  #setUp(at: number, name: string): void {
    this.#change(at, { type: 'setPassword', name, password: 'one' });
    this.#change(at, { type: 'grant', name, prefix: LAST_KEY, access: 'write' });
  }

  /** A removed user or password comes back within the round, so that every client can finish. */
  #changeRights(at: number): void {
    const random = this.#random;
    const name = this.#random.pick(USERS);
    const later = at + ROUND_MS / 2;
    const granted = PREFIXES.filter((prefix) => prefix && this.#accounts[name]?.rights[prefix]);
    if (random.happens(0.06)) {
      this.#change(at, { type: 'removeUser', name });
      this.#change(later, { type: 'addUser', name });
      this.#change(later, { type: 'grant', name, prefix: random.pick(['', 'a']), access: 'write' });
      this.#setUp(later, name);
    } else if (random.happens(0.08)) {
      this.#change(at, { type: 'setPassword', name });
      this.#change(later, { type: 'setPassword', name, password: random.pick(['one', 'two']) });
    } else if (this.#accounts[name]?.rights[''] !== 'write' && random.happens(0.6))
      this.#change(at, { type: 'grant', name, prefix: '', access: 'write' });
    else if (random.happens(0.3 * granted.length))
      this.#change(at, { type: 'revoke', name, prefix: random.pick(granted) });
    else this.#grant(at, name);
  }

  #grant(at: number, name: string): void {
    const access = this.#random.pick(['none', 'none', 'read', 'write'] as const);
    this.#change(at, { type: 'grant', name, prefix: this.#random.pick(PREFIXES), access });
  }

  add(at: number): void {
    const random = this.#random;
    const seed = random.below(2 ** 30);
    const isSame = random.happens(0.7);
    const generator = (isShared = isSame) =>
      new ActionGenerator(isShared ? new Random(seed) : random, () => ++this.#values);
    // Faults and revocations end streams, so new ones start regularly.
    const startsStreams = this.#rounds++ % 6 === 0;
    const listens = this.#focus === 'listen';
    const rule = listens || random.happens(0.4) ? 'work' : this.#focus;
    for (const user of USERS) {
      this.#push(`${user}1`, at, startsStreams ? generator().watch() : generator().request());
      for (const slot of random.happens(0.3) ? [1, 2] : [1])
        this.#send(user, at, slot, generator().commands(rule));
      if (startsStreams) this.#send(user, at, 0, generator().commands('subscribe'));
      else if (random.happens(listens ? 0.8 : 0.2))
        this.#send(user, at, 0, generator(false).commands('listen'));
    }
    if (this.#login === 'users') this.#changeRights(at + random.pick([0, 2, 10, 50]));
    // Streams get a change right after the rights have changed.
    this.#push(ADMIN, at + ROUND_MS / 4, generator(false).writes());
    const audit = random.pick<SessionAction>([
      { type: 'status' },
      { type: 'status' },
      { type: 'range', prefix: '', keysOnly: false },
      { type: 'users' },
    ]);
    this.#push(ADMIN, at + 0.8 * ROUND_MS, audit);
  }

  #send(user: string, at: number, slot: number, commands: string[][]): void {
    const random = this.#random;
    const credentials =
      this.#login === 'users'
        ? [user, this.#accounts[user]?.password ?? '']
        : ['default', SERVER_PASSWORD];
    this.#push(`${user}2`, at, {
      type: 'redis',
      slot,
      commands,
      isPipelined: random.happens(0.7),
      ...(this.#hasSlowReaders && random.happens(slot === 0 ? 0.2 : 0.03) && { stallMs: ROUND_MS }),
      server: this.server + Number(random.happens(0.15)),
      login: [...random.pick([['AUTH'], ['HELLO', '3', 'AUTH']]), ...credentials],
    });
  }
}
