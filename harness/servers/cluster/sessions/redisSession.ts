/**
 * # The meaning of the commands of one Redis connection
 *
 * Replays a connection's commands, tracks its login, transaction and subscriptions, and turns each command into
 * *atoms*: steps of the model in `model.ts`, each with an *effect* that computes the expected reply. Where a reply is
 * missing, the model assumes the outcome that lets later commands do the most, since these are unanswered too.
 */
import type { ClientCall } from '../../../programs/history.ts';
import {
  type Change,
  format,
  hasKeyRevisions,
  isError,
  NOT_EXECUTED,
  type RedisRequest,
  type Reply,
  SERVER_PASSWORD,
  type SessionHistory,
  TRANSIENT,
} from './history.ts';
import { type Atom, constant, type Effect, type Expected, listingAtoms, NO_TTL } from './model.ts';
import { QUEUED_COMMANDS } from './redisCommands.ts';
import { bytesOfSubscriptions, bytesOfWords, isRejectedByLimit } from './rejections.ts';
import { Timeline } from './rights.ts';

type Call = ClientCall<RedisRequest>;

export interface Subscription {
  readonly name: string;
  readonly isPattern: boolean;
  readonly start: ClientCall;
  end?: ClientCall;
}

/** The commands that a server rejects before it looks at the connection's state. */
export const MALFORMED = ['GET', 'LPUSH a 1', 'SET a'];

const OK = constant('OK');
const failure = (error: string): Effect => constant({ error });
const TOO_LARGE_ERROR = 'ERR a transaction has at most';
const TOO_LARGE = failure(TOO_LARGE_ERROR);

export const matchesGlob = (pattern: string, text: string): boolean =>
  new RegExp(`^${pattern.replaceAll('?', '.').replaceAll('*', '.*')}$`).test(text);

class Transaction {
  queue: { readonly text: string; readonly effect: Effect }[] | undefined;
  /** `isExact` is false if the store may have had no revisions of keys at that `WATCH`. */
  readonly watches: {
    readonly id: string;
    readonly keys: readonly string[];
    readonly isExact: boolean;
  }[] = [];
  /** The keys that count against its budget, and the bytes of these and of its commands. */
  readonly keys = new Set<string>();
  bytes = 0;
  isAborted = false;
  /** True if `EXEC` has returned a result. Only then does the model record the revision of each `WATCH`. */
  isDecided = false;
}

export class RedisSession {
  readonly user = new Timeline<string | undefined>(undefined);
  readonly subscriptions: Subscription[] = [];
  readonly #history: SessionHistory;
  readonly #log: readonly Change[];
  #transaction = new Transaction();
  #settings: { isLoggedIn: boolean; protocol: string; database: string; name: string | null };
  #commands = 0;

  constructor(history: SessionHistory, log: readonly Change[]) {
    this.#history = history;
    this.#log = log;
    this.#settings = this.#defaults();
  }

  #defaults() {
    return { isLoggedIn: this.#history.login === 'none', protocol: '2', database: '0', name: null };
  }

  get #active(): readonly Subscription[] {
    return this.subscriptions.filter(({ end }) => end === undefined);
  }

  get #isSubscriber(): boolean {
    return this.#settings.protocol === '2' && this.#active.length > 0;
  }

  /** Returns the atoms of the connection's next command, or none if it was certainly not executed. */
  atomsOf(call: Call): readonly Atom[] {
    const { words, connection } = call.request;
    const [name = ''] = words;
    const error = isError(call.reply) ? call.reply.error : '';
    const reply = TRANSIENT.test(error) ? undefined : (call.reply as Reply | undefined);
    const { queue, watches } = this.#transaction;
    const context = [
      ...watches.map(({ keys }) => `WATCH ${keys.join(' ')}`),
      ...(queue ? ['MULTI', ...queue.map(({ text }) => text)] : []),
    ];
    const base = {
      call,
      connection,
      reply,
      user: this.user.latest,
      text: format([...context, words.join(' ')].join('; ')),
      clause:
        name === 'EXEC'
          ? 'EXEC executes all queued commands at one instant, unless one was rejected or a watched key has changed'
          : `${name} has the reply and the effect that it has in Redis`,
    };
    this.#commands++;
    const effect = this.#reject(words) ?? this.#enqueue(call) ?? this.#execute(call);
    if (NOT_EXECUTED.test(error) || isRejectedByLimit(this.#history, call)) return [];
    if (effect.needs && this.#settings.database !== '0')
      return [{ ...base, ...failure('ERR this server has only database 0') }];
    if (effect.needs?.range === undefined) return [{ ...base, ...effect }];
    const listed = Array.isArray(reply) ? reply.map((key) => [key, ''] as const) : undefined;
    const isSelected = (key: string): boolean => matchesGlob(words.at(-1) ?? '', key);
    return listingAtoms(base, effect.needs.range, listed, { isSelected });
  }

  #reject(words: readonly string[]): Effect | undefined {
    const [name = ''] = words;
    const error = [
      MALFORMED.includes(words.join(' ')) && 'ERR',
      !this.#settings.isLoggedIn && !/AUTH|HELLO|RESET|QUIT/.test(name) && 'NOAUTH',
      this.#isSubscriber && !/SUBSCRIBE|PING|RESET|QUIT/.test(name) && "ERR Can't execute",
    ].find(Boolean);
    if (!error) return undefined;
    if (this.#transaction.queue) this.#transaction.isAborted = true;
    return name === 'EXEC' ? this.#discard(failure('EXECABORT')) : failure(error);
  }

  #enqueue({ request: { words, now } }: Call): Effect | undefined {
    const { queue } = this.#transaction;
    const [name = '', ...args] = words;
    if (queue === undefined || /^(?:EXEC|DISCARD|RESET|QUIT)$/.test(name)) return undefined;
    if (name === 'MULTI' || name === 'WATCH') return failure(`ERR ${name}`);
    const effect = this.#effectOf(name, args, now);
    if (effect && !this.#charge(words)) return TOO_LARGE;
    if (effect) queue.push({ text: words.join(' '), effect });
    else this.#transaction.isAborted = true;
    return effect ? constant('QUEUED') : failure('ERR Command not allowed inside a transaction');
  }

  #effectOf(name: string, args: readonly string[], now: number): Effect | undefined {
    if (name === 'DBSIZE' && this.#history.isPartial) return { needs: {}, run: () => /^\d+$/ };
    return QUEUED_COMMANDS[name]?.(args, now);
  }

  /** Aborts the transaction and returns false if the words exceed its budget. */
  #charge(words: readonly string[]): boolean {
    const bytes = this.#transaction.bytes + bytesOfWords(words);
    const fits = bytes <= (this.#history.limits['transactionBytes'] ?? bytes);
    if (fits) this.#transaction.bytes = bytes;
    else this.#transaction.isAborted = true;
    return fits;
  }

  #execute(call: Call): Effect {
    const [name = '', ...args] = call.request.words;
    if (name.endsWith('SUBSCRIBE')) return this.#subscribe(call, name, args);
    if (name === 'PING' && this.#isSubscriber) return constant(['pong', args[0] ?? '']);
    switch (name) {
      case 'MULTI':
        this.#transaction.queue = [];
        return OK;
      case 'EXEC':
        return this.#exec(call);
      case 'DISCARD':
        return this.#transaction.queue ? this.#discard(OK) : failure('ERR DISCARD without MULTI');
      case 'WATCH':
        return this.#watch(call, args);
      case 'UNWATCH':
      case 'QUIT':
        return this.#discard(OK);
      case 'RESET':
        for (const subscription of this.#active) subscription.end = call;
        this.#settings = this.#defaults();
        return this.#discard(constant('RESET'));
      case 'AUTH':
        return this.#logIn(call, args, 'OK');
      case 'HELLO':
        return this.#hello(call, args);
      case 'SELECT':
        this.#settings.database = args.join();
        return args[0] === '0' ? OK : failure('ERR DB index');
      case 'CLIENT':
        return this.#client(args);
      case 'INFO':
        return constant(/^# Server\r\n/);
      case 'SCAN':
      case 'KEYS':
        return { ...OK, needs: { range: { prefix: args.at(-1)?.replace(/[*?[].*/, '') ?? '' } } };
      default:
        return this.#effectOf(name, args, call.request.now) ?? failure('ERR unknown command');
    }
  }

  #discard(effect: Effect): Effect {
    this.#transaction = new Transaction();
    return effect;
  }

  #watch({ request, reply, startStep }: Call, keys: readonly string[]): Effect {
    const transaction = this.#transaction;
    const id = `${request.connection} ${this.#commands}`;
    if (isError(reply)) transaction.isAborted = true;
    else transaction.watches.push({ id, keys, isExact: hasKeyRevisions(this.#history, startStep) });
    const needs = { reads: keys };
    // Only the first `WATCH` of a key counts.
    const fresh = keys.filter((key) => !transaction.keys.has(key));
    const hasRevision = !isError(reply) || reply.error.startsWith(TOO_LARGE_ERROR);
    for (const key of hasRevision ? keys : []) {
      if (!transaction.keys.has(key) && !this.#charge([key])) return { ...TOO_LARGE, needs };
      transaction.keys.add(key);
    }
    return {
      needs,
      readsRevision: true,
      run(store) {
        const { watches, revision } = store.state;
        const hasMissingKey = !fresh.every((key) => store.has(key));
        const watch = { since: revision, keys: fresh, hasMissingKey, hasTimerChange: false };
        if (transaction.isDecided)
          store.state = { ...store.state, watches: { ...watches, [id]: watch } };
        return 'OK';
      },
    };
  }

  #exec({ reply }: Call): Effect {
    const { queue, watches, isAborted } = this.#transaction;
    if (queue === undefined) return failure('ERR EXEC without MULTI');
    if (isAborted) return this.#discard(failure('EXECABORT'));
    this.#transaction.isDecided = reply !== undefined && !isError(reply);
    const all = [
      ...queue.flatMap(({ effect }) => effect.needs ?? []),
      ...watches.map(({ keys }) => ({ reads: keys, writes: [] })),
    ];
    const needs = {
      reads: all.flatMap(({ reads = [] }) => reads),
      writes: all.flatMap(({ writes = [] }) => writes),
    };
    const mayForget = 'changesBytes' in this.#history.limits;
    return this.#discard({
      needs: all.length > 0 ? needs : undefined,
      run: (store) => {
        const failed = watches.filter(({ id, keys, isExact }) => {
          const { [id]: watch, ...others } = store.state.watches;
          if (watch === undefined) return false;
          store.state = { ...store.state, watches: others };
          const changes = this.#log.slice(watch.since, store.state.revision);
          if (changes.some(({ key }) => keys.includes(key))) return true;
          if (isExact && (watch.hasTimerChange || !watch.hasMissingKey))
            return watch.hasTimerChange;
          // A server of the last release compares remaining times, and may find a conflict or miss one.
          const hasTimer = watch.hasTimerChange || keys.some((key) => store.ttl(key) !== NO_TTL);
          if (!isExact && hasTimer) return store.choose();
          // A store that has forgotten changes cannot rule out a conflict, so `EXEC` may fail without one.
          return mayForget && (changes.length > 0 || this.#history.isPartial) && store.choose();
        });
        return failed.length > 0 ? null : queue.map(({ effect }) => effect.run(store));
      },
    });
  }

  #logIn(call: Call, [name = '', password]: readonly string[], success: Expected): Effect {
    const { login } = this.#history;
    if (!isError(call.reply)) {
      this.#settings.isLoggedIn = true;
      if (login === 'users') this.user.change(call.reply === undefined ? undefined : name, call);
    }
    return {
      run({ state }) {
        const isRight =
          login === 'users'
            ? state.accounts[name]?.password === password
            : name === 'default' && (login === 'none' || password === SERVER_PASSWORD);
        return isRight ? success : { error: 'WRONGPASS' };
      },
    };
  }

  #hello(call: Call, [protocol = '2', , ...credentials]: readonly string[]): Effect {
    const success = new RegExp(`^server,redis,.*,proto,${protocol},`);
    if (!isError(call.reply)) this.#settings.protocol = call.reply === undefined ? '3' : protocol;
    if (credentials.length > 0) return this.#logIn(call, credentials, success);
    return this.#settings.isLoggedIn ? constant(success) : failure('NOAUTH');
  }

  #client([subcommand, name = '']: readonly string[]): Effect {
    if (subcommand === 'GETNAME') return constant(this.#settings.name);
    if (subcommand !== 'SETNAME')
      return constant(new RegExp(`^(?:id=.* user=${this.user.latest ?? 'default'} .*\\n)+$`));
    this.#settings.name = name;
    return OK;
  }

  #subscribe(call: Call, command: string, args: readonly string[]): Effect {
    const isPattern = command.startsWith('P');
    const isEnd = command.includes('UN');
    const bytes = bytesOfSubscriptions([
      ...this.#active,
      ...args.map((name) => ({ name, isPattern })),
    ]);
    if (!isEnd && bytes > (this.#history.limits['subscriptionBytes'] ?? bytes))
      return failure('ERR this connection would have too many subscriptions');
    const ofKind = () => this.#active.filter((each) => each.isPattern === isPattern);
    const confirm = (name: string | null) => [command.toLowerCase(), name, this.#active.length];
    const replies = (args.length > 0 ? args : ofKind().map(({ name }) => name)).map((name) => {
      const existing = ofKind().find((each) => each.name === name);
      if (isEnd && existing) existing.end = call;
      if (!isEnd && !existing && Array.isArray(call.reply))
        this.subscriptions.push({ name, isPattern, start: call });
      return confirm(name);
    });
    return {
      ...constant(replies.length > 0 ? replies : [confirm(null)]),
      needs: isEnd ? undefined : {},
      readsRevision: !isEnd,
    };
  }
}
