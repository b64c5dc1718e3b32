/**
 * # HTTP requests as the only specification
 *
 * Types and parsing for the `requests` of a description. The world's thread loads this module too.
 */

export interface ReceivedResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** Parsed if it is JSON, and otherwise text. */
  // biome-ignore lint/suspicious/noExplicitAny: only the user knows what the server returns
  readonly body: any;
}

/** The part of a response to compare: only its status, its status and body, or the result of a function. */
export type Compare = 'status' | 'body' | ((response: ReceivedResponse) => unknown);

export interface RequestOptions {
  /** By default GET, or POST if there is a body. */
  readonly method?: string | undefined;
  /** The path, with the query string. */
  readonly path: string;
  /** A string is sent as it is, and anything else as JSON. */
  readonly body?: unknown;
  /** The request's headers, by name. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Overrides `compare` for this request. */
  readonly compare?: Compare | undefined;
}

/**
 * A request is a string such as `'GET /balance'` or `'POST /signup {"name":"ann"}'`, an object, or a function that
 * returns either from the responses to `setup` so far.
 *
 * Redirects are not followed. Requests must not depend on `process.env`, which is empty where clients load them. A
 * failure file names requests by their index, so add further ones at the end.
 */
export type DescribedRequest =
  string | RequestOptions | ((setup: readonly ReceivedResponse[]) => string | RequestOptions);

/**
 * Concurrent HTTP requests are compared with their serial orders, which are runs of your own programs: the responses,
 * the contents of the databases, and the calls to other programs. For the forms of a request, see
 * {@link DescribedRequest}.
 *
 * Generated ids and times are compared up to renaming, and a JSON Web Token by its claims:
 *
 * | What must agree | This finds |
 * | --- | --- |
 * | which ids are equal | a seat that is sold twice |
 * | which row refers to which, over up to three references | a child of the wrong parent |
 * | which values are still those that `setup` left | a new password hash that is overwritten by the old one |
 * | times, within the length of the run | a lost renewal |
 * | the value in a row that does not vary between serial runs | a lost update in a table of settings that also has a secret |
 * | how often an identifier repeats | two invoices with the number `INV-1893456001009` |
 *
 * An identifier has at least five characters, with a digit and without spaces. A plain `Date.now()` counts as a time,
 * which two rows may share, unless its field has a name like `orderId`. A relation that varies between serial runs is
 * listed as `varying`. If a number of rows or calls varies, that is a violation.
 *
 * These are not compared, and the verdict names them:
 *
 * - tables of over 5,000 rows or 1 MB, and what exceeds 8 MB of a server or 200,000 generated values
 * - concurrent bodies of over 250 kB
 * - keys that expire sooner than the requests take, and the contents of streams
 * - files and embedded databases
 * - wake-ups of job queues, and messages from Lua scripts or SQL functions
 */
export interface RequestsDescription {
  /**
   * The server's URL, whose host is a program. Clients start when it listens. `concurrent` is spread over its copies.
   * Requests reach it even if it listens only on localhost, as they would through a proxy on its machine.
   * @example to: 'http://api:3000'
   */
  readonly to: string;
  /**
   * Sent first, in sequence, and not compared. Cookies set by their responses are sent with all later requests.
   * @example setup: ['POST /login {"name":"ann"}']
   */
  readonly setup?: readonly DescribedRequest[];
  /**
   * A behaviour sends up to four of these at nearly the same time, or a burst of one. It may send one several times.
   *
   * A burst fails if no response comes for `within`, or if a second without responses ends with a server error, which
   * suggests that a timeout has broken a deadlock. The timeouts of a preempted request stand still, but clocks and the
   * timeouts of databases do not.
   *
   * @example
   * concurrent: [
   *   'POST /deposit',
   *   { path: '/withdraw', body: { amount: 10 } },
   *   ([login]) => ({ method: 'POST', path: '/pay', headers: { authorization: login?.body.token } }),
   * ]
   */
  readonly concurrent: readonly DescribedRequest[];
  /**
   * Sent last, in sequence, to read the state. Their responses are compared too.
   * @example after: ['GET /balance']
   */
  readonly after?: readonly DescribedRequest[];
  /**
   * What is compared of a response: `'status'`, `'body'` (status and body), or the result of a function of
   * `{ status, headers, body }`. A JSON body is parsed. By default the status, a redirect's target, the body and
   * the cookies. Generated ids and times are renamed, except in a function's result. An error in a body is compared too:
   * GraphQL's `errors`, an `errorCode` or `userErrors` in its data, a field `error`, or `success: false` and the like.
   * @example compare: ({ status, body }) => [status, body.balance]
   */
  readonly compare?: Compare;
  /**
   * Statuses, or errors in a body, that mean "nothing was done, try again", as with optimistic locking. Such a request
   * is left out of the serial orders, so it must call no other program and store nothing.
   * @example retryable: [409, 'VERSION_CONFLICT']
   */
  readonly retryable?: readonly (number | string)[];
  /**
   * What is not checked: tables, columns, Redis keys, fields of responses, programs that receive calls, and timers. Each
   * is the end of a name in the verdict, and `*` stands for any text. It also names the requests that are meant to fail.
   * A report prints the line that accepts what it has found.
   * @example ignore: ['access_log', 'jobs.attempts', 'session:*']
   */
  readonly ignore?: readonly string[];
  /**
   * For how many milliseconds work may continue after a response; 1,000 by default. Serial runs pause that long between
   * requests. Data or calls that differ are compared again after five times as long, or the period of a pending timer.
   * Timers may need a value of up to ten minutes; those of Node, database drivers and pools are not awaited.
   *
   * A rate limit may reset during a pause, so a serial run without pauses is tried too. That run can have races itself.
   * So it explains an outcome only if more requests were rejected, or if it differs only in:
   *
   * - concurrent responses and keys that expire within a minute, if no work follows the responses;
   * - otherwise, responses to GET, and bodies that show a growing backlog, such as the length of a queue.
   *
   * @example settle: 3000
   */
  readonly settle?: number;
  /**
   * With `false`, a campaign passes although something was not checked, such as a request that never succeeds. A
   * violation fails either way.
   * @example strict: false
   */
  readonly strict?: boolean;
}

export type RequestsPart = 'setup' | 'concurrent' | 'after';

/** Identifies one request in a description. */
export interface RequestIndex {
  readonly part: RequestsPart;
  readonly index: number;
}

export interface ParsedRequest {
  readonly method: string;
  readonly path: string;
  readonly body: string | undefined;
  /** With names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly compare: Compare | undefined;
}

const FORMS = `a request is 'GET /path', 'POST /path {"some":"JSON"}' or { method, path, body, headers, compare }`;

function optionsIn(text: string): RequestOptions {
  const [, method, path, body] = /^([A-Z]+) +(\S+)(?:\s+(\S.*))?$/s.exec(text.trim()) ?? [];
  if (path === undefined) throw new Error(FORMS);
  if (body === undefined) return { method, path };
  try {
    JSON.parse(body);
  } catch {
    throw new Error('its body is not JSON; send other text as { method, path, body, headers }');
  }
  return { method, path, body, headers: { 'content-type': 'application/json' } };
}

export interface OutgoingHttpRequest extends RequestIndex {
  /** The copy of the program that receives it. */
  readonly host: string;
  readonly timeoutMs: number;
}

/** What a client does in one call. */
export type ClientTask = OutgoingHttpRequest | 'advance sequences' | 'read setup' | 'read contents';

/** The value of the output `reply`. */
export interface HttpReply {
  readonly status: number;
  /** The value by which replies are compared. */
  readonly compared: unknown;
  /** The body and the cookies, if `compared` lacks them by default. */
  readonly content?: object;
  /** The length of the body, if it is kept. */
  readonly size?: number;
  /** True if the body is too large for `content`. */
  readonly isTooLarge?: true;
  /** The target of a redirect. */
  readonly location?: string;
  /** The member of a GraphQL union that the body has. */
  readonly member?: string;
  /** A short form of `compared` for messages. */
  readonly text: string;
  /** True if `compared` is the result of a `compare` function, so that nothing is left out of it. */
  readonly isExact?: true;
  /** The code or message of an error in the body of a response whose status is a success. */
  readonly rejection?: string | undefined;
  /** The error message, if the `compare` function threw. */
  readonly error?: string;
}

export interface NamedReply {
  /** Such as `POST /signup`. It may contain ids from `setup`, which differ between runs. */
  readonly name: string;
  /** Replies to one request of the description share a mask. */
  readonly planned: { readonly request: RequestIndex } | undefined;
  readonly reply: HttpReply | undefined;
}

/** Throws an Error with the reason if the request is invalid. */
export function parseRequest(described: string | RequestOptions): ParsedRequest {
  const options = typeof described === 'string' ? optionsIn(described) : described;
  if (typeof options?.path !== 'string') throw new Error(FORMS);
  const { path, body, compare, method = body === undefined ? 'GET' : 'POST', ...rest } = options;
  const { headers = {}, ...unknown } = rest;
  const [unknownKey] = Object.keys(unknown);
  if (unknownKey !== undefined) throw new Error(`it has \`${unknownKey}\`, but ${FORMS}`);
  if (!/^\/[!-~]*$/.test(path))
    throw new Error('its path must begin with /, and have only ASCII without spaces');
  if (typeof compare !== 'function' && ![undefined, 'status', 'body'].includes(compare))
    throw new Error("its `compare` must be 'status', 'body' or a function");
  const isJson = body !== undefined && typeof body !== 'string';
  const headerEntries = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]);
  return {
    method: method.toUpperCase(),
    path,
    compare,
    body: isJson ? JSON.stringify(body) : body,
    headers: {
      ...(isJson && { 'content-type': 'application/json' }),
      ...Object.fromEntries(headerEntries),
    },
  };
}

const MAX_EXCERPT = 60;

export function excerpt(body: string, maxLength = MAX_EXCERPT): string {
  const line = body.trim().replace(/\s+/g, ' ');
  return line.length > maxLength ? `${line.slice(0, maxLength)}…` : line;
}

/** Such as `POST /signup {"name":"ann"}`. */
export const formatRequest = ({ method, path, body = '' }: ParsedRequest): string =>
  `${method} ${path} ${excerpt(body)}`.trim();

export const formatIndex = ({ part, index }: RequestIndex): string =>
  `\`requests.${part}[${index}]\``;
