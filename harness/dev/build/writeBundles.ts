/**
 * # Build script: bundles two packages
 *
 * They are re-exported by modules of `impl/`, whose compiled files this replaces by bundles.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';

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

async function bundle(name: string, module: string, plugin: Plugin): Promise<void> {
  const manifest = import.meta.resolve(`${name}/package.json`);
  const licence = readFileSync(new URL('LICENSE', manifest), 'utf8');
  await build({
    absWorkingDir: root,
    entryPoints: [`${module}.ts`],
    outfile: `dist/${module}.js`,
    bundle: true,
    platform: 'node',
    format: 'esm',
    minifyWhitespace: true,
    lineLimit: 200,
    banner: { js: `/*! ${name}\n${licence}*/` },
    plugins: [plugin],
  });
}

await bundle('zod', 'impl/zod', englishOnly);
await bundle('node-forge', 'impl/identity/forge', importCrypto);
await bundle('node-forge', 'impl/identity/forgeAsn1', asn1Only);
