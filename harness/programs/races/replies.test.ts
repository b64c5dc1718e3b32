import { expect, test } from 'vitest';
import { replyOf } from './replies.ts';

const reply = (body: unknown, status = 200, headers = {}) =>
  replyOf({ status, headers, body }, JSON.stringify(body), 'concurrent', undefined);

test.for([
  [{ errors: [{ message: 'Sold out', extensions: { code: 'GONE' } }], data: null }, 'GONE'],
  [{ errors: [{ message: 'Sold out' }] }, 'Sold out'],
  [{ data: { add: { errorCode: 'NO_STOCK', message: 'Only 2 left' } } }, 'NO_STOCK'],
  [{ data: { add: { __typename: 'StockError' } } }, 'StockError'],
  [{ data: { add: { userErrors: [{ message: 'Taken' }] } } }, 'Taken'],
  [{ jsonrpc: '2.0', id: 1, error: { code: -32000, message: 'No' } }, '-32000'],
  [[{ result: { data: 1 } }, { error: { message: 'Taken' } }], 'Taken'],
  [{ ok: false, error: 'rate_limited' }, 'rate_limited'],
  [{ success: false }, 'error'],
  [{ status: 'fail', message: 'Taken' }, 'Taken'],
])('%j is an error', ([body, rejection]) => {
  expect(reply(body).rejection).toBe(rejection);
  expect(reply(body).compared).not.toBe(200);
});

test.for([
  [{ errors: [], error: null, success: true }],
  [{ errors: 3 }],
  [{ data: { add: { userErrors: [], id: 1 } } }],
  [{ data: { jobs: [{ error: 'timeout' }] } }],
  [[{ name: 'import', error: 'timeout' }]],
  ['error'],
  [null],
])('%j is no error', ([body]) => {
  expect(reply(body).rejection).toBeUndefined();
  expect(reply(body)).toMatchObject({ status: 200, compared: 200, text: '200' });
});

test('errors are compared by their codes, and not by their messages', () => {
  const compared = (message: string, code?: string) => reply({ error: { message, code } }).compared;
  expect(compared('Only 1 left')).toEqual(compared('Only 2 left'));
  expect(compared('No', 'A')).not.toEqual(compared('No', 'B'));
});

test('the target of a redirect is compared', () => {
  expect(reply('', 302, { location: '/a' }).compared).toEqual({ status: 302, location: '/a' });
  expect(reply('', 201, { location: '/a' }).compared).toBe(201);
});

test.for([
  [{ data: { claim: { __typename: 'Taken', by: 'ann' } } }, false, 'Taken'],
  [{ data: { claim: { result: { __typename: 'Taken' } } } }, false, 'Taken'],
  [{ data: { claim: { reason: 'taken', by: 'ann' } } }, true, '{by,reason}'],
  [{ data: { cart: { lamp: 1 } } }, false, undefined],
  [{ data: { search: [{ __typename: 'Post' }] } }, true, undefined],
])('the member of a union in %j', ([body, isGraphql, member]) => {
  const response = { status: 200, headers: {}, body };
  expect(replyOf(response, '', 'concurrent', undefined, isGraphql).member).toBe(member);
});

test('a large body is not kept, and a written `compare` keeps none', () => {
  expect(reply('x'.repeat(300_000))).toEqual({
    status: 200,
    compared: 200,
    text: '200',
    isTooLarge: true,
  });
  const response = { status: 200, headers: {}, body: 1 };
  expect(replyOf(response, '1', 'concurrent', 'status').content).toBeUndefined();
});
