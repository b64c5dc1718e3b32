import { expect, test } from 'vitest';
import { backendWith, offerIn, serverWith, verdictIn } from '../../dev/testing/backends.ts';

const SERVER = `import { Redis } from 'ioredis';
  let count = 0, tokens = 20, pending, connection;
  const invoices = [];
  const redis = () => (connection ??= new Redis('redis://cache'));
  let filledAt = Date.now();
  const refill = () => { tokens = Math.min(20, tokens + (Date.now() - filledAt) / 100); filledAt = Date.now(); };
  const invoice = (row) => { invoices.push(row); return [201]; };
  ${serverWith(`{
    '/add': () => [200, ++count],
    '/count': () => [200, { count }],
    '/private': () => [401],
    '/session': () => [302, '', { location: '/login?next=/session' }],
    '/moved': () => [301, '', { location: '/count' }],
    '/denied': () => [200, { error: 'EXPIRED' }],
    async '/ticket'() { const next = count + 1; await sleep(5); count++; return [201, { next, label: 'T' + next }]; },
    '/lateTicket'() { setTimeout(() => count++, 100); return [201, { next: count + 1 }]; },
    '/lateSignup'() { if (count > 0) return [409]; setTimeout(() => { count = 1; }, 100); return [201]; },
    async '/limited'() { refill(); if (tokens < 1) return [429]; await sleep(2); tokens--; return [200]; },
    '/exact'() { refill(); if (tokens < 1) return [429]; tokens--; return [200]; },
    async '/closed'() { count++; await sleep(5); const isBusy = count > 8; setTimeout(() => count--, 0); return [isBusy ? 500 : 200]; },
    '/mail'() { pending = true; setTimeout(() => { if (pending) post('http://mail/send'); pending = false; }, 100); return [202]; },
    '/lateViews'() { setTimeout(async () => { const old = await redis().get('views'); await sleep(50); redis().setex('views', 30, Number(old) + 1); }, 50); return [202]; },
    async '/token'() { const name = count; await sleep(5); count++; await redis().setex('token:' + name, 900, 'valid'); return [201]; },
    '/prefixed': () => invoice({ label: 'INV-' + Math.floor(Date.now() / 100) }),
    '/encoded': () => invoice({ label: Math.floor(Date.now() / 100).toString(36) }),
    '/plain': () => invoice({ invoiceNumber: Math.floor(Date.now() / 1000) }),
    '/dated': () => invoice({ createdAt: Math.floor(Date.now() / 1000), day: new Date().toLocaleString('en-US') }),
    '/invoices': () => [200, invoices],
  }`)}`;

function verdictOf(requests: string, runs = 3): Promise<string> {
  const cache = /lateViews|token/.test(requests) ? "cache: { database: { kind: 'redis' } }" : '';
  const parts = `programs: { api: './api.js', mail: './mail.js', ${cache} },
    requests: { to: 'http://api', ${requests} }`;
  const mail = serverWith("{ '/send': () => [202] }");
  return verdictIn(backendWith({ 'api.js': SERVER, 'mail.js': mail }, parts), runs);
}

const INVOICES = "after: ['GET /invoices']";

test.for([
  [
    "concurrent: ['POST /ticket'], strict: false",
    "ignore: ['POST /ticket.body.next', 'POST /ticket.body.label']",
  ],
  [
    "concurrent: ['POST /ticket'], ignore: ['label']",
    "ignore: ['label', 'POST /ticket.body.next']",
  ],
  [
    "concurrent: ['POST /ticket'], compare: ({ body }) => body.next",
    "ignore: ['POST /ticket.response']",
  ],
  ["concurrent: ['POST /lateTicket']", "ignore: ['POST /lateTicket.body.next']"],
  ["concurrent: ['POST /lateSignup']", "ignore: ['POST /lateSignup.response']"],
  ["concurrent: ['POST /limited']", "ignore: ['POST /limited.response']"],
  ["concurrent: ['POST /closed']", 'retryable: [500]'],
  ["concurrent: ['POST /mail']", "ignore: ['mail.POST /send']"],
  ["concurrent: ['POST /lateViews']", "ignore: ['cache.views.value']"],
  ["concurrent: ['POST /token']", "ignore: ['cache.token:*']"],
  [`concurrent: ['POST /prefixed'], ${INVOICES}`, "ignore: ['GET /invoices.body.label']"],
  [`concurrent: ['POST /encoded'], ${INVOICES}`, "ignore: ['GET /invoices.body.label']"],
  [`concurrent: ['POST /plain'], ${INVOICES}`, "ignore: ['GET /invoices.body.invoiceNumber']"],
])('%s is refused until it has %s', { tags: 'deep' }, async ([requests, offer]) => {
  const verdict = await verdictOf(requests);
  expect(verdict).toMatch(/^refused: /);
  expect(offerIn(verdict)).toBe(offer);
  expect(await verdictOf(`${requests}, ${offer}`)).toMatch(/^green: /);
});

test.for([`concurrent: ['POST /dated'], ${INVOICES}`, "concurrent: ['POST /exact']"])(
  'equal times and an exact rate limit need no line: %s',
  async (requests) => {
    expect(await verdictOf(requests, 8)).toMatch(/^green: /);
  },
);

test.for([
  ["concurrent: ['POST /add', 'POST /private']", 'POST /private gets 401 (concurrent 1)'],
  ["concurrent: ['POST /private']", 'POST /private gets 401 (concurrent 0)'],
  ["concurrent: ['POST /add', 'POST /session']", 'POST /session gets 302 (concurrent 1)'],
  ["concurrent: ['POST /add', 'POST /denied']", 'POST /denied gets an error (concurrent 1)'],
  ["setup: ['POST /private'], concurrent: ['POST /add']", 'POST /private gets 401 (setup 0)'],
  ["concurrent: ['POST /add'], after: ['GET /none']", 'GET /none gets 404 (after 0)'],
  ["concurrent: ['POST /add'], after: [() => 'GET /moved']", 'GET /moved gets 301 (after 0)'],
])('%s is not green until `ignore` has %s', async ([requests, name]) => {
  const verdict = await verdictOf(requests, 6);
  expect(verdict).toMatch(/^not green: .*never succeeded/);
  expect(offerIn(verdict)).toBe(`ignore: ['${name}']`);
  expect(await verdictOf(`${requests}, ignore: ['${name}']`, 6)).toMatch(/^green: /);
});

test('a request that is meant to fail may have a generated path', async () => {
  const requests = `concurrent: ['POST /add'], after: [() => 'GET /thisSeed'],
    ignore: ['GET /otherSeed gets 404 (after 0)']`;
  expect(await verdictOf(requests, 1)).toMatch(/^green: /);
});

test('a request that is meant to fail must fail in that way', async () => {
  const requests =
    "concurrent: ['POST /private'], ignore: ['POST /private gets 409 (concurrent 0)']";
  expect(await verdictOf(requests)).toMatch(/^not green: /);
});
