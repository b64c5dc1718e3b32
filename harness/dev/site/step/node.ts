/**
 * # Browser shim for Node's built-in modules
 *
 * The stepper never calls them: its states fit in memory, and its sources are in the bundle.
 */
const unavailable = (): never => {
  throw new Error('this function is only available in Node');
};

export {
  unavailable as closeSync,
  // biome-ignore lint/style/noDefaultExport: Node's modules have one.
  unavailable as default,
  unavailable as dirname,
  unavailable as existsSync,
  unavailable as fileURLToPath,
  unavailable as join,
  unavailable as randomUUID,
  unavailable as openSync,
  unavailable as promiseHooks,
  unavailable as readdirSync,
  unavailable as readFileSync,
  unavailable as readlinkSync,
  unavailable as readSync,
  unavailable as relative,
  unavailable as unlinkSync,
  unavailable as Session,
  unavailable as sep,
  unavailable as syncBuiltinESMExports,
  unavailable as tmpdir,
  unavailable as writeSync,
};

// These two are called at import time, so they must not throw.
export const createContext = (): undefined => undefined;
export class Script {}
