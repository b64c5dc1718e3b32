/**
 * # Commands that concern the connection
 *
 * They are answered by the server itself.
 */
import type { Password } from './password.ts';
import { Failure, OK, type Protocol, type Reply, Status, wrongArity } from './replies.ts';

/** What a client has set for its later commands. */
export class Session {
  name = '';
  protocol: Protocol = 2;
  isAuthenticated: boolean;
  /** Whether the client has asked for a database that there is not, so that its later commands are not meant for this one. */
  isElsewhere = false;
  /** Whether `MULTI` has begun a transaction, and whether a command in it has been refused. */
  transaction: 'none' | 'begun' | 'failed' = 'none';
  /** How many of the next replies the client does not want. */
  unwanted = 0;

  constructor(password: Password | undefined) {
    this.isAuthenticated = password === undefined;
  }
}

/** What such commands read and change of a connection. */
export interface ClientState {
  readonly id: number;
  readonly password: Password | undefined;
  session: Session;
  /** Whether it ends after the next reply. */
  isEnding: boolean;
  /** How the server is doing: lines of `name:value`, by the section that they are in. */
  info(): Readonly<Record<string, Readonly<Record<string, string | number>>>>;
}

export interface ConnectionCommand {
  /** As `commands.ts` reads it. */
  readonly syntax: string;
  readonly summary: string;
  /** Whether it is answered before the client has given the password. */
  readonly isOpen?: boolean;
  /** Whether it is executed in a transaction, which other commands are refused in. */
  readonly isImmediate?: boolean;
  run(state: ClientState, words: readonly Buffer[]): Reply;
}

/** The release of Redis whose replies these are. Some clients decide by it what they use. */
export const REDIS_VERSION = '7.0.0';

export const CONNECTION_COMMANDS: Readonly<Record<string, ConnectionCommand>> = {
  PING: {
    syntax: '[message]',
    summary: 'Answers PONG, or the message',
    run: (_, [text, ...more]) =>
      more.length > 0 ? wrongArity('ping') : (text ?? new Status('PONG')),
  },
  ECHO: {
    syntax: 'message',
    summary: 'Answers the message',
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
  // Clients send a transaction without waiting for the reply to MULTI. So that is accepted, and what follows is refused.
  MULTI: {
    syntax: '',
    summary: 'Begins a transaction. This server has none, so it will be refused',
    isImmediate: true,
    run: multi,
  },
  EXEC: {
    syntax: '',
    summary: 'Ends what MULTI has begun',
    isImmediate: true,
    run: exec,
  },
  DISCARD: {
    syntax: '',
    summary: 'Ends what MULTI has begun',
    isImmediate: true,
    run: discard,
  },
  WATCH: {
    syntax: 'key...',
    summary: 'Is refused, for this server has no transactions',
    isImmediate: true,
    run: watch,
  },
  UNWATCH: {
    syntax: '',
    summary: 'Does nothing, for no keys are watched',
    run: () => OK,
  },
  RESET: {
    syntax: '',
    summary: 'Takes back all that the client has set for the connection',
    isOpen: true,
    isImmediate: true,
    run(state) {
      const { unwanted } = state.session;
      state.session = new Session(state.password);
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
    run(state) {
      state.isEnding = true;
      return OK;
    },
  },
  AUTH: {
    syntax: '[username] password',
    summary: 'Gives the password of the server',
    isOpen: true,
    run: (state, words) =>
      words.length > 2 ? SYNTAX : (authenticate(state, words.at(-1), words[1] && words[0]) ?? OK),
  },
  HELLO: {
    syntax: '[protocol] [AUTH username password] [SETNAME name]',
    summary: 'Chooses version 2 or 3 of the protocol',
    isOpen: true,
    run: hello,
  },
  CLIENT: {
    syntax: '(ID|GETNAME|SETNAME name|SETINFO attribute value|REPLY mode)',
    summary: 'Names the connection, or chooses which replies it gets: ON, OFF or SKIP',
    run: (state, [name, ...words]) => client(state, `${name}`, words),
  },
  INFO: {
    syntax: '[section]...',
    summary: 'Tells how the server is doing',
    run: (state, sections) =>
      textOf(
        state.info(),
        sections.map((word) => `${word}`),
      ),
  },
};

const SYNTAX = new Failure('ERR syntax error');

/** The only one that there is. */
const DEFAULT_USER = Buffer.from('default');

/** Some clients go on when they read this. */
const NO_PASSWORD = new Failure(
  'ERR AUTH <password> called without any password configured for the default user. Are you sure your '
    + 'configuration is correct?',
);

/** Gives the reason if the client is not let in. One that was already in stays so, as with Redis. */
function authenticate(
  { password: expected, session }: ClientState,
  password: Buffer | undefined,
  user?: Buffer,
): Failure | undefined {
  if (expected === undefined && user === undefined) return NO_PASSWORD;
  const isRight = password !== undefined && (expected?.is(password) ?? true);
  if (!isRight || !(user ?? DEFAULT_USER).equals(DEFAULT_USER)) {
    return new Failure('WRONGPASS invalid username-password pair or user is disabled.');
  }
  session.isAuthenticated = true;
  return undefined;
}

/** `HELLO [2|3 [AUTH user password] [SETNAME name]]`. If it is refused, it changes nothing. */
function hello(state: ClientState, [version, ...options]: readonly Buffer[]): Reply {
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
  const failure = login && authenticate(state, login[1], login[0]);
  if (failure !== undefined) return failure;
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
    ['id', state.id],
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

function multi({ session }: ClientState): Reply {
  if (session.transaction !== 'none') return new Failure('ERR MULTI calls can not be nested');
  session.transaction = 'begun';
  return OK;
}

function exec({ session }: ClientState): Reply {
  const { transaction } = session;
  if (transaction === 'none') return new Failure('ERR EXEC without MULTI');
  session.transaction = 'none';
  return transaction === 'begun'
    ? []
    : new Failure(
        'EXECABORT Transaction discarded because of previous errors: this server has no transactions',
      );
}

function discard({ session }: ClientState): Reply {
  if (session.transaction === 'none') return new Failure('ERR DISCARD without MULTI');
  session.transaction = 'none';
  return OK;
}

function watch({ session }: ClientState): Reply {
  return session.transaction === 'none'
    ? new Failure('ERR this server has no transactions, and watches no keys for them')
    : new Failure('ERR WATCH inside MULTI is not allowed');
}

function client({ id, session }: ClientState, subcommand: string, words: readonly Buffer[]): Reply {
  const [word = Buffer.alloc(0)] = words;
  switch (`${subcommand.toUpperCase()} ${words.length}`) {
    case 'ID 0':
      return id;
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
        : new Failure(`ERR Unrecognized option '${word.toString('utf8', 0, 128)}'`);
    case 'REPLY 1':
      return setReplies(session, `${word}`.toUpperCase());
    default:
      return new Failure(
        `ERR unknown subcommand or wrong number of arguments for '${subcommand.slice(0, 128)}'. Try `
          + 'ID, GETNAME, SETNAME, SETINFO or REPLY.',
      );
  }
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

/** As Redis writes it; only these sections, if any are named. */
function textOf(info: ReturnType<ClientState['info']>, named: readonly string[]): string {
  const wanted = new Set(named.map((name) => name.toLowerCase()));
  const isAll =
    wanted.size === 0 || ['all', 'default', 'everything'].some((all) => wanted.has(all));
  return Object.entries(info)
    .filter(([section]) => isAll || wanted.has(section.toLowerCase()))
    .map(([section, lines]) =>
      [
        `# ${section}`,
        ...Object.entries(lines).map(([name, value]) => `${name}:${value}`),
        '',
      ].join('\r\n'),
    )
    .join('\r\n');
}
