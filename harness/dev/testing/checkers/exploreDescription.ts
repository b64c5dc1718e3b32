/** # Model checking a system description in a test */
import type { ExploredInstance } from '../../../explorer/exploration.ts';
import { type ExploreInstanceOptions, exploreInstance } from '../../../explorer/exploreInstance.ts';
import { instanceReport, summary } from '../../../explorer/results/systemReport.ts';
import { defineSystem } from '../../../models/defineSystem.ts';

/** Explores the first instance of a description, which by default has two hosts and no messages. */
export async function exploreDescription(description: object, options?: ExploreInstanceOptions) {
  const system = defineSystem({ name: 'tested', hosts: 2, messages: {}, ...description } as never);
  const [instance] = (await system.exploration()).instances({});
  const result = exploreInstance(instance as ExploredInstance, options);
  return {
    ...result,
    report: instanceReport(result),
    verdict: summary([result]).split('\n').at(-1),
  };
}
