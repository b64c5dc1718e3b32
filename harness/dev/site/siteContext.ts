import type { Explanations } from './explanations.ts';
import type { Sources } from './sources.ts';

/** The context in which pages are rendered. */
export interface SiteContext {
  readonly sources: Sources;
  readonly explanations: Explanations;
  /** The URL path under which the site is served. */
  readonly base: string;
  /** The output folder for static assets. */
  readonly publicFolder: string;
}
