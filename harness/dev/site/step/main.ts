/**
 * # Entry point of the interactive stepper
 *
 * Used by the documentation pages. Must be bundled with the plugin in `../browserShims.ts`.
 */
import type { SteppedSystem } from './steppedSystem.ts';
import { StepView } from './view.ts';

const SYSTEMS: Readonly<Record<'lock' | 'paxos', () => Promise<SteppedSystem>>> = {
  lock: async () => (await import('./lock.ts')).lock,
  paxos: async () => (await import('./paxos.ts')).paxos,
};

/** Renders a stepper for the system into `container`. */
export async function startStepping(
  container: HTMLElement,
  system: keyof typeof SYSTEMS,
): Promise<void> {
  const root = container.shadowRoot ?? container.attachShadow({ mode: 'open' });
  new StepView(root, await SYSTEMS[system]());
}
