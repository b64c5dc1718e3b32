/** # Released adapters for exploring RSL, superseded by the generic `explore` */
import {
  type ExploreInstanceOptions,
  exploreInstance as exploreAny,
} from '../search/explorer/exploreInstance.ts';
import { summary as summaryOf, systemReportJson } from '../search/explorer/results/systemReport.ts';
import {
  type SizedPart as Instance,
  type RslInstanceOptions,
  rslInstance,
} from '../services/rsl/explorer/exploration.ts';

export { hasCounterexample } from '../search/explorer/exploreInstance.ts';
export { instanceReport } from '../search/explorer/results/systemReport.ts';
export { INSTANCES } from '../services/rsl/explorer/exploration.ts';
export type { Instance };

export type Explored = ReturnType<typeof exploreInstance>;

export const exploreInstance = (
  instance: Instance,
  options: ExploreInstanceOptions & RslInstanceOptions = {},
) => ({ ...exploreAny(rslInstance(instance, options), options), ...instance });

export const summary = (all: readonly Explored[], notStarted = 0): string =>
  summaryOf(all, { notBegun: notStarted });

export const rslReportJson = systemReportJson;
