import { z } from '../zod.ts';

/** Formats the first issue of a validation error as `path: message`. The path is omitted at the root. */
export function firstIssue(error: z.ZodError): string {
  const [issue] = error.issues;
  const path = z.core.toDotPath(issue?.path ?? []);
  return `${path === '' ? '' : `${path}: `}${issue?.message ?? 'wrong shape'}`;
}
