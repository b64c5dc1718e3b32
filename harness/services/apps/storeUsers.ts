/** # Request sequences of several users, and the check that their rights isolate them */
import { ApplicationViolation } from '../../../refinement/framework/violation.ts';
import type { Application } from '../../../spec/apps/application.ts';
import { isolation } from '../../../spec/apps/storeIsolation.ts';
import {
  decodeReply,
  decodeRequest,
  encodeManagement,
  encodeRequest,
} from '../../../spec/apps/storeMessages.ts';
import type { StoreState } from '../../../spec/apps/storeState.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Random } from '../../simulator/random.ts';
import type { HandledRequest } from './limits.ts';
import { storeRequests, type Vocabulary } from './storeRequests.ts';

/** Keys that are prefixes of each other, and that lie at the ends of each other's ranges. */
const NESTED_KEYS = ['', 'a', 'a\0', 'ab', 'a\xff', 'b', '\xff'];
const ACCESS = ['none', 'read', 'write'] as const;
const WEIGHTS = {
  as: 500,
  grant: 30,
  revoke: 20,
  removeUser: 5,
  range: 10,
  changes: 8,
  transaction: 20,
};

/** Begins with two users and a value for each key. Most later requests are a user's. */
export function userRequests({ values }: Vocabulary, random: Random) {
  const addUser = (name: string) => {
    const rights = NESTED_KEYS.filter((prefix) => random.happens(prefix === '' ? 0.8 : 0.4)).map(
      (prefix) => ({ type: random.pick(ACCESS), prefix }),
    );
    const user = { type: 'user', name, key: name, password: '', rights } as const;
    return encodeManagement({ type: 'addUser', user });
  };
  const set = (key: string) => encodeRequest({ type: 'set', key, value: random.pick(values) });
  return {
    initialRequests: [addUser('a'), addUser('b'), ...NESTED_KEYS.map(set)],
    generate: storeRequests(
      { keys: NESTED_KEYS, values, lengths: [0, 0, 1, 1, 2], weights: WEIGHTS },
      random,
    ),
  };
}

/** Throws a violation if the request is a user's, and reveals or changes more than the user's rights allow. */
export function checkIsolation(application: Application, exchange: HandledRequest): void {
  const request = decodeRequest(exchange.request);
  if (request?.type !== 'as') return;
  const before = exchange.before as StoreState;
  const { rights = [] } = before.users.byKey.get(request.user) ?? {};
  const failed = isolation(before, rights, (from) => {
    const { state, reply } = application.handle(from, exchange.request);
    return { state: state as StoreState, reply };
  });
  if (failed === undefined) return;
  const violation = new ApplicationViolation(
    { host: application.name, step: 1, action: 'handle' },
    failed,
  );
  violation.details = [
    '  The specification ran alone.',
    ...Object.entries({
      entries: before.entries,
      rights,
      request: request.request,
      reply: decodeReply(exchange.after.reply),
    }).map(([name, value]) => `    ${name.padEnd(10)}${show(value, 300)}`),
  ];
  throw violation;
}
