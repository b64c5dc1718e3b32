/** # What programs tell the specification */

/** The simulator has a function under this name. A program may use another copy of this package. */
export const OBSERVER = Symbol.for('ironfleet.observe');

/**
 * Tells the specification that something has happened: `observe('charged', { job: 7 })`. The value is copied, as by
 * `structuredClone`. Outside of a simulation this does nothing.
 */
export function observe(name: string, value?: unknown): void {
  Reflect.get(globalThis, OBSERVER)?.(name, value);
}
