/** # Reports events from programs to the specification */

/**
 * The key of the simulator's global callback, which {@link observe} calls. It is a registered symbol because a program
 * may use another copy of this package.
 * @example const isSimulated = OBSERVER in globalThis;
 */
export const OBSERVER = Symbol.for('ironfleet.observe');

/**
 * Reports an event from a program under test to the function of that name in `spec.next`. The value is copied, as by
 * `structuredClone`. Outside a simulation this does nothing.
 * @example observe('charged', { job: 7 });
 */
export function observe(name: string, value?: unknown): void {
  Reflect.get(globalThis, OBSERVER)?.(name, value);
}
