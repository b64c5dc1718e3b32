/** # The script of a description's page */
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { byId } from '../../reports/report/browser/dom.ts';
import type { Script } from '../stepper/demonstration.ts';
import { describedSystem } from '../stepper/describedSystem.ts';
import { Stepper } from '../stepper/stepper.ts';
import { StepView } from './view.ts';

/** Starts the stepper. Without a document, returns a function that replays scripts, with which the command tests it. */
export function start(
  system: CompiledSystem,
): ((rule: string, script: Script) => void) | undefined {
  // A location in the bundle means nothing to a reader.
  Object.assign(Error, { stackTraceLimit: 0 });
  if (typeof document === 'undefined')
    return (rule, script) =>
      void new Stepper(describedSystem(system, []), rule, script.settings).replay(script);
  const { sources, demonstrations } = JSON.parse(byId('data').textContent);
  const view = new StepView(describedSystem(system, sources), demonstrations);
  view.showIn(byId('stepper').attachShadow({ mode: 'open' }));
  const contents = byId('contents');
  contents.toggleAttribute('open', matchMedia('(min-width: 1000px)').matches);
  return undefined;
}
