/** # Reports events from programs to the specification */

/**
 * Key of the simulator's global callback. It is a registered symbol because a program may use another copy of this
 * package.
 */
export const OBSERVER = Symbol.for('ironfleet.observe');

/**
 * Reports an event to the specification: `observe('charged', { job: 7 })`. The value is copied, as by
 * `structuredClone`. Outside a simulation this does nothing.
 */
export function observe(name: string, value?: unknown): void {
  Reflect.get(globalThis, OBSERVER)?.(name, value);
}
