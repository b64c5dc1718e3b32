/**
 * # What the simulator understands of a server's protocol
 *
 * A decoder reads the bytes of a program's connection. A monitor is the simulator's own client of the server. Neither
 * does any input or output.
 */

/** SQL, or a command of Redis with its arguments. */
export type Query = string | readonly string[];

export type WireEvent =
  /** A client has asked for this to be executed. Parameters are literals, such as `'ann'`, `7` or `NULL`. */
  | { readonly type: 'statement'; readonly text: string; readonly parameters: readonly string[] }
  /** The end of the oldest statement that had no result yet. Each statement gets at most one. */
  | {
      readonly type: 'result';
      /** Such as `{balance: 100}`, `3 rows: …`, `UPDATE 1` or `ERROR 40P01: deadlock detected`. */
      readonly text: string;
      /** `commit` and `rollback` end a transaction that the client has begun. `skipped` was not executed. */
      readonly outcome: 'ok' | 'error' | 'commit' | 'rollback' | 'skipped';
    }
  /** What comes unasked: a notification, a published message, an error that ends the session. */
  | { readonly type: 'push'; readonly text: string }
  /** The rest of the protocol, such as `login as app`, `ready`, `prepare select …` or `replication`. */
  | { readonly type: 'protocol'; readonly text: string };

/** It never throws, and keeps a bounded number of bytes. Bytes that it cannot read cause a last `protocol` event. */
export interface Decoder {
  /** Returns the events that these bytes complete. */
  fromClient(bytes: Buffer): readonly WireEvent[];
  fromServer(bytes: Buffer): readonly WireEvent[];
  /** The server's number for the session, if the protocol has shown it. */
  readonly session: number | undefined;
  /** Whether a statement has no result yet, or is being prepared: that may wait for a lock too. */
  readonly isBusy: boolean;
  /** Whether the server has said that a transaction is open. False if that is not known. */
  readonly isInTransaction: boolean;
  /** Whether the latest bytes from the server hold figures that no seed decides, such as those of memory in `INFO`. */
  readonly isVolatile: boolean;
  /** The offsets in the latest bytes from the client at which a command ends, where each command is a commit. */
  readonly commandEnds: readonly number[];
}

/** Yields bytes to send, which may be none, and is resumed with the next bytes that arrive. */
export type Exchange<Result> = Generator<Buffer, Result, Buffer>;

/** Rows as objects for SQL, and the reply for Redis. */
export type QueryResult =
  | { readonly value: unknown }
  | {
      /** `locked`: another session holds a lock that it needs. `timeout`: it waits for something else, or sleeps. */
      readonly failure: 'writes' | 'locked' | 'timeout' | 'error';
      readonly message: string;
    };

export interface Login {
  readonly user: string;
  readonly database: string;
  /** Only Redis may have one. */
  readonly password?: string | undefined;
}

/** A session of a program, by the server's number and by its `address:port`. */
export interface Session {
  readonly id: number | undefined;
  readonly address: string;
}

/** One connection. An exchange must end before the next begins; it throws if the server refuses what must work. */
export interface Monitor {
  open(login: Login): Exchange<void>;
  /** Evaluates the queries in one snapshot of the committed state. Changes nothing, and holds no lock afterwards. */
  evaluate(queries: readonly Query[]): Exchange<readonly QueryResult[]>;
  /** Returns who waits for whose lock, by the server's numbers. */
  lockWaits(): Exchange<readonly (readonly [waiter: number, holder: number])[]>;
  /** Ends a session as an administrator would. */
  terminate(session: Session): Exchange<void>;
  /** Makes a replica a primary, and does not wait for that. */
  promote(): Exchange<void>;
}

export interface Wire {
  newDecoder(): Decoder;
  newMonitor(): Monitor;
}
