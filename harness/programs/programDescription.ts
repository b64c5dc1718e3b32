/** # The description of one Node program, and the arguments of its callbacks */

/** One of the copies of a program. Its name is its host name, too. */
export interface ProgramCopy {
  readonly name: string;
  /** Index of this copy in `names`, which lists all copies. */
  readonly index: number;
  readonly names: readonly string[];
}

export interface ProgramDescription {
  /** The main module, relative to the description's folder: TypeScript, an ES module or CommonJS. */
  readonly run: string;
  /** Number of copies, named `worker1`, `worker2` and so on. Given a list, campaigns try each number. */
  readonly count?: number | readonly [number, ...number[]];
  readonly args?: readonly string[] | ((copy: ProgramCopy) => readonly string[]);
  /** The complete environment; nothing is inherited. */
  readonly env?:
    | Readonly<Record<string, string>>
    | ((copy: ProgramCopy) => Readonly<Record<string, string>>);
  /**
   * Node options, such as `['--import', './tracing.ts']`. As in `NODE_OPTIONS`, paths are relative to the working
   * folder.
   */
  readonly execArgv?: readonly string[] | ((copy: ProgramCopy) => readonly string[]);
  /**
   * The working folder, relative to the description's folder. Defaults to the folder of the description's package.json.
   */
  readonly cwd?: string;
  /** Replacements for this program only. They take priority over those of the description. */
  readonly replace?: Readonly<Record<string, string>>;
  /** Delays the start until the named program listens. */
  readonly after?: string;
  /**
   * A setup module that runs once, alone and to completion. In every behaviour the program starts with the files that
   * it wrote.
   */
  readonly prepare?: string;
  /** Whether faults may kill the program. It is then restarted, and keeps its files. */
  readonly crashes?: boolean;
  /**
   * `done`: the program may exit with code 0. `restart`: it may exit in any way, and is restarted. By default any exit
   * is a violation.
   */
  readonly exit?: 'done' | 'restart';
  /**
   * Callbacks for each line that the program prints and each HTTP request that it receives. They may call `observe`.
   */
  onLine?(line: string, copy: ProgramCopy): void;
  onRequest?(request: HttpRequest, copy: ProgramCopy): void;
}

export interface HttpRequest {
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: string;
}
