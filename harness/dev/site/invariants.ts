/** # Extracts the services' invariants from their source files */
import { invariantModules } from './readingOrder.ts';
import type { Sources } from './sources.ts';
import type { Span } from './syntax.ts';

export const SERVICES = ['lock', 'rsl', 'sht'] as const;
export type DocumentedService = (typeof SERVICES)[number];

export interface Invariant {
  /** Such as R7. */
  readonly number: string;
  readonly service: DocumentedService;
  readonly path: string;
  /** The comment that states it. */
  readonly doc: Span;
}

export const isInvariantNumber = (name: string): boolean => /^[A-Z]\d+$/.test(name);

/** Returns a service's invariants, sorted by number. */
export function invariantsOf(service: DocumentedService, sources: Sources): readonly Invariant[] {
  return invariantModules(`refinement/${service}`, (path) => sources.module(path))
    .flatMap((path) => {
      const module = sources.module(path);
      return module.declarations
        .flatMap(({ entries }) => entries)
        .filter(({ name }) => isInvariantNumber(name))
        .map(({ name, doc }) => {
          if (doc === undefined) throw new Error(`${path}: ${name} has no doc comment`);
          return { number: name, service, path, doc };
        });
    })
    .sort((a, b) => a.number.localeCompare(b.number, 'en', { numeric: true }));
}
