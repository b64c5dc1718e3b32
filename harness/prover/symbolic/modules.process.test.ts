import { execFileSync } from 'node:child_process';
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { interpretAll } from '../../dev/testing/prover/symbolic/interpretAll.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { clearHeap } from './heap.ts';

afterAll(clearHeap);

const root = realpathSync(testFolder());

const FILES = {
  library: `export let counter = 0;
    export let fixed = 2;
    let hidden = 0;
    export { hidden as default };
    export function replaced() { return 1; }
    export const change = () => { counter++; hidden++; replaced = () => 2; };
    export const double = (n) => n * fixed;
    export const draw = () =>
      Math.random();`,
  barrel: `export * from './library.EXT';
    export { counter as renamed } from './library.EXT';`,
  main: `import hidden, { counter, fixed, draw, replaced } from './library.EXT';
    import { renamed as alias, double } from './barrel.EXT';
    import * as library from './library.EXT';
    // Compilers drop this line.
    export const functions = {
      imports: () => double(fixed) + library.fixed,
      nested() { const one = () => 1; function two() { return 2; } return one() + two(); },
      shadows: ((counter) => () => counter)(5),
      direct: () => counter,
      renamed: () => alias,
      member: () => library.counter,
      hidden: () => hidden,
      replaced: () => replaced(),
      elsewhere: () => draw(),
    };`,
};

function write(name: string, extension: string, compile = (text: string) => text): string {
  mkdirSync(join(root, name));
  writeFileSync(join(root, name, 'package.json'), '{ "type": "module" }');
  for (const [file, text] of Object.entries(FILES))
    writeFileSync(
      join(root, name, `${file}.${extension}`),
      compile(text.replaceAll('EXT', extension)),
    );
  return join(root, name, `main.${extension}`);
}

function interpretInNode(main: string, ...flags: string[]): unknown {
  const helper = new URL(
    '../../../dist/harness/dev/testing/prover/symbolic/interpretAll.js',
    import.meta.url,
  );
  const code = `import { interpretAll } from '${helper}';
    const module = await import(process.argv[1]);
    console.log(JSON.stringify(interpretAll((module.default ?? module).functions)));`;
  return JSON.parse(
    execFileSync(process.execPath, [...flags, '--input-type=module', '-e', code, main], {
      encoding: 'utf8',
    }),
  );
}

function expected(main: string) {
  const changes = (line: number) => expect.stringContaining(`which changes at ${main}:${line}`);
  return {
    imports: 6,
    nested: 3,
    shadows: 5,
    direct: changes(9),
    renamed: changes(10),
    member: changes(11),
    hidden: changes(12),
    replaced: changes(13),
    elsewhere: `the built-in function \`random\` at ${main.replace('main.', 'library.')}:9`,
  };
}

test('plain JavaScript, with the line breaks of Windows', () => {
  const main = write('plain files', 'mjs', (text) => text.replaceAll('\n', '\r\n'));
  expect(interpretInNode(main)).toEqual(expected(main));
});

test('TypeScript under tsx', () => {
  const main = write('tsx', 'ts');
  expect(interpretInNode(main, '--import', 'tsx')).toEqual(expected(main));
});

test('TypeScript under Vitest', async () => {
  const main = write('vitest', 'ts');
  expect(interpretAll((await import(main)).functions)).toEqual(expected(main));
});

test('TypeScript that tsx compiles to CommonJS', () => {
  const main = write('compiled', 'cts');
  expect(interpretInNode(main, '--import', 'tsx')).toEqual(expected(main));
});

test('CommonJS', () => {
  const main = join(root, 'main.cjs');
  writeFileSync(join(root, 'library.cjs'), 'exports.double = (n) => n * 2;');
  writeFileSync(
    main,
    `const library = require('./library.cjs'); let n = 0;
    exports.functions = { imports: () => library.double(3), direct: () => n++ };`,
  );
  expect(interpretInNode(main)).toEqual({
    imports: 6,
    direct: `a closure over \`n\`, which changes at ${main}:2`,
  });
});
