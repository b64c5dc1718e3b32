/**
 * # What stands in for Node's modules in a browser
 *
 * Steps of a small system need none of it: its states fit in memory, and its sources are in the bundle.
 */
const missing = (): never => {
  throw new Error('this is only there in Node');
};

export {
  missing as closeSync,
  // biome-ignore lint/style/noDefaultExport: Node's modules have one.
  missing as default,
  missing as dirname,
  missing as existsSync,
  missing as fileURLToPath,
  missing as join,
  missing as mkdtempSync,
  missing as openSync,
  missing as promiseHooks,
  missing as readdirSync,
  missing as readFileSync,
  missing as readlinkSync,
  missing as readSync,
  missing as relative,
  missing as rmSync,
  missing as Session,
  missing as sep,
  missing as syncBuiltinESMExports,
  missing as tmpdir,
  missing as writeSync,
};

// These two are made when their module is loaded.
export const createContext = (): undefined => undefined;
export class Script {}
