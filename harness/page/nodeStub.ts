/** # Browser shims for the modules that need Node */
import { pathToFileURL } from 'node:url';

/**
 * Returns the source of a module with the same exports. Its functions do nothing while modules load, so that a module
 * may create objects that the stepper never uses. Later they throw. If there is a `shim`, the exports of that file are real.
 */
export async function nodeStub(id: string, shim?: string): Promise<string> {
  const real = shim === undefined ? {} : await import(pathToFileURL(shim).href);
  const names = Object.keys(await import(id)).filter(
    (name) => name !== 'default' && !(name in real),
  );
  return `let isLoaded = false;
Promise.resolve().then(() => { isLoaded = true; });
function unavailable() {
  if (isLoaded) throw new Error(${JSON.stringify(`${id} is not available in a browser`)});
}
${shim === undefined ? '' : `export * from ${JSON.stringify(shim)};`}
export { ${names.map((name) => `unavailable as ${name}`).join(', ')} };
export default new Proxy(unavailable, { get: (target, key) => target[key] ?? unavailable });`;
}
