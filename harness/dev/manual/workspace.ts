/**
 * # The folders in which examples run
 *
 * The current build is packed once. Each page gets an empty project beside `ironfleet`, the unpacked package, which
 * stands for the reader's clone. Packages are linked from this checkout, so that examples use the locked versions and
 * need no registry. `harness/commands/package.process.test.ts` tests the build from a Git URL.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packBuild } from '../testing/packBuild.ts';
import { ROOT } from '../testing/pages.ts';
import type { Workspace } from './shell.ts';

/** Stand-ins for the commands of npm that need a registry or the compiler. The others go to the next `npm` on the PATH. */
const NPM = `#!/usr/bin/env bash
set -e
link() {
  [ -d "$CHECKOUT/node_modules/$1" ] || { echo "$1 is not a dependency of the project"; exit 1; }
  mkdir -p "$(dirname "node_modules/$1")"
  ln -sfn "$CHECKOUT/node_modules/$1" "node_modules/$1"
  [ ! -e "$CHECKOUT/node_modules/.bin/$1" ] || ln -sf "$CHECKOUT/node_modules/.bin/$1" node_modules/.bin
}
if [ "$*" = "run build" ] && [ -d .git ]; then
  for file in $(find impl protocol -name '*.ts' -newer package.json); do
    "$CHECKOUT/node_modules/.bin/esbuild" "$file" | sed 's/[.]ts";$/.js";/' > "dist/\${file%.ts}.js"
  done
  exec node "$CHECKOUT/dist/harness/dev/build/writeArchive.js"
fi
case $1 in
  ci) [ -d dist ] && npm install $DEPENDENCIES express pg && ln -sf ../../dist/harness/cli.js node_modules/.bin/ironfleet ;;
  pack) ls ironfleet-*.tgz ;;
  install)
    mkdir -p node_modules/.bin
    for name in "\${@:2}"; do
      case $name in
        -*) ;;
        *.tgz)
          [ -f "$name" ] || { echo "There is no file $name"; exit 1; }
          # Unpacking thousands of files is slow, so take them from the previous page.
          mv ../project-*/node_modules/ironfleet node_modules 2> /dev/null ||
            { tar -xzf "$name" -C node_modules && mv node_modules/{package,ironfleet}; }
          ln -s ../ironfleet/dist/harness/cli.js node_modules/.bin/ironfleet
          npm install $DEPENDENCIES ;;
        *) link "\${name%@[0-9]*}" ;;
      esac
    done ;;
  *) PATH=\${PATH#*:} exec npm "$@" ;;
esac
`;

const NPX = `#!/usr/bin/env bash
npm_lifecycle_script=$1 exec "node_modules/.bin/$1" "\${@:2}"
`;

const UNPACK = `set -e
tar -xzf ironfleet-*.tgz --strip-components=1
git init --quiet && git add impl protocol
npm ci`;

const INSTALL = `echo '{ "type": "module" }' > package.json && npm install ../ironfleet/ironfleet-*.tgz`;

/** Packs the package in `folder`. Returns a function that creates a project there, with or without the package. */
export function packForExamples(folder: string): (options: { install: boolean }) => Workspace {
  const { dependencies }: { dependencies: object } = JSON.parse(
    readFileSync(join(ROOT, 'package.json'), 'utf8'),
  );
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  writeFileSync(join(bin, 'npm'), NPM, { mode: 0o755 });
  writeFileSync(join(bin, 'npx'), NPX, { mode: 0o755 });
  const env = {
    HOME: process.env['HOME'],
    TMPDIR: process.env['TMPDIR'],
    PATH: `${bin}:${process.env['PATH']}`,
    NO_COLOR: '1',
    npm_config_update_notifier: 'false',
    CHECKOUT: ROOT,
    DEPENDENCIES: Object.keys(dependencies).join(' '),
  };
  const clone = join(folder, 'ironfleet');
  packBuild(clone);
  execFileSync('bash', ['--norc', '-c', UNPACK], { cwd: clone, env });
  return ({ install }) => {
    const project = mkdtempSync(join(folder, 'project-'));
    if (install) execFileSync('bash', ['--norc', '-c', INSTALL], { cwd: project, env });
    return { project, clone, env };
  };
}
