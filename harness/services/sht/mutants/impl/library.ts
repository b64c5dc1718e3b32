/**
 * # Mutants of the client library of the hash table
 *
 * The service is right, and only those who use the library see what is wrong.
 */
import type { CampaignOptions } from '../../../../search/campaign/services.ts';
import { RESPECTS_HELLO, SENDS_PROMPTLY } from '../../../../simulation/connectionRules.ts';
import {
  AT_MOST_ONCE,
  NO_EFFECT_IF_UNEXECUTED,
  ONE_RESULT,
  REQUESTS_COMPLETE,
} from '../../../../testing/mutants/clauses.ts';
import { bugsIn, killedBy, patch, type ServiceMutant } from '../../../../testing/mutants/mutant.ts';
import { RESTLESS } from '../../mistakes/terms.ts';

const CALL = 'impl/sht/client/call.ts';
const CLIENT = 'impl/sht/client/client.ts';
const CONVERSATION = 'impl/sht/client/hostSession.ts';
const ERRORS = 'impl/client/errors.ts';
const KINDS = 'impl/sht/client/hostKinds.ts';
const QUESTIONS = 'impl/sht/client/requestQueue.ts';

/** One key that everybody uses: then little escapes their notice. */
const BUSY: CampaignOptions = { hosts: 1, settings: { keys: 1, clients: 6 } };

const ORIGINAL: CampaignOptions = { ...BUSY, compatible: true };

const ONE_ORDER = ['the history is linearizable', AT_MOST_ONCE, NO_EFFECT_IF_UNEXECUTED];

/** For mutants that take an answer for that to another request. */
const ITS_ANSWER = [...ONE_ORDER, 'a set is answered with the value set'];

const STALLS = { ...killedBy(REQUESTS_COMPLETE, BUSY), refusedBy: 'liveness' } as const;

const ANSWERS_AGAIN = {
  class: 'out of scope',
  reason: 'unlike the original, simulated hosts send an answer again until it is acknowledged',
} as const;

export const library: readonly ServiceMutant[] = [
  {
    name: 'client library: sends a request again under a new number',
    // B7 or liveness.
    refusedBy: undefined,
    clauses: [...ONE_ORDER, REQUESTS_COMPLETE],
    options: BUSY,
    patches: [
      patch(
        CONVERSATION,
        '    this.#kind.onConnected?.();\n',
        '    this.#kind.onConnected?.();\n    this.#questions.addAgain();\n',
      ),
      patch(
        QUESTIONS,
        '  add(question: Question): void {\n',
        `  addAgain() {
    for (const question of this.#inFlight) this.add(question);
  }

  add(question) {
`,
      ),
    ],
  },
  {
    name: 'client library: matches an old reply to the newest request',
    clauses: ITS_ANSWER,
    options: BUSY,
    patches: [
      patch(
        CONVERSATION,
        '      this.counters.repeatedAnswers += answers.length;\n',
        `      this.counters.repeatedAnswers += answers.length;
      for (const each of answers) if (each) this.#questions.newestFor(each)?.ended(each);
`,
      ),
      patch(
        QUESTIONS,
        '  add(question: Question): void {\n',
        `  newestFor(answer) {
    return [...this.#inFlight].findLast(({ content }) => fits(content, answer));
  }

  add(question) {
`,
      ),
    ],
  },
  ...bugsIn(
    CONVERSATION,
    killedBy(ONE_ORDER, {
      hosts: 1,
      compatible: false,
      settings: { keys: 1, clients: 6, peers: 2 },
    }),
    {
      'client library: sends again what a host may have accepted before it forgot the client': [
        'Math.max(seqno, this.#questions.sentAgainBelow)',
        '0',
      ],
    },
  ),
  ...bugsIn(QUESTIONS, killedBy([NO_EFFECT_IF_UNEXECUTED, ONE_RESULT]), {
    'client library: sends a request later that was aborted before it was sent': [
      'this.#waiting.delete(question.entry);',
      '',
    ],
  }),
  ...bugsIn(CONVERSATION, killedBy([SENDS_PROMPTLY, REQUESTS_COMPLETE], BUSY), {
    'client library: does not use a connection again that was full when it broke': [
      '    this.#isFull = false;\n    this.#backoff.heard();',
      '    this.#backoff.heard();',
    ],
  }),
  ...bugsIn(CONVERSATION, killedBy(RESPECTS_HELLO), {
    'client library: sends asks to a host that came back as an earlier release': [
      '    this.#chooseKind();\n    this.#kind.onConnected',
      '    if (!this.#isOwn) this.#chooseKind();\n    this.#kind.onConnected',
    ],
  }),
  ...bugsIn(KINDS, STALLS, {
    'client library: acknowledges an answer that has not come with what it asks next': [
      'askMessage(from, acks.take(), ',
      'askMessage(from, acks.take() + 1, ',
    ],
  }),
  ...bugsIn(CALL, killedBy(ONE_ORDER), {
    'client library: reports never sent for a request that was sent and timed out': [
      'const asked = this.#isInFlight ?',
      'const asked = false ?',
    ],
  }),
  ...bugsIn(ERRORS, killedBy(ONE_ORDER), {
    'client library: reports not executed for an abandoned request': [
      "(sent ? 'unknown' : 'never sent')",
      "(sent ? 'not executed' : 'never sent')",
    ],
  }),
  ...bugsIn(CONVERSATION, killedBy(ONE_ORDER, BUSY), {
    'client library: believes that a server which refuses it never knew it': [
      'reason !== undefined && this.#isTurnedAway',
      'reason',
    ],
  }),
  ...bugsIn(KINDS, killedBy(ITS_ANSWER, ORIGINAL), {
    'client library: takes the acknowledgement of an original host for all that it will say': [
      'const isDone = ',
      'const isDone = true || ',
    ],
  }),
  ...bugsIn(
    KINDS,
    { ...killedBy([], ORIGINAL), survives: ANSWERS_AGAIN },
    {
      'client library: says not executed where an original host has lost the answer': [
        "? 'lost' : 'unanswered'",
        "? 'unanswered' : 'unanswered'",
      ],
    },
  ),
];

export const outdated: readonly ServiceMutant[] = [
  ...bugsIn(CLIENT, killedBy(REQUESTS_COMPLETE, RESTLESS), {
    'client library: always asks the owner that it knew first': [
      ['    this.#owners.redirected(call.key, owner);\n', ''],
      ['    this.#learner.learn(from, call.key);\n', ''],
      ['this.#ask(call, owner);', 'this.#ask(call, this.#owners.ownerOf(call.key));'],
    ],
  }),
];
