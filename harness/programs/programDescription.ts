/** # The description of one Node program, and the arguments of its callbacks */

/** Functions among a program's options get the copy that they are called for. */
export interface ProgramCopy {
  /** The name of this copy, which is also its host name. */
  readonly name: string;
  /** The index of this copy in `names`. */
  readonly index: number;
  /** The names of all copies of the program. */
  readonly names: readonly string[];
}

/** These options specify how one Node program is started, and what may happen to it. */
export interface ProgramDescription {
  /**
   * The main module, relative to the description's folder: TypeScript, an ES module or CommonJS.
   * @example run: './worker.ts'
   */
  readonly run: string;
  /**
   * Number of copies, named `worker1`, `worker2` and so on. Given a list, campaigns try each number. The name `worker`
   * resolves to any of the copies.
   * @example count: [2, 3]
   */
  readonly count?: number | readonly [number, ...number[]];
  /**
   * The command-line arguments, or a function of `{ name, index, names }` that returns them.
   * @example args: ({ names }) => ['--peers', names.join(',')]
   */
  readonly args?: readonly string[] | ((copy: ProgramCopy) => readonly string[]);
  /**
   * The complete environment, or a function as for `args`. Nothing is inherited.
   * @example env: { DATABASE_URL: 'postgres://postgres@db/postgres' }
   */
  readonly env?:
    | Readonly<Record<string, string>>
    | ((copy: ProgramCopy) => Readonly<Record<string, string>>);
  /**
   * Node options, or a function as for `args`. Here and in `NODE_OPTIONS`, `--import`, `--require`, `--loader` and
   * `--env-file` work, with paths relative to the working folder. Options for memory, warnings and source maps, and the
   * loaders tsx and ts-node, do nothing. Any other option is an error here; in `NODE_OPTIONS` it is ignored, and the
   * verdict mentions that.
   * @example execArgv: ['--import', './tracing.ts']
   */
  readonly execArgv?: readonly string[] | ((copy: ProgramCopy) => readonly string[]);
  /**
   * The working folder, relative to the description's folder. Defaults to the folder of the description's package.json.
   * @example cwd: './packages/worker'
   */
  readonly cwd?: string;
  /**
   * Replacements for this program only. They take priority over those of the description.
   * @example replace: { nodemailer: './fakeMailer.ts' }
   */
  readonly replace?: Readonly<Record<string, string>>;
  /**
   * Delays the start until the named program listens.
   * @example after: 'api'
   */
  readonly after?: string;
  /**
   * A setup module that runs once, alone and to completion. In every behaviour the program starts with the files that
   * it wrote.
   * @example prepare: './createFiles.ts'
   */
  readonly prepare?: string;
  /**
   * Whether faults may kill or stop the program, cut its power or fill its disk. It is restarted with its files.
   * @example crashes: true
   */
  readonly crashes?: boolean;
  /**
   * With `'done'`, the program may exit with code 0. With `'restart'`, it may end in any way, and is restarted after
   * 100 ms, or up to 3.2 s if it fails repeatedly. By default any exit is a violation.
   * @example exit: 'restart'
   */
  readonly exit?: 'done' | 'restart';
  /**
   * Called with each line that the program prints. It may call {@link observe}.
   *
   * @example
   * onLine(line, { name }) {
   *   if (line.includes('ready')) observe('ready', name);
   * }
   */
  onLine?(line: string, copy: ProgramCopy): void;
  /**
   * Called with each HTTP request that the program receives: its `method`, `path` with the query string, `headers`, and
   * `body` as text. It may call {@link observe}.
   *
   * @example
   * onRequest({ path, body }) {
   *   if (path === '/charges') observe('charged', JSON.parse(body).job);
   * }
   */
  onRequest?(request: HttpRequest, copy: ProgramCopy): void;
}

export interface HttpRequest {
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: string;
}
