/** Runs the examples of each page with the packed package, and compares their output with the page. */
import { beforeAll, onTestFinished, test } from 'vitest';
import { parseExamples } from '../dev/manual/examples.ts';
import { Shell } from '../dev/manual/shell.ts';
import { packForExamples } from '../dev/manual/workspace.ts';
import { WRITTEN_PAGES } from '../dev/testing/pages.ts';
import { testFolder } from '../dev/testing/testFolder.ts';

const TIMEOUT_MS = 900_000;

const GATE_PAGES = /^README\.md$|\/(?:first-model|first-cluster|deploy|monitor)\.md$/;

const folder = testFolder();
let createWorkspace: ReturnType<typeof packForExamples>;

beforeAll(() => {
  createWorkspace = packForExamples(folder);
}, TIMEOUT_MS);

for (const [path, text] of WRITTEN_PAGES) {
  if (!/^```(?!text$|.* skip=)\w/m.test(text)) continue;
  test(path, { tags: GATE_PAGES.test(path) ? [] : 'deep', timeout: TIMEOUT_MS }, async () => {
    const shell = new Shell(createWorkspace({ install: !path.includes('/start/') }));
    onTestFinished(() => shell.close());
    await shell.run(parseExamples(text));
  });
}
