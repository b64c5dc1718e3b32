/**
 * # Entry point of the interactive stepper
 *
 * Used by the documentation pages. Must be bundled with the plugin in `../browserShims.ts`.
 */

import { StepView } from '../../../page/browser/view.ts';
import type { SteppedSystem } from '../../../page/stepper/steppedSystem.ts';
// `stepper.test.ts` finds them.
import demonstrations from './__snapshots__/demonstrations.snap?raw';

const SYSTEMS: Readonly<Record<'lock' | 'paxos', () => Promise<SteppedSystem>>> = {
  lock: async () => (await import('./lock.ts')).lock,
  paxos: async () => (await import('./paxos.ts')).paxos,
};

/** The site changes pages without a reload, so a reader who comes back finds the same steps. */
const views = new Map<keyof typeof SYSTEMS, StepView>();

/** Renders a stepper for the system into `container`. */
export async function startStepping(
  container: HTMLElement,
  system: keyof typeof SYSTEMS,
): Promise<void> {
  const root = container.shadowRoot ?? container.attachShadow({ mode: 'open' });
  const view =
    views.get(system) ?? new StepView(await SYSTEMS[system](), JSON.parse(demonstrations)[system]);
  views.set(system, view);
  view.showIn(root);
}
