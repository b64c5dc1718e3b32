/** # `ironfleet page` */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, parse } from 'node:path';
import { makeFolder } from '../../../impl/storage/makeFolder.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { isModule } from '../../models/system.ts';
import { type Bundle, bundleOf } from '../../page/bundle.ts';
import { Demonstrator } from '../../page/demonstrator.ts';
import { GENERATOR, renderPage, sourcesOf } from '../../page/renderPage.ts';
import type { Demonstration, Demonstrations } from '../../page/stepper/demonstration.ts';
import { NO_MUTATION } from '../../page/stepper/steppedSystem.ts';
import { loadScript } from '../../page/testScript.ts';
import { loadSystem } from '../../registry/load.ts';
import { showProgress } from '../output/progress.ts';

export interface PageOptions {
  readonly out?: string;
}

export async function pageCommand(path: string, options: PageOptions): Promise<number> {
  const { out = `${parse(path).name}.html` } = options;
  if (!isModule(path))
    throw new UsageError(
      `${path} is not a module; give the file of a description, such as ./ring.ts`,
    );
  writing(out, () => requireReplaceable(out));
  const { compiled } = await loadSystem(path);
  if (compiled === undefined)
    throw new UsageError(
      `${path} has no page, because its default export is not from defineSystem`,
    );
  const bundle = await bundleOf(path);
  const page = renderPage(compiled, bundle, await demonstrationsOf(compiled, bundle, path));
  writing(out, () => {
    makeFolder(dirname(out));
    writeFileSync(out, page);
  });
  process.stdout.write(`Wrote ${out}. Open it in a browser.\n`);
  return 0;
}

/** Finds a demonstration for each rule, tests it in the page's script, and prints its verdict. */
async function demonstrationsOf(
  system: CompiledSystem,
  bundle: Bundle,
  path: string,
): Promise<Demonstrations> {
  const replay = await loadScript(bundle.script, path);
  const demonstrator = new Demonstrator(system, sourcesOf(bundle));
  // The tour also runs the handlers that no other demonstration needs.
  replay(NO_MUTATION, demonstrator.tour());
  const [, ...mistakes] = system.settings['wrong'] ?? [];
  const entries = [NO_MUTATION, ...mistakes.map(String)].map((rule) => {
    const label = terminalLine(rule === NO_MUTATION ? 'The right rules' : `Mistake ${rule}`);
    const progress = showProgress(label, 1);
    let found: Demonstration;
    try {
      found = demonstrator.demonstrate(rule, (note) => progress.update(undefined, note));
    } finally {
      progress.stop();
    }
    replay(rule, found);
    const { verdict, explanation = '' } = found;
    process.stdout.write(`${label}: ${terminalLine(`${verdict} ${explanation}`.trim())}\n`);
    return [rule, found];
  });
  return Object.fromEntries(entries);
}

function requireReplaceable(out: string): void {
  const stats = statSync(out, { throwIfNoEntry: false });
  if (stats?.isDirectory()) throw new Error('it is a folder');
  if (stats?.size && !readFileSync(out, 'utf8').slice(0, 200).includes(GENERATOR.text))
    throw new Error('it exists, and is not a page of this command');
}

function writing(out: string, work: () => void): void {
  try {
    work();
  } catch (error) {
    throw new UsageError(
      `Cannot write ${out}: ${(error as Error).message}. Name another file with --out`,
    );
  }
}
