/** # The programs of a server campaign with a mutant patched in */
import { fileURLToPath } from 'node:url';
import { CLIENT_SCRIPTS, type MainModules } from '../../servers/cluster/campaign.ts';
import type { Patch } from './mutant.ts';
import { PatchedBuild } from './patchedBuild.ts';

const SCRIPTS = 'servers/cluster/scripts';

/** The campaign's scripts must use the patched code too, because `probes` rebuilds copies of hosts from snapshots. */
const build = new PatchedBuild(
  'harness/main.js',
  ...['client', 'probes', ...Object.values(CLIENT_SCRIPTS)].map(
    (name) => `harness/${SCRIPTS}/${name}.js`,
  ),
);

export const withPatchedServers = <Result>(
  patches: readonly Patch[],
  run: (modules: MainModules) => Result,
): Promise<Result> =>
  build.with(patches, async (cli) => {
    const scriptPath = (name: string): string =>
      fileURLToPath(new URL(`${SCRIPTS}/${name}.js`, cli));
    return run({
      cli: fileURLToPath(cli),
      client: scriptPath('client'),
      probes: scriptPath('probes'),
    });
  });
