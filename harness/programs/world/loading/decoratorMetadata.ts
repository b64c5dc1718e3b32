/**
 * # TypeScript with `emitDecoratorMetadata`
 *
 * NestJS and TypeORM read types from that metadata, and esbuild writes none. So the project's own compiler translates
 * the files with decorators, each alone, as `ts-node --transpile-only` does.
 */
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { hasInterop } from './namespaceImports.ts';
import { tsconfigOf } from './pathAliases.ts';

/** The part of the API of TypeScript 4 to 6 that is used. */
interface Compiler {
  convertCompilerOptionsFromJson(json: object, folder: string): { options: object };
  transpileModule?(source: string, options: object): { outputText: string };
}

const DECORATOR = /^[ \t]*@[\w$]/m;
/** These options only concern the files that a build writes. */
const OUTPUT_OPTION =
  /^(?:out|declaration|composite|incremental|noEmit|sourceMap|sourceRoot|mapRoot)/;

function compilerOf(file: string): Compiler | undefined {
  try {
    return createRequire(file)('typescript');
  } catch {
    return undefined;
  }
}

/** Returns `undefined` if the file needs no metadata, or if the project has no such compiler. */
export function withMetadata(file: string, source: string, isModule: boolean): string | undefined {
  const configured = DECORATOR.test(source) ? tsconfigOf(file)?.config.compilerOptions : undefined;
  const compiler = configured?.emitDecoratorMetadata ? compilerOf(file) : undefined;
  if (configured === undefined || !compiler?.transpileModule) return undefined;
  const json = {
    ...Object.fromEntries(Object.entries(configured).filter(([name]) => !OUTPUT_OPTION.test(name))),
    // The fields of classes depend on whether the target is before ES2022.
    target: /^es(?:next|202[2-9])$/i.test(configured.target ?? '') ? 'esnext' : 'es2020',
    module: isModule ? 'esnext' : 'commonjs',
    esModuleInterop: hasInterop(configured),
    moduleResolution: undefined,
    inlineSourceMap: true,
  };
  const { options } = compiler.convertCompilerOptionsFromJson(json, dirname(file));
  return compiler.transpileModule(source, { fileName: file, compilerOptions: options }).outputText;
}
