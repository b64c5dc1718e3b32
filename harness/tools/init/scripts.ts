/** # Reduces a script of package.json to its commands, in which `ironfleet init` looks for the server and migrations */
import { posix } from 'node:path';

export interface Command {
  readonly words: readonly string[];
  /** The variables that the script sets for it. */
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  /** True if a wrapper or an option that loads a file such as .env was removed. */
  readonly loadsEnvFile: boolean;
}

/** A shell operator, or a word, which may have quoted parts. */
const TOKEN = /&&|\|\|?|[;&]|(?:"[^"]*"|'[^']*'|[^\s;&|"'])+/g;
const OPERATOR = /^[;&|]+$/;
const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s;
/** Leading words that can be dropped, because the command or assignment follows them. */
const PREFIX = /^(?:cross-env(?:-shell)?|env|export|set|exec|npx|--|-y|--yes)$/;
const ENV_LOADER = /^(?:dotenvx?|env-cmd|dotenv-flow)$/;
const PACKAGE_MANAGER = /^(?:npm|pnpm|yarn|bun)$/;
const LOADER_OPTION_WITH_VALUE = /^(?:-[cefv]|--file|--environments)$/;
const WATCHER = /^(?:nodemon|tsc-watch|tsup)$/;
const MODULE_WITHOUT_GLOB = /^[^*-][^*]*\.[cm]?[jt]s$/;
const MAX_EXPANSIONS = 100;

const unquoted = (word: string): string => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2');

/** Returns the command after the options of a tool such as dotenv. */
function afterLoader(args: readonly string[]): readonly string[] {
  const start = args.findIndex(
    (word, index) =>
      !/^(?:-|run$)/.test(word) && !LOADER_OPTION_WITH_VALUE.test(args[index - 1] ?? ''),
  );
  return start < 0 ? [] : args.slice(start);
}

/** Removes options such as `--env-file=.env` and `--env-file .env`. */
function withoutEnvFile(command: Command): Command {
  const words = command.words.filter(
    (word, index) =>
      !word.startsWith('--env-file') && !/^--env-file[\w-]*$/.test(command.words[index - 1] ?? ''),
  );
  const loadsEnvFile = command.loadsEnvFile || words.length < command.words.length;
  return { ...command, words, loadsEnvFile };
}

class Expansion {
  readonly #scripts: ReadonlyMap<string, string>;
  /** Bounds scripts that call each other in a cycle. */
  #count = 0;

  constructor(scripts: Readonly<Record<string, string>>) {
    this.#scripts = new Map(Object.entries(scripts));
  }

  /** Splits shell text at its operators, and expands each command. The last gets the words of `outer`, as in npm. */
  ofText(text: string, outer: Command): readonly Command[] {
    const lists: string[][] = [[]];
    for (const token of text.match(TOKEN) ?? [])
      if (OPERATOR.test(token)) lists.push([]);
      else lists.at(-1)?.push(unquoted(token));
    lists.at(-1)?.push(...outer.words);
    let context = outer;
    return lists.flatMap((words) => {
      if (words[0] === 'cd') context = { ...context, cwd: posix.join(context.cwd, words[1] ?? '') };
      const commands = words[0] === 'cd' ? [] : this.#ofCommand({ ...context, words });
      // A command without words, such as `export A=1`, sets variables for those after it.
      const settings = commands.find((each) => each.words.length === 0);
      if (settings) context = { ...context, env: settings.env };
      return commands.filter((each) => each !== settings);
    });
  }

  /** Removes one wrapper, such as `A=1`, `npx`, `npm run` or `nodemon --exec`, and recurses until none is left. */
  #ofCommand(command: Command): readonly Command[] {
    if (++this.#count > MAX_EXPANSIONS) return [];
    const [first = '', ...args] = command.words;
    const tool = first.replace(/^.*node_modules\/\.bin\//, '');
    const expandWords = (words: readonly string[], change: Partial<Command> = {}) =>
      this.#ofCommand({ ...command, words, ...change });
    const expandText = (text: string) => this.ofText(text, { ...command, words: [] });
    const [, name, value = ''] = ASSIGNMENT.exec(first) ?? [];
    if (name !== undefined) return expandWords(args, { env: { ...command.env, [name]: value } });
    if (tool !== first) return expandWords([tool, ...args]);
    if (PREFIX.test(tool)) return expandWords(args);
    if (ENV_LOADER.test(tool)) return expandWords(afterLoader(args), { loadsEnvFile: true });
    if (PACKAGE_MANAGER.test(tool)) {
      const [script = '', ...rest] = args.filter(
        (word) => !/^(?:run(?:-script)?|exec|--|-s|--silent)$/.test(word),
      );
      const text = this.#scripts.get(script);
      return text === undefined
        ? expandWords([script, ...rest])
        : this.ofText(text, { ...command, words: rest });
    }
    const operands = args.filter((word) => !word.startsWith('-'));
    if (/^(?:run-[sp]|npm-run-all)$/.test(tool))
      return operands.flatMap((each) => expandWords(['npm', each]));
    if (tool === 'concurrently' || (/^(?:ba)?sh$/.test(tool) && args[0] === '-c'))
      return operands.flatMap((each) => expandText(each.replace(/^(npm|pnpm|yarn):/, '$1 ')));
    const exec = args.findIndex((word) => /^(?:--exec|-x|--onSuccess)$/.test(word));
    if (exec >= 0 && WATCHER.test(tool)) {
      // `nodemon FILE --exec tsx ARG` becomes `tsx ARG FILE`. Only nodemon passes its files on.
      const files = args.slice(0, exec).filter((word) => MODULE_WITHOUT_GLOB.test(word));
      const words = [...args.slice(exec + 2), ...(tool === 'nodemon' ? files : [])];
      return this.ofText(args[exec + 1] ?? '', { ...command, words });
    }
    return [withoutEnvFile(command)];
  }
}

/** Follows calls of other scripts, and removes wrappers such as cross-env. */
export const commandsOf = (
  text: string,
  scripts: Readonly<Record<string, string>>,
): readonly Command[] =>
  new Expansion(scripts).ofText(text, { words: [], env: {}, cwd: '.', loadsEnvFile: false });
