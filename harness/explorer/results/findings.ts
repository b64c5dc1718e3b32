/**
 * # The explorer's results for one instance (a small configuration), in a form that can be sent between threads
 *
 * They comprise the text and JSON reports, the statistics for the summary, and the record of the counterexample.
 */

import { InsertionOrderMap } from '../../../spec/framework/insertionOrderMap.ts';
import { kindOf, notDataError } from '../../../spec/framework/kind.ts';
import { Log } from '../../../spec/framework/log.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { type ContainerEntry, contentsOf, mapParts } from '../../simulator/mutation/contents.ts';
import type { InstanceResult } from '../exploreInstance.ts';
import type { PathStep } from '../simulatedPath.ts';
import { pathOf } from '../simulatedPath.ts';
import { recordOfExplored } from './modelRecorder.ts';
import {
  type BriefInstanceReport,
  briefInstanceReport,
  type InstanceStatistics,
  instanceJson,
  instanceReport,
} from './systemReport.ts';

export interface InstanceFindings {
  readonly figures: InstanceStatistics;
  /** Lines that describe the instance. */
  readonly about: readonly string[];
  readonly report: string;
  /** The report without the description. */
  readonly shortReport: string;
  readonly brief: BriefInstanceReport;
  readonly json: object;
  /** The configuration and the steps with which the simulator repeats a violation of safety, if it can. */
  readonly simulated: { readonly config: unknown; readonly path: readonly PathStep[] } | undefined;
  /** The record of the counterexample, encoded by {@link toCloneable}. */
  readonly record: unknown;
}

export function findingsOf(system: string, explored: InstanceResult): InstanceFindings {
  const { instance, model, found, liveness, whyNotLiveness, standFor, notChecked } = explored;
  const { unmet, vacuous, isTooLargeForLiveness } = explored;
  const { distinctStates, seconds, coverage, bounds, counterexample, stuck } = found;
  return {
    figures: {
      instance: { name: instance.name, named: instance.named },
      model: { checks: model.checks ?? [] },
      found: {
        distinctStates,
        seconds,
        coverage,
        bounds,
        ...(counterexample && { counterexample: true }),
        ...(stuck && { stuck: true }),
      },
      standFor,
      unmet,
      liveness: liveness && {
        seconds: liveness.seconds,
        holds: liveness.holds,
        bounds: liveness.bounds,
        starved: liveness.starved ?? [],
      },
      whyNotLiveness,
      isTooLargeForLiveness,
      vacuous,
      notChecked,
    },
    about: instance.about,
    report: instanceReport(explored),
    shortReport: instanceReport(explored, true),
    brief: briefInstanceReport(explored),
    json: instanceJson(explored),
    simulated: simulatedCounterexample(explored),
    record: toCloneable(recordOfExplored(system, explored)),
  };
}

function simulatedCounterexample({ instance, model, found }: InstanceResult) {
  const { simulated, named } = instance;
  const { behaviour } = found.counterexample ?? {};
  if (simulated === undefined || named === undefined || behaviour === undefined) return undefined;
  const config = simulated.configAt?.([...model.initial()].indexOf(behaviour.initial));
  return { config, path: pathOf(model, behaviour, simulated.timesOf) };
}

/** Returns the record of the counterexample, or `undefined` if there is none. */
export const counterexampleRecord = ({ record }: InstanceFindings): BehaviourRecord | undefined =>
  fromCloneable(record) as BehaviourRecord | undefined;

// `postMessage` copies primitives, arrays, records, maps, sets and bytes, but reduces other classes to their fields. So
// logs and ordered maps are sent as tagged records.

/** No record of a protocol has a field of this name. */
const CLASS_TAG = '\0class';

/** An empty instance of each tagged class, from which others can be built. */
const CLASSES = {
  log: Log.of(),
  orderedMap: OrderedMap.empty(),
  arrivalMap: InsertionOrderMap.from([]),
};

/** A copy that `postMessage` can send. Throws a TypeError if the value is not data. */
export function toCloneable(value: unknown): unknown {
  if (kindOf(value) === undefined) throw notDataError(value);
  const tagged = Object.entries(CLASSES).find(([, sample]) => value instanceof sample.constructor);
  if (tagged === undefined) return mapParts(value, toCloneable);
  return { [CLASS_TAG]: tagged[0], entries: mapParts(contentsOf(value)?.entries, toCloneable) };
}

/** The inverse of {@link toCloneable}. */
export function fromCloneable(copy: unknown): unknown {
  if (typeof copy !== 'object' || copy === null || !(CLASS_TAG in copy))
    return mapParts(copy, fromCloneable);
  const { [CLASS_TAG]: name, entries } = copy as {
    [CLASS_TAG]: keyof typeof CLASSES;
    entries: ContainerEntry[];
  };
  return contentsOf(CLASSES[name])?.make(mapParts(entries, fromCloneable));
}
