/** # Browser shims for Node's built-in modules */

/**
 * Returns the source of a module with the same exports. Its functions do nothing while modules load, so that a module
 * may create objects that the stepper never uses. Later they throw.
 */
export async function nodeStub(id: string): Promise<string> {
  const names = Object.keys(await import(id)).filter((name) => name !== 'default');
  return `let isLoaded = false;
Promise.resolve().then(() => { isLoaded = true; });
function unavailable() {
  if (isLoaded) throw new Error(${JSON.stringify(`${id} is not available in a browser`)});
}
export { ${names.map((name) => `unavailable as ${name}`).join(', ')} };
export default new Proxy(unavailable, { get: (target, key) => target[key] ?? unavailable });`;
}
