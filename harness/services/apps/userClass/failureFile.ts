/** # The failure file of a service class */
import { writeFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { firstIssue } from '../../../../impl/support/firstIssue.ts';
import { withSlashes } from '../../../../impl/support/slashes.ts';
import { UsageError } from '../../../../impl/support/usageError.ts';
import { z } from '../../../../impl/zod.ts';
import { ofBytes, toBytes } from '../../../../refinement/framework/byteStrings.ts';
import type { Sequence } from './transcript.ts';

export const CLASS_FAILURE_FORMAT = 'ironfleet-service-failure';

export interface ClassFailure {
  readonly module: string;
  readonly previous?: string | undefined;
  readonly findings: readonly { readonly check: string; readonly events: Sequence }[];
}

const eventSchema = z.union([
  z.object({ type: z.literal('restore') }),
  z.object({
    type: z.literal('ask'),
    request: z.string().transform(ofBytes),
    isMalformed: z.boolean().default(false),
  }),
]);

export const classFailureSchema = z.object({
  version: z.literal(1),
  module: z.string(),
  previous: z.string().optional(),
  findings: z.array(z.object({ check: z.string(), events: z.array(eventSchema) })).min(1),
});

/** A request becomes a string with one character for each byte. */
export const eventsAsJson = (events: Sequence): readonly object[] =>
  events.map((event) =>
    event.type === 'ask' ? { ...event, request: toBytes(event.request) } : event,
  );

export function writeClassFailure(
  path: string,
  { module, previous, findings }: ClassFailure,
): void {
  const fromFile = (target: string) => withSlashes(relative(dirname(path), target));
  const content = {
    format: CLASS_FAILURE_FORMAT,
    version: 1,
    module: fromFile(module),
    previous: previous && fromFile(previous),
    findings: findings.map(({ check, events }) => ({ check, events: eventsAsJson(events) })),
  };
  try {
    writeFileSync(path, `${JSON.stringify(content, undefined, 1)}\n`);
  } catch (error) {
    throw new UsageError(
      `could not write the counterexample to ${path}: ${(error as Error).message}`,
    );
  }
}

export function parseClassFailure(path: string, content: unknown): ClassFailure {
  const { data, error } = classFailureSchema.safeParse(content);
  if (error) throw new UsageError(`${path} is not a failure file: ${firstIssue(error)}`);
  const locate = (target: string) => resolve(dirname(path), target);
  return { ...data, module: locate(data.module), previous: data.previous && locate(data.previous) };
}
