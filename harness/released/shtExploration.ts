/** # Released adapters for exploring SHT, superseded by the generic `explore` */
import {
  type ExploreInstanceOptions,
  exploreInstance as exploreAny,
} from '../search/explorer/exploreInstance.ts';
import { summary as summaryOf, systemReportJson } from '../search/explorer/results/systemReport.ts';
import { shtInstance } from '../services/sht/explorer/exploration.ts';
import type { ShtInstance } from '../services/sht/explorer/instance.ts';
import {
  type ShtModelOptions,
  type ShtModel as ShtSystem,
  shtModel,
} from '../services/sht/explorer/model.ts';

export { hasCounterexample } from '../search/explorer/exploreInstance.ts';
export { instanceReport } from '../search/explorer/results/systemReport.ts';
export { refinementOf } from '../services/sht/explorer/model.ts';

export type Explored = ReturnType<typeof exploreInstance>;

export const exploreInstance = (
  instance: ShtInstance,
  options: ExploreInstanceOptions & ShtModelOptions = {},
) => ({ ...exploreAny(shtInstance(instance, options), options), instance });

export const summary = (all: readonly ReturnType<typeof exploreAny>[], notStarted = 0): string =>
  summaryOf(all, { notBegun: notStarted });

export const shtReportJson = systemReportJson;

/** Makes `shtModel` callable with `new`, which yields the function's return value. */
export const ShtModel = function model(instance: ShtInstance, options?: ShtModelOptions) {
  return shtModel(instance, options);
} as unknown as new (
  instance: ShtInstance,
  options?: ShtModelOptions,
) => ShtSystem;
