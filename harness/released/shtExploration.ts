/** # Released names of what explores the hash table, as `explore` does for all systems now. */
import {
  type ExploreInstanceOptions,
  exploreInstance as exploreAny,
} from '../search/explorer/exploreInstance.ts';
import { summary as summaryOf, systemReportJson } from '../search/explorer/systemReport.ts';
import { shtInstance } from '../services/sht/explorer/exploration.ts';
import type { ShtInstance } from '../services/sht/explorer/instance.ts';
import {
  type ShtModelOptions,
  type ShtModel as ShtSystem,
  shtModel,
} from '../services/sht/explorer/model.ts';

export { hasCounterexample } from '../search/explorer/exploreInstance.ts';
export { instanceReport } from '../search/explorer/systemReport.ts';
export { refinementOf } from '../services/sht/explorer/model.ts';

export type Explored = ReturnType<typeof exploreInstance>;

export const exploreInstance = (
  instance: ShtInstance,
  options: ExploreInstanceOptions & ShtModelOptions = {},
) => ({ ...exploreAny(shtInstance(instance, options), options), instance });

export const summary = (all: readonly ReturnType<typeof exploreAny>[], notBegun = 0): string =>
  summaryOf(all, { notBegun });

export const shtReportJson = systemReportJson;

/** What `new` gives is what the function returns. */
export const ShtModel = function model(instance: ShtInstance, options?: ShtModelOptions) {
  return shtModel(instance, options);
} as unknown as new (
  instance: ShtInstance,
  options?: ShtModelOptions,
) => ShtSystem;
