/**
 * # The project's modules in a browser
 *
 * A Vite plugin that replaces Node-only modules with shims. Required for bundling `step/main.ts`.
 */
import { join } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { ROOT } from './sources.ts';

const STEP_FOLDER = join(ROOT, 'harness', 'dev', 'site', 'step');

export const browserShims = () => ({
  name: 'ironfleet-in-browser',
  enforce: 'pre' as const,
  // With an older target, private fields are compiled to maps, which makes the explorer several times slower.
  config: () => ({ build: { target: 'es2022' } }),
  resolveId(id: string, importer = ''): string | undefined {
    if (!importer.startsWith(withSlashes(ROOT)) || importer.includes('node_modules'))
      return undefined;
    if (id === 'ironfleet/harness') return join(STEP_FOLDER, 'describe.ts');
    return id.startsWith('node:') ? join(STEP_FOLDER, 'node.ts') : undefined;
  },
});
