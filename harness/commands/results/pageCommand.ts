/** # `ironfleet page` */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, parse } from 'node:path';
import { makeFolder } from '../../../impl/storage/makeFolder.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { isModule } from '../../models/system.ts';
import { bundleOf } from '../../page/bundle.ts';
import { GENERATOR, renderPage } from '../../page/renderPage.ts';
import { testScript } from '../../page/testScript.ts';
import { loadSystem } from '../../registry/load.ts';

export interface PageOptions {
  readonly out?: string;
}

export async function pageCommand(path: string, options: PageOptions): Promise<void> {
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
  await testScript(bundle.script, compiled, path);
  const page = renderPage(compiled, bundle);
  writing(out, () => {
    makeFolder(dirname(out));
    writeFileSync(out, page);
  });
  process.stdout.write(`Wrote ${out}. Open it in a browser.\n`);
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
