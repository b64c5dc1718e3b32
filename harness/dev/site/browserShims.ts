/**
 * # The project's modules in a browser
 *
 * A Vite plugin that replaces Node-only modules with shims. Required for bundling `step/main.ts`.
 */
import { join } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { nodeStub } from '../../page/nodeStub.ts';
import { ROOT } from './sources.ts';

/** Vite's prefix of modules without a file. */
const STUB = '\0stub:';

export const browserShims = () => ({
  name: 'ironfleet-in-browser',
  enforce: 'pre' as const,
  // With an older target, private fields are compiled to maps, which is several times slower.
  config: () => ({ build: { target: 'es2022' } }),
  resolveId(id: string, importer = ''): string | undefined {
    if (!importer.startsWith(withSlashes(ROOT)) || importer.includes('node_modules'))
      return undefined;
    if (id === 'ironfleet/harness') return join(ROOT, 'harness', 'page', 'browser', 'harness.ts');
    return id.startsWith('node:') ? STUB + id : undefined;
  },
  load: (id: string) => (id.startsWith(STUB) ? nodeStub(id.slice(STUB.length)) : undefined),
});
