/**
 * # Mutants of the client library of replicated services
 *
 * The service is correct, so only callers can observe these bugs.
 */

import type { CampaignOptions } from '../../../../campaign/generation/settings.ts';
import {
  IN_ORDER,
  RESPECTS_HELLO,
  SENDS_PROMPTLY,
} from '../../../../simulator/clients/connectionRules.ts';
import {
  AT_MOST_ONCE,
  NO_EFFECT_IF_UNEXECUTED,
  ONE_RESULT,
  ONLY_MEMBERS,
  REQUESTS_COMPLETE,
} from '../../clauses.ts';
import { bugsIn, killedBy, patch, type ServiceMutant } from '../../mutant.ts';

const CALL = 'impl/rsl/client/call.ts';
const CLIENT = 'impl/rsl/client/client.ts';
const ERRORS = 'impl/client/errors.ts';
const REQUESTS = 'impl/rsl/client/requestWindow.ts';
const SESSION = 'impl/rsl/client/session.ts';

/** The B7 clauses that a buggy client library violates. */
const LINEARIZABLE = 'the history is linearizable';
const COUNTER_CLAUSES = [
  AT_MOST_ONCE,
  NO_EFFECT_IF_UNEXECUTED,
  LINEARIZABLE,
  'no two increments come to the same count',
  'some increment comes to each count before more is counted',
  'the count never goes back, and an increment raises it',
];

/** A counter never overwrites an effect, and a single replica keeps counterexamples short. */
const SMALL: CampaignOptions = { hosts: 1, settings: { application: 'counter', clients: 2 } };

export const library: readonly ServiceMutant[] = [
  {
    name: 'client library: sends a request again under a new number',
    clauses: COUNTER_CLAUSES,
    options: SMALL,
    patches: [
      patch(
        SESSION,
        '    this.counters.retries++;\n',
        '    this.counters.retries++;\n    this.#requests.renumber();\n',
      ),
      patch(
        REQUESTS,
        '  /** Removes a request, whether it is queued or in flight. */\n',
        `  renumber() {
    for (const request of [...this.#numbered]) {
      if (request === undefined) continue;
      this.#numbered.replace(request.number, undefined);
      request.number = this.next;
      request.message = request.message.slice();
      request.asked = [];
      this.#numbered.push(request);
    }
  }
\n`,
      ),
    ],
  },
  ...bugsIn(SESSION, killedBy(COUNTER_CLAUSES, SMALL), {
    'client library: matches an old reply to the newest request': [
      'const request = requests.get(number);',
      'const request = requests.get(number) ?? requests.get(requests.next - 1);',
    ],
  }),
  ...bugsIn(SESSION, killedBy([NO_EFFECT_IF_UNEXECUTED, ONE_RESULT]), {
    'client library: sends a request later that was aborted before it was sent': [
      '    this.#requests.remove(request);\n    this.#notifyAbandoned([request]);',
      '',
    ],
  }),
  ...bugsIn(SESSION, killedBy(ONLY_MEMBERS, { settings: { members: true } }), {
    'client library: sends to servers that are no longer members': [
      'link.member = members.includes(server);',
      'link.member ||= members.includes(server);',
    ],
  }),
  ...bugsIn(SESSION, killedBy([SENDS_PROMPTLY, REQUESTS_COMPLETE], SMALL), {
    'client library: does not use a connection again that was full when it broke': [
      '      full: false,\n      next: this.#requests.oldest,',
      '      next: this.#requests.oldest,',
    ],
  }),
  ...bugsIn(SESSION, killedBy([IN_ORDER, SENDS_PROMPTLY], SMALL), {
    'client library: does not resend requests after a reconnection': [
      [
        'isTarget: false,\n      full: false,\n      next: this.#requests.oldest,',
        'isTarget: true,\n      full: false,',
      ],
      ['if (isTarget && !link.isTarget)', 'if (isTarget && !link.isTarget && link.connected)'],
    ],
  }),
  ...bugsIn(CLIENT, killedBy(RESPECTS_HELLO, { hosts: 1, settings: { application: 'kv' } }), {
    'client library: sends reads to a server that takes none': [
      '({ takesReads }) => takesReads === true',
      '({ takesReads }) => takesReads !== undefined',
    ],
  }),
  ...bugsIn(CALL, killedBy(COUNTER_CLAUSES, SMALL), {
    'client library: reports never sent for a request that was sent and timed out': [
      'const sentTo = this.request?.asked ?? [];',
      'const sentTo = [];',
    ],
    'client library: reports never sent for a request that was sent and aborted': [
      'this.request.asked.length > 0',
      'this.request.asked.length > 9',
    ],
  }),
  ...bugsIn(ERRORS, killedBy(COUNTER_CLAUSES, SMALL), {
    'client library: reports not executed for an abandoned request': [
      "(sent ? 'unknown' : 'never sent')",
      "(sent ? 'not executed' : 'never sent')",
    ],
  }),
];
