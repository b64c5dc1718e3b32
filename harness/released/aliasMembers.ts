/** # Released names of class members, at run time */

/** Adds each released name to the class, as an alias of the member that it maps to. */
export function aliasMembers(
  { prototype }: { readonly prototype: object },
  names: Readonly<Record<string, string>>,
): void {
  for (const [releasedName, name] of Object.entries(names)) {
    const descriptor = Object.getOwnPropertyDescriptor(prototype, name);
    if (typeof descriptor?.value === 'function') {
      // The current name delegates to the released one, so that a subclass can still override that.
      Object.defineProperty(prototype, releasedName, descriptor);
      Object.defineProperty(prototype, name, {
        value(this: object, ...args: unknown[]): unknown {
          return Reflect.apply(Reflect.get(this, releasedName), this, args);
        },
      });
    } else {
      Object.defineProperty(prototype, releasedName, {
        configurable: true,
        get(this: Record<string, unknown>): unknown {
          return this[name];
        },
        set(this: Record<string, unknown>, value: unknown): void {
          this[name] = value;
        },
      });
    }
  }
}
