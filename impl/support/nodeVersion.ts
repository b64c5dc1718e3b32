/** # The version of Node that commands and servers need. npm only warns about `engines`. */

const MIN_NODE = 26;

/** Deno and Bun name a version of Node of their own choice. */
export const IS_NODE = !('Deno' in globalThis || 'Bun' in globalThis);

/** Returns an error message if this Node is too old. */
export const outdatedNodeMessage = (): string | undefined =>
  IS_NODE && Number.parseInt(process.versions.node, 10) < MIN_NODE
    ? `ironfleet needs Node ${MIN_NODE} or newer, but ${process.execPath} is ${process.version}. Install it, and run the command again.`
    : undefined;
