/** The part of node-forge that every client needs. The build bundles only that; see `harness/dev/build/writeBundles.ts`. */
import forge from 'node-forge';

export const { asn1 } = forge;
