/**
 * # Build script: bundles two packages, and the commands that must start quickly
 *
 * The packages are re-exported by modules of `impl/`, whose compiled files this replaces by bundles.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildOptions, build, type Plugin } from 'esbuild';

const root = fileURLToPath(new URL('../../../..', import.meta.url));

/**
 * Node's loader spends most of its time per file, and two thirds of zod's files translate its messages. Every thread
 * and every client loads zod.
 */
const englishOnly: Plugin = {
  name: 'English only',
  setup: ({ onLoad }) =>
    onLoad({ filter: /locales.index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js';",
    })),
};

/** node-forge calls `require('crypto')`, which fails if a user bundles the client as an ES module. */
const importCrypto: Plugin = {
  name: 'import crypto',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^crypto$/ }, ({ path }) => ({ path, namespace: 'imported' }));
    onLoad({ filter: /^crypto$/, namespace: 'imported' }, () => ({
      contents: "export * from 'node:crypto';",
    }));
  },
};

/** A client writes its certificate with ASN.1, which is a tenth of node-forge. */
const asn1Only: Plugin = {
  name: 'ASN.1 only',
  setup: ({ onLoad }) =>
    onLoad({ filter: /node-forge.lib.index\.js$/ }, () => ({
      contents: "module.exports = { asn1: require('./asn1') };",
    })),
};

/** Omits the modules that only other commands than `kv`, `sht` and `counter` load. */
const storeCommandsOnly: Plugin = {
  name: 'store commands only',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\./ }, ({ kind, importer, path }) => {
      const isOptional =
        kind === 'dynamic-import' && /(?:main|runCommand|thread)\.js$/.test(importer);
      return isOptional && path !== './operate/store.js' ? { external: true } : undefined;
    }),
};

/**
 * Leaves packages outside the bundle, except commander. They are required when they are needed: an `import` would be
 * hoisted, and would evaluate the lazy exports of Node's own modules. The bundle of node-forge is too large to parse.
 */
const requirePackages: Plugin = {
  name: 'require packages',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^[\w@]/ }, ({ kind, path }) => {
      if (path === 'commander') return undefined;
      return kind === 'require-call' ? { external: true } : { path, namespace: 'required' };
    });
    onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
    onLoad({ filter: /identity.forge\.js$/ }, () => ({
      contents: "export const forge = require('node-forge');",
    }));
  },
};

const DEFINE_REQUIRE = `import { createRequire } from 'node:module';
const require = createRequire(import.meta.url);`;

const OPTIONS: BuildOptions = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  format: 'esm',
  minifyWhitespace: true,
  lineLimit: 200,
};

const licenceOf = (name: string): string =>
  `/*! ${name}\n${readFileSync(join(root, 'node_modules', name, 'LICENSE'), 'utf8')}*/`;

async function bundle(name: string, module: string, plugin: Plugin): Promise<void> {
  await build({
    ...OPTIONS,
    entryPoints: [`${module}.ts`],
    outfile: `dist/${module}.js`,
    banner: { js: licenceOf(name) },
    plugins: [plugin],
  });
}

await bundle('zod', 'impl/zod', englishOnly);
await bundle('node-forge', 'impl/identity/forge', importCrypto);
await bundle('node-forge', 'impl/identity/forgeAsn1', asn1Only);

// See `harness/cli.ts`. The depth of the folder matters: `impl/support/version.ts` reads a file by a relative path.
await build({
  ...OPTIONS,
  entryPoints: ['./dist/harness/main.js'],
  outfile: 'dist/harness/commands/bundle.js',
  banner: { js: `${licenceOf('commander')}\n${DEFINE_REQUIRE}` },
  plugins: [storeCommandsOnly, requirePackages],
});
