/** # A page that explains a scripted behaviour step by step */
import type { ScriptedBehaviour, ScriptStep } from './script.ts';

export interface Walkthrough {
  /** Markdown, and steps that become a table. The diagram follows the last part. */
  readonly parts: readonly (string | readonly ScriptStep[])[];
  /** Markdown after the diagram. */
  readonly conclusion: string;
  run(steps: readonly ScriptStep[]): ScriptedBehaviour;
}

export const stepsOf = ({ parts }: Walkthrough): readonly ScriptStep[] =>
  parts.flatMap((part) => (typeof part === 'string' ? [] : part));
