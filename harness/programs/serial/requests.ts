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

/** The part of a response to compare: its status, its status and body, or the result of a function. */
export type Compare = 'status' | 'body' | ((response: ReceivedResponse) => unknown);

export interface RequestOptions {
  /** By default GET, or POST if there is a body. */
  readonly method?: string | undefined;
  readonly path: string;
  /** A string is sent as it is, and anything else as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly compare?: Compare | undefined;
}

/** Such as `'GET /balance'` or `'POST /signup {"name":"ann"}'`. A function receives the responses to `setup` so far. */
export type DescribedRequest =
  | string
  | RequestOptions
  | ((setup: readonly ReceivedResponse[]) => string | RequestOptions);

export interface RequestsDescription {
  /** Such as `http://api:3000`, where `api` is a program. Requests are spread over its copies. */
  readonly to: string;
  /** Sent first, in sequence. Cookies set by their responses are sent with all later requests. */
  readonly setup?: readonly DescribedRequest[];
  /** A behaviour sends two to four of these at nearly the same time, and may send one several times. */
  readonly concurrent: readonly DescribedRequest[];
  /** Sent last, in sequence, to read the state. */
  readonly after?: readonly DescribedRequest[];
  /** By default `'status'` for `concurrent`, and `'body'` for `after`. */
  readonly compare?: Compare;
  /** Statuses that mean "nothing was done, try again". Such a request is left out of the serial orders. */
  readonly retryable?: readonly number[];
  /** For how many milliseconds work may continue after a response; 1,000 by default. */
  readonly settle?: number;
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

/** The value of the output `reply`. */
export interface HttpReply {
  readonly status: number;
  /** The value by which replies are compared. */
  readonly compared: unknown;
  /** A short form of `compared` for messages. */
  readonly text: string;
  /** The error message, if the `compare` function threw. */
  readonly error?: string;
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
    ...{ method: method.toUpperCase(), path, compare },
    body: isJson ? JSON.stringify(body) : body,
    headers: {
      ...(isJson && { 'content-type': 'application/json' }),
      ...Object.fromEntries(headerEntries),
    },
  };
}

/** How many characters of a body a message shows. */
const MAX_EXCERPT = 60;

export function excerpt(body: string): string {
  const line = body.trim().replace(/\s+/g, ' ');
  return line.length > MAX_EXCERPT ? `${line.slice(0, MAX_EXCERPT)}…` : line;
}

/** Such as `POST /signup {"name":"ann"}`. */
export const formatRequest = ({ method, path, body = '' }: ParsedRequest): string =>
  `${method} ${path} ${excerpt(body)}`.trim();

export const formatIndex = ({ part, index }: RequestIndex): string =>
  `\`requests.${part}[${index}]\``;
