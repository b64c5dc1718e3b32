import { expect, test } from 'vitest';
import { StoreService } from '../../../impl/store/machine/store.ts';
import { checkedService } from '../../../refinement/apps/checkedService.ts';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import { store } from '../../../spec/apps/store.ts';
import {
  decodeManagementReply,
  decodeReply,
  decodeRequest,
  encodeManagement,
  encodeRequest,
  LATEST_VERSION,
  USER_LIMITS,
} from '../../../spec/apps/storeMessages.ts';
import { Random } from '../../simulator/random.ts';
import { checkIsolation, userRequests } from './storeUsers.ts';

const UPGRADE = { type: 'upgrade', version: LATEST_VERSION };

function checkSequences(application): void {
  for (let seed = 0; seed < 60; seed++) {
    const { initialRequests, generate } = userRequests({ values: ['1', '2'] }, new Random(seed));
    let before = store.handle(store.initial, encodeManagement(UPGRADE)).state;
    for (let index = 0; index < 80; index++) {
      const request = initialRequests[index] ?? generate(before);
      const after = application.handle(before, request);
      checkIsolation(application, { before, request, after });
      before = after.state;
    }
  }
}

/** A store that checks the rights for requests of one type as if they had these fields. */
const lenient = (type, fields) => ({
  ...store,
  handle(state, bytes) {
    const { user, request } = decodeRequest(bytes) ?? {};
    if (request?.type !== type) return store.handle(state, bytes);
    const checked = encodeRequest({
      type: 'as',
      user,
      request: { ...request, ...fields(request) },
    });
    const isDenied = decodeReply(store.handle(state, checked).reply).type === 'denied';
    return store.handle(state, isDenied ? bytes : encodeRequest(request));
  },
});

test('the rules of the specification isolate users', () => {
  expect(() => checkSequences(store)).not.toThrow();
});

test.for([
  ['transaction', 'may not read', () => ({ conditions: [] })],
  ['batch', 'may not read', () => ({ watched: [] })],
  ['range', 'may not read', ({ from }) => ({ type: 'get', key: from })],
  ['changes', 'may not read', ({ prefix }) => ({ type: 'get', key: prefix })],
  ['ttl', 'may not read', () => ({ type: 'status' })],
  ['expire', 'may not write', () => ({ type: 'get' })],
  ['append', 'may not write', () => ({ type: 'get' })],
])('a lenient rule for %s exposes a key that the user %s', ([type, clause, fields]) => {
  expect(() => checkSequences(lenient(type, fields))).toThrow(clause);
});

test('implementation and specification agree at the limits for users', () => {
  const service = checkedService(StoreService, store, { every: 1_000 }).initialize();
  const manage = (request) =>
    decodeManagementReply(toBytes(service.handleRequest(ofBytes(encodeManagement(request))))).type;
  let count = 0;
  const add = (fields) => {
    const name = `${count++}`;
    const user = { type: 'user', name, key: name, password: '', rights: [], ...fields };
    return manage({ type: 'addUser', user });
  };
  const rights = (length) =>
    Array.from({ length }, (_, index) => ({ type: 'read', prefix: `${index}` }));
  manage(UPGRADE);
  for (const excess of [0, 1]) {
    const text = 'x'.repeat(USER_LIMITS.bytes + excess);
    for (const fields of [
      { name: text },
      { key: text },
      { password: text },
      { rights: [{ type: 'none', prefix: text }] },
    ])
      expect(add(fields)).toBe(excess ? 'invalid' : 'stored');
    expect(add({ rights: rights(USER_LIMITS.rights + excess) })).toBe(excess ? 'full' : 'stored');
  }
  for (let users = 5; users < USER_LIMITS.users; users++) expect(add({})).toBe('stored');
  expect(add({})).toBe('full');
});
