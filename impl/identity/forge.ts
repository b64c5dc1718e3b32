/** The build replaces this module by a bundle; see `harness/released/writeBundles.ts`. */
export { default as forge } from 'node-forge';
