import { sep } from 'node:path';

/** A path as it is compared or stored, so that it means the same on every system. */
export const withSlashes = (path: string): string => path.replaceAll(sep, '/');
