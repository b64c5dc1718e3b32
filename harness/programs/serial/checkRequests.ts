/** # What can be wrong with the `requests` of a description */
import { z } from 'zod';
import { formatIndex, parseRequest, type Requests } from './requests.ts';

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
  retryable: z.array(z.int().min(400).max(599)).optional(),
  settle: z.int().min(1).max(600_000).optional(),
});

export const NO_FAULTS_WITH_REQUESTS =
  '`requests` are checked without faults, since a request that a fault interrupts may take effect in part; for faults, describe `clients`';

/** The host of `to`, as it is written: a URL would have it in lower case. */
export const serverOf = ({ to }: Requests): string | undefined =>
  URL.canParse(to) ? /^http:\/\/([\w.-]+)(?::\d+)?(?:\/[^?#]*)?$/.exec(to)?.[1] : undefined;

export function checkRequests(requests: Requests, refuse: (what: string) => never): void {
  if (requests.concurrent.length === 0) {
    refuse(
      `\`requests.concurrent\` is empty; add the requests that may overlap, such as 'POST /signup {"email":"a@b.c"}'`,
    );
  }
  for (const part of ['setup', 'concurrent', 'after'] as const) {
    for (const [index, described] of (requests[part] ?? []).entries()) {
      try {
        if (typeof described !== 'function') parseRequest(described);
      } catch (error) {
        refuse(
          `${formatIndex({ part, index })}: ${error instanceof Error ? error.message : error}`,
        );
      }
    }
  }
}
