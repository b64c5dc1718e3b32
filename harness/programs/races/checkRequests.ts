/** # Validates the `requests` of a description */

import { z } from '../../../impl/zod.ts';
import { isInstance } from '../../../spec/framework/realms.ts';
import { formatIndex, parseRequest, type RequestsDescription } from './requests.ts';

export const MAX_SETTLE_MS = 600_000;
const list = z.array(z.unknown()).max(100);

export const REQUESTS = z.strictObject({
  to: z.string(),
  setup: list.optional(),
  concurrent: list,
  after: list.optional(),
  compare: z
    .custom(
      (value) => value === 'status' || value === 'body' || typeof value === 'function',
      "expected 'status', 'body' or a function",
    )
    .optional(),
  retryable: z
    .array(
      z.union(
        [z.int().min(400).max(599), z.string().min(1)],
        'expected a status from 400 to 599, or the text of an error',
      ),
    )
    .optional(),
  ignore: z.array(z.string().min(1)).optional(),
  settle: z.int().min(1).max(MAX_SETTLE_MS).optional(),
  strict: z.boolean().optional(),
});

export const ONLY_CRASHES_WITH_REQUESTS =
  '`requests` are checked without faults, or with `crash` alone; for other faults, describe `clients`';

export const hasOtherFaults = (kinds: readonly string[] = []): boolean =>
  kinds.some((kind) => kind !== 'crash');

/** Returns the host of `to` in its original case, which `URL` would convert to lower case. */
export const serverOf = ({ to }: RequestsDescription): string | undefined =>
  URL.canParse(to) ? /^http:\/\/([\w.-]+)(?::\d+)?(?:\/[^?#]*)?$/.exec(to)?.[1] : undefined;

export function checkRequests(
  requests: RequestsDescription,
  reject: (message: string) => never,
): void {
  if (requests.concurrent.length === 0) {
    reject(
      `\`requests.concurrent\` is empty; add the requests that may overlap, such as 'POST /signup {"email":"a@b.c"}'`,
    );
  }
  for (const part of ['setup', 'concurrent', 'after'] as const) {
    for (const [index, described] of (requests[part] ?? []).entries()) {
      try {
        if (typeof described !== 'function') parseRequest(described);
      } catch (error) {
        reject(
          `${formatIndex({ part, index })}: ${isInstance(error, Error) ? error.message : error}`,
        );
      }
    }
  }
}
