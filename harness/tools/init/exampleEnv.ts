/** # Reads the example of a project's environment, such as .env.example */
import { posix } from 'node:path';
import type { NodeProject } from './project.ts';

export interface ExampleVariable {
  readonly value: string;
  /** The comments above it and on its line. */
  readonly comment: string;
}

export interface ExampleEnv {
  readonly file: string | undefined;
  readonly variables: ReadonlyMap<string, ExampleVariable>;
}

const isExample = (name: string): boolean =>
  /(?:^|[._-])env(?:$|[._-])/.test(name)
  && /(?:^|[._-])(?:example|sample|template|dist|defaults?)(?:$|[._-])/.test(name)
  && !/\.(?:[cm]?[jt]s|json|ya?ml|md|sh)$/.test(name);

/** An assignment, a comment, or any other line. A quoted value may span lines. */
const LINE =
  /^[ \t]*(?:(?:export +)?([A-Za-z_]\w*)[ \t]*=[ \t]*(?:"((?:\\.|[^"\\])*)"|'([^']*)'|([^#\n]*)))?(.*)$/gm;

function variablesIn(text: string): ReadonlyMap<string, ExampleVariable> {
  const variables = new Map<string, ExampleVariable>();
  let above = '';
  for (const [, name, double, single, plain = '', rest = ''] of text
    .replaceAll('\r', '')
    .matchAll(LINE)) {
    const value = double?.replaceAll('\\n', '\n') ?? single ?? plain.trim();
    if (name !== undefined) variables.set(name, { value, comment: above + rest });
    above = name === undefined && rest !== '' ? above + rest : '';
  }
  return variables;
}

export function exampleEnvOf(project: NodeProject): ExampleEnv {
  // A workspace may share the example of its monorepo.
  const roots = ['..', '../..'].filter((folder) =>
    ['pnpm-workspace.yaml', 'package.json'].some((name) =>
      /^packages:|"workspaces"/m.test(project.read(`${folder}/${name}`)),
    ),
  );
  const isForOthers = (file: string): boolean =>
    /test|prod|docker/.test(file) || /=\W?mongodb/.test(project.read(file));
  const [file] = ['.', 'env', 'config', ...roots].flatMap((folder) =>
    project
      .filesIn(folder)
      .filter(isExample)
      .map((name) => posix.join(folder, name))
      .sort((a, b) => Number(isForOthers(a)) - Number(isForOthers(b)) || a.length - b.length),
  );
  return { file, variables: variablesIn(file === undefined ? '' : project.read(file)) };
}
