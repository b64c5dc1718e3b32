/** # Limits the runs of a shrinker, whose candidates may reach a step that never returns */
import type { Behaviours } from './behaviour/behaviour.ts';
import { type BehaviourOutcome, endOf } from './behaviour/outcome.ts';
import { unlessStopped } from './search.ts';
import { type AnyCampaignService, defaultConfigFor } from './services.ts';

export interface RunLimits {
  readonly signal?: Pick<AbortSignal, 'aborted'> | undefined;
  readonly stepTimeoutMs?: number | undefined;
}

/** `outcome` is that of the failing behaviour in `config`. An aborted run counts as having no violation. */
export function withLimits(
  service: AnyCampaignService,
  config: unknown,
  outcome: BehaviourOutcome,
  limits: RunLimits,
): Pick<AnyCampaignService, 'behaviours' | 'usual'> {
  const stopped = { ...outcome, ...endOf(undefined) };
  const limited = ({ unchecked, ...inner }: Behaviours): Behaviours => ({
    ...inner,
    ...(unchecked && { unchecked: () => limited(unchecked()) }),
    run: (plan, options) =>
      unlessStopped(() => inner.run(plan, { ...options, ...limits })) ?? stopped,
    replay: (shorter, options) =>
      unlessStopped(() => inner.replay(shorter, { ...options, ...limits })) ?? stopped,
  });
  return {
    usual: defaultConfigFor(service, config),
    behaviours: (simpler) => limited(service.behaviours(simpler)),
  };
}
