/**
 * # The examples of a page
 *
 * Parses code blocks into steps. `harness/dev/docs/documentation.md` describes their attributes. A block that
 * is not understood is an error, so that no example goes unchecked by accident.
 */

export interface Command {
  /** `input` is typed into the latest `background` command, and `retry` is repeated until it succeeds. */
  readonly kind: 'run' | 'retry' | 'background' | 'input';
  readonly text: string;
  /** The lines of output that the page shows. */
  readonly output: readonly string[];
  readonly exitCode: number;
  readonly numbersVary: boolean;
  readonly inClone: boolean;
}

export interface FileStep {
  readonly kind: 'save' | 'patch' | 'excerpt';
  readonly path: string;
  readonly lines: readonly string[];
  readonly inClone?: boolean;
}

export type Step = Command | FileStep;

type Attributes = ReadonlyMap<string, string>;

const FENCE = /^```(\w*)(.*)\n([\s\S]*?)\n```$/gm;
const COMMAND_KINDS = ['retry', 'background', 'input'] as const;
const ATTRIBUTES = [...COMMAND_KINDS, 'exit', 'varies', 'clone', 'skip', 'file', 'from'];

export function parseExamples(page: string): readonly Step[] {
  const stray = /^[ >]*(?:```|~~~).*|(?<=\n\n) {4}.*/m.exec(page.replace(FENCE, 'block'));
  if (stray !== null) throw new Error(`Code must be fenced in column 0: ${stray[0]}`);
  return [...page.matchAll(FENCE)].flatMap(([, language = '', attributes = '', body = '']) =>
    parseBlock(language, parseAttributes(attributes), body),
  );
}

const parseAttributes = (text: string): Attributes =>
  new Map(
    [...text.matchAll(/([^\s=]+)(?:="([^"]*)"|=(\S+))?/g)].map(([, name = '', quoted, plain]) => {
      if (!ATTRIBUTES.includes(name)) throw new Error(`Unknown attribute "${name}"`);
      return [name, quoted ?? plain ?? ''];
    }),
  );

function parseBlock(language: string, attributes: Attributes, body: string): readonly Step[] {
  if (attributes.get('skip') === '') throw new Error(`skip= needs a reason:\n${body}`);
  if (attributes.has('skip')) return [];
  const lines = body.split('\n');
  const file = attributes.get('file');
  if (file)
    return [
      {
        kind: language === 'diff' ? 'patch' : 'save',
        path: file,
        lines,
        inClone: attributes.has('clone'),
      },
    ];
  const source = attributes.get('from');
  if (source) return [{ kind: 'excerpt', path: source, lines }];
  if (language === 'text') return [];
  if (language === 'sh' || language === 'console') return parseCommands(language, attributes, body);
  throw new Error(`This block needs file=, from= or skip=:\n${body}`);
}

function parseCommands(language: string, attributes: Attributes, body: string): readonly Command[] {
  const kind = COMMAND_KINDS.find((name) => attributes.has(name)) ?? 'run';
  const joined = body.replace(/^(?:\$ .*\\\n)(?:.*\\\n)*/gm, joinLines);
  const [before, ...commands] =
    language === 'sh'
      ? ['', ...joinLines(body).split(/\n+/)]
      : joined.split(kind === 'input' ? /^> /m : /^\$ /m);
  if (before !== '') throw new Error(`This output has no command:\n${before}`);
  const exitCodes = (attributes.get('exit') ?? '0').split(',').map(Number);
  return commands.map((command, index) => {
    const [text = '', ...output] = command.trimEnd().split('\n');
    return {
      kind,
      text,
      output,
      exitCode: exitCodes[exitCodes.length === 1 ? 0 : index] ?? 0,
      numbersVary: attributes.has('varies'),
      inClone: attributes.has('clone'),
    };
  });
}

const joinLines = (text: string): string => text.replaceAll('\\\n', '');
