/** # The namespace objects that `import` returns */
import type { Exports } from './commonJs.ts';
import type { PlainImport } from './namespaceImports.ts';

const commonJsNamespaces = new WeakSet<Exports>();

export function namespaceOf(exports: Exports): Exports {
  const namespace = Object.defineProperty({ default: exports }, '__esModule', { value: true });
  for (const name of Object.keys(Object(exports))) {
    if (!Object.hasOwn(namespace, name))
      Object.defineProperty(namespace, name, { enumerable: true, get: () => exports[name] });
  }
  commonJsNamespaces.add(namespace);
  return namespace;
}

/** Returns what `require` would; see `namespaceImports.ts`. */
export function withoutNamespace(namespace: Exports, kind: PlainImport): unknown {
  const isWrapper =
    kind === 'callable'
    && typeof namespace === 'object'
    && typeof namespace['default'] === 'function';
  return isWrapper || commonJsNamespaces.has(namespace) ? namespace['default'] : namespace;
}

/** Defines the exports of a module with a top-level `await`. Returns the function with which its body binds them. */
export function declareExports(
  exports: Exports,
  names: readonly string[],
): (bindings: Exports) => void {
  let bound: Exports | undefined;
  Object.defineProperty(exports, '__esModule', { value: true });
  for (const name of names) {
    const get = (): unknown => {
      if (bound) return bound[name];
      throw new ReferenceError(`Cannot access '${name}' before initialization`);
    };
    Object.defineProperty(exports, name, { enumerable: true, get });
  }
  return (bindings) => {
    bound = bindings;
  };
}
