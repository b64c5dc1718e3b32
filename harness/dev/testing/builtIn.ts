/** # The built-in systems, loaded eagerly, for tests */

import type { AnyCampaignService } from '../../campaign/services.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { system as lock } from '../../servers/lock.ts';
import { system as sht } from '../../servers/sht.ts';
import { system as rsl } from '../../services/rsl/system.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import {
  checkTracesOf,
  type TracedServices,
  type TraceProgress,
  type TraceReport,
} from '../../traces/checkTraces.ts';

const SYSTEMS: Readonly<Record<string, System>> = { lock, rsl, sht };

/** Throws a RangeError if there is no service of this name, or not at this level. */
export function serviceNamed(name: string, level?: Level): AnyCampaignService {
  const system = Object.hasOwn(SYSTEMS, name) ? SYSTEMS[name] : undefined;
  if (system !== undefined) return campaignAt(system, level);
  const known = Object.keys(SYSTEMS).join(', ');
  throw new RangeError(`there is no service "${name}"; choose one of: ${known}`);
}

export const TRACED_SERVICES: TracedServices = { ...lock.traces, ...rsl.traces, ...sht.traces };

export const checkTraces = (
  paths: readonly string[],
  allowTorn?: boolean,
  progress?: TraceProgress,
  progressBytes?: number,
): TraceReport => checkTracesOf(TRACED_SERVICES, paths, allowTorn, progress, progressBytes);
