/** # The script of a description's page */
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { byId } from '../../reports/report/browser/dom.ts';
import { describedSystem } from '../stepper/describedSystem.ts';
import { sampleSteps } from '../stepper/sampleSteps.ts';
import { StepView } from './view.ts';

/** Starts the stepper. Without a document, returns sample steps instead, with which the command tests the script. */
export function start(system: CompiledSystem): (() => readonly string[]) | undefined {
  if (typeof document === 'undefined') return () => sampleSteps(describedSystem(system, []));
  const sources = JSON.parse(byId('sources').textContent);
  const view = new StepView(describedSystem(system, sources));
  view.showIn(byId('stepper').attachShadow({ mode: 'open' }));
  const contents = byId('contents');
  contents.toggleAttribute('open', matchMedia('(min-width: 1000px)').matches);
  return undefined;
}
