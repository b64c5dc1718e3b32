/**
 * # Commands that concern the connection
 *
 * They are answered by the server itself.
 */
import type { Logins } from './logins.ts';
import type { Notifications } from './notifications.ts';
import type { Password } from './password.ts';
import type { Execute, Question } from './questions.ts';
import {
  Failure,
  MOST_TOLD,
  OK,
  type Protocol,
  type Reply,
  Status,
  SYNTAX,
  unknownSubcommand,
  wrongArity,
} from './replies.ts';
import type { Scans } from './scans.ts';
import { Subscriptions } from './subscriptions.ts';
import { Transaction } from './transactions.ts';
import { tokenIn } from './words.ts';

/** What a client has set for its later commands. */
export class Session {
  name = '';
  protocol: Protocol = 2;
  isAuthenticated: boolean;
  /** In a service with users, the one that has logged in. */
  user: { readonly name: string; readonly key: string } | undefined;
  /** Whether the client has asked for a database that there is not, so that its later commands are not meant for this one. */
  isElsewhere = false;
  transaction = new Transaction();
  readonly subscriptions = new Subscriptions();
  /** How many of the next replies the client does not want. */
  unwanted = 0;

  constructor({ password, logins }: ServerState) {
    this.isAuthenticated = password === undefined && logins === undefined;
  }

  /** In protocol 2, replies look like messages. So a subscriber may send only a few commands. */
  get isOnlySubscriber(): boolean {
    return this.protocol === 2 && this.subscriptions.count > 0;
  }
}

/** Lines of `name:value`, by the section that they are in. */
export type Info = Readonly<Record<string, Readonly<Record<string, string | number>>>>;

/** What such commands use of the server. */
export interface ServerState {
  readonly password: Password | undefined;
  /** Present if the service has users. */
  readonly logins: Logins | undefined;
  /** Present if the service is a store. */
  readonly notifications: Notifications | undefined;
  readonly scans: Scans;
  readonly clients: readonly ClientState[];
  /** How the server is doing. */
  info(): Info;
}

/** What such commands read and change of a connection. */
export interface ClientState {
  readonly id: number;
  readonly server: ServerState;
  readonly peer: { readonly host: string; readonly port: number; readonly connectedAtMs: number };
  session: Session;
  /** Whether it ends after the next reply. */
  isEnding: boolean;
  readonly isClosed: boolean;
  /** The request takes effect after the client's earlier ones, and has the rights of its user. */
  readonly execute: Execute;
  /** Sends messages about a key, if the user may read it. `cost` is their size in bytes. */
  notify(key: Buffer, messages: readonly (readonly Reply[])[], cost: number): void;
  /** Ends the connection after the replies that are pending. */
  close(): void;
}

export interface ConnectionCommand {
  /** As `commands.ts` reads it. */
  readonly syntax: string;
  readonly summary: string;
  /** Whether it is answered before the client has given the password. */
  readonly isOpen?: boolean;
  /** Whether it is executed at once in a transaction. */
  readonly isImmediate?: boolean;
  /** Whether it is queued in a transaction. Then it gives a reply, and has no effect. Other commands are refused there. */
  readonly isQueued?: boolean;
  /** Whether a subscriber may send it in protocol 2. */
  readonly isForSubscribers?: boolean;
  /** The client's later commands wait for a promise, but not for a question. */
  run(state: ClientState, words: readonly Buffer[]): Reply | Promise<Reply> | Question;
}

/** The release of Redis whose replies these are. Some clients decide by it what they use. */
export const REDIS_VERSION = '7.0.0';

export const CONNECTION_COMMANDS: Readonly<Record<string, ConnectionCommand>> = {
  PING: {
    syntax: '[message]',
    summary: 'Answers PONG, or the message',
    isQueued: true,
    isForSubscribers: true,
    run({ session }, [text, ...more]) {
      if (more.length > 0) return wrongArity('ping');
      return session.isOnlySubscriber ? ['pong', text ?? ''] : (text ?? new Status('PONG'));
    },
  },
  ECHO: {
    syntax: 'message',
    summary: 'Answers the message',
    isQueued: true,
    run: (_, [text]) => text,
  },
  // Some clients go on when it is refused. What they ask then must not change the database that there is.
  SELECT: {
    syntax: 'index',
    summary: 'Chooses a database. There is only number 0',
    run({ session }, [index]) {
      session.isElsewhere = index?.toString() !== '0';
      return session.isElsewhere ? new Failure('ERR DB index is out of range') : OK;
    },
  },
  RESET: {
    syntax: '',
    summary: 'Takes back all that the client has set for the connection',
    isOpen: true,
    isImmediate: true,
    isForSubscribers: true,
    run(state) {
      const { unwanted } = state.session;
      state.server.notifications?.remove(state);
      state.session = new Session(state.server);
      // Its own reply may be one to skip.
      if (unwanted === 1) state.session.unwanted = 1;
      return new Status('RESET');
    },
  },
  QUIT: {
    syntax: '[word]...',
    summary: 'Ends the connection',
    isOpen: true,
    isImmediate: true,
    isForSubscribers: true,
    run(state) {
      state.isEnding = true;
      return OK;
    },
  },
  AUTH: {
    syntax: '[username] password',
    summary: 'Logs in as a user, or gives the password of the server',
    isOpen: true,
    run: (state, words) =>
      words.length > 2
        ? SYNTAX
        : authenticate(state, words.at(-1) as Buffer, words[1] && words[0], () => OK),
  },
  HELLO: {
    syntax: '[protocol] [AUTH username password] [SETNAME name]',
    summary: 'Chooses version 2 or 3 of the protocol',
    isOpen: true,
    run: hello,
  },
  CLIENT: {
    syntax: '(ID|INFO|LIST|GETNAME|SETNAME name|SETINFO attribute value|REPLY mode)',
    summary: 'Lists connections, names this one, or chooses which replies it gets: ON, OFF or SKIP',
    run: (state, [name, ...words]) => client(state, name, words),
  },
};

/** The only one in a service without users. */
const DEFAULT_USER = Buffer.from('default');

const WRONG_PASSWORD = new Failure('WRONGPASS invalid username-password pair or user is disabled.');

/** Some clients go on when they read this. */
const NO_PASSWORD = new Failure(
  'ERR AUTH <password> called without any password configured for the default user. Are you sure your '
    + 'configuration is correct?',
);

/** Gives `accepted()` if the client is let in. One that was already in stays so if it is refused, as with Redis. */
function authenticate(
  state: ClientState,
  password: Buffer,
  user: Buffer | undefined,
  accepted: () => Reply,
): Reply | Promise<Reply> {
  const { session, server } = state;
  const name = user ?? DEFAULT_USER;
  if (server.logins !== undefined) {
    return server.logins.check(state, name, password).then((key) => {
      if (key === undefined) return WRONG_PASSWORD;
      session.user = { name: `${name}`, key };
      session.isAuthenticated = true;
      return accepted();
    });
  }
  if (server.password === undefined && user === undefined) return NO_PASSWORD;
  if (server.password?.is(password) === false || !name.equals(DEFAULT_USER)) return WRONG_PASSWORD;
  session.isAuthenticated = true;
  return accepted();
}

/** `HELLO [2|3 [AUTH user password] [SETNAME name]]`. If it is refused, it changes nothing. */
function hello(
  state: ClientState,
  [version, ...options]: readonly Buffer[],
): Reply | Promise<Reply> {
  const { session } = state;
  const protocol = version === undefined ? session.protocol : protocolIn(version);
  if (protocol instanceof Failure) return protocol;
  let name = session.name;
  let login: readonly [user: Buffer, password: Buffer] | undefined;
  for (let at = 0; at < options.length; ) {
    const [option, first, second] = options.slice(at, at + 3);
    const word = `${option}`.toUpperCase();
    if (word === 'AUTH' && first !== undefined && second !== undefined) {
      login = [first, second];
      at += 3;
    } else if (word === 'SETNAME' && first !== undefined) {
      const given = nameIn(first);
      if (given instanceof Failure) return given;
      name = given;
      at += 2;
    } else {
      return new Failure(`ERR Syntax error in HELLO option '${option}'`);
    }
  }
  const accepted = (): Reply => greet(state, name, protocol);
  return login ? authenticate(state, login[1], login[0], accepted) : accepted();
}

function greet({ id, session }: ClientState, name: string, protocol: Protocol): Reply {
  if (!session.isAuthenticated) {
    return new Failure(
      'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH '
        + '<user> <pass> option can be used to authenticate the client and select the RESP protocol version '
        + 'at the same time',
    );
  }
  Object.assign(session, { name, protocol });
  return new Map<string, Reply>([
    ['server', 'redis'],
    ['version', REDIS_VERSION],
    ['proto', protocol],
    ['id', id],
    ['mode', 'standalone'],
    ['role', 'master'],
    ['modules', []],
  ]);
}

function protocolIn(word: Buffer): Protocol | Failure {
  const text = word.toString('latin1');
  if (text === '2' || text === '3') return text === '2' ? 2 : 3;
  return /^(?:0|-?[1-9]\d*)$/.test(text)
    ? new Failure('NOPROTO unsupported protocol version')
    : new Failure('ERR Protocol version is not an integer or out of range');
}

function client(
  state: ClientState,
  subcommand: Buffer | undefined,
  words: readonly Buffer[],
): Reply {
  const { id, session, server } = state;
  const [word = Buffer.alloc(0)] = words;
  switch (`${tokenIn(subcommand)} ${words.length}`) {
    case 'ID 0':
      return id;
    case 'INFO 0':
      return describe(state);
    case 'LIST 0':
      return server.clients
        .filter((other) => other.session.user?.key === session.user?.key)
        .map(describe)
        .join('');
    case 'GETNAME 0':
      return session.name === '' ? undefined : session.name;
    case 'SETNAME 1': {
      const name = nameIn(word);
      if (name instanceof Failure) return name;
      session.name = name;
      return OK;
    }
    case 'SETINFO 2': // What library the client uses.
      return /^lib-(?:name|ver)$/i.test(`${word}`)
        ? OK
        : new Failure(`ERR Unrecognized option '${word.toString('utf8', 0, MOST_TOLD)}'`);
    case 'REPLY 1':
      return setReplies(session, `${word}`.toUpperCase());
    default:
      return unknownSubcommand(subcommand, 'ID, INFO, LIST, GETNAME, SETNAME, SETINFO or REPLY');
  }
}

/** Libraries fail if these fields are missing. This server does not measure them. */
const UNMEASURED = 'idle=0 qbuf=0 qbuf-free=0 argv-mem=0 obl=0 oll=0 omem=0 tot-mem=0';

function describe({ id, peer, session }: ClientState): string {
  const { name, protocol, user, transaction, subscriptions } = session;
  const fields = {
    ...{ id, addr: `${peer.host}:${peer.port}`, name },
    ...{ age: Math.floor((performance.now() - peer.connectedAtMs) / 1000), db: 0 },
    ...{ sub: subscriptions.channels.size, psub: subscriptions.patterns.size },
    ...{ multi: transaction.queue?.length ?? -1, user: user?.name ?? 'default', resp: protocol },
  };
  const texts = Object.entries(fields).map(([field, value]) =>
    `${field}=${value}`.replace(/\s/g, '_'),
  );
  return `${texts.join(' ')} ${UNMEASURED}\n`;
}

/** The client does not expect a reply to this one either, unless it wants all from now on. */
function setReplies(session: Session, mode: string): Reply {
  if (mode === 'ON') session.unwanted = 0;
  else if (mode === 'OFF') session.unwanted = Number.POSITIVE_INFINITY;
  else if (mode === 'SKIP') session.unwanted = Math.max(session.unwanted, 2);
  else return SYNTAX;
  return OK;
}

const LONGEST_NAME = 1024;

function nameIn(word: Buffer): string | Failure {
  const name = word.toString('latin1');
  return /^[!-~]*$/.test(name) && name.length <= LONGEST_NAME
    ? name
    : new Failure('ERR Client names cannot contain spaces, newlines or special characters.');
}
