/** The build replaces this module by a bundle; see `harness/dev/build/writeBundles.ts`. */
export { default as forge } from 'node-forge';
