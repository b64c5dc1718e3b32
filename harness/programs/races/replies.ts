/**
 * # Reduces an HTTP response to the part that is compared with serial runs
 *
 * GraphQL and many other APIs report an error with the status 200, and forms report their result by a redirect. The
 * world's thread loads this module.
 */

import { show } from '../../../spec/framework/difference.ts';
import { isInstance } from '../../../spec/framework/realms.ts';
import {
  type Compare,
  excerpt,
  type HttpReply,
  type ReceivedResponse,
  type RequestsPart,
} from './requests.ts';
import type { Fields } from './values.ts';

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

const hasContent = (value: unknown): boolean =>
  isObject(value)
    ? Object.keys(value).length > 0
    : value === true || (typeof value === 'string' && value !== '');

/** An error's code identifies what happened. Its message may also name the values involved. */
interface BodyError {
  readonly code: string | undefined;
  readonly message: string | undefined;
}

const firstText = (...values: readonly unknown[]): string | undefined =>
  values.find((each): each is string => typeof each === 'string' && each !== '');

function describe(error: unknown): BodyError {
  const [first] = [error].flat();
  if (!isObject(first)) {
    const message = firstText(first);
    return { code: /^[\w.-]+$/.test(message ?? '') ? message : undefined, message };
  }
  const { extensions, errorCode, code, __typename: type, message } = first;
  const number = typeof code === 'number' ? String(code) : undefined;
  return {
    code: firstText(Object(extensions).code, errorCode, code, number, type),
    message: firstText(message),
  };
}

function errorInFields(fields: unknown): BodyError | undefined {
  if (!isObject(fields)) return undefined;
  const { errors, userErrors, error, errorCode, __typename: type, success, ok, status } = fields;
  const reported = [errors, userErrors, error].find(hasContent);
  if (reported !== undefined) return describe(reported === true ? fields : reported);
  const hasFailed =
    [success, ok].includes(false)
    || /^(?:error|fail)$/.test(String(firstText(status)))
    || (typeof errorCode === 'string' && errorCode !== '')
    || /Error(?:Result)?$/.test(String(firstText(type)));
  return hasFailed ? describe(fields) : undefined;
}

/** Also looks into the results of GraphQL, where a mutation may return an error as data, and into a batch of results. */
function errorIn(body: unknown): BodyError | undefined {
  const isResult = (each: unknown): boolean =>
    isObject(each)
    && Object.keys(each).every((key) =>
      /^(?:data|errors?|result|extensions|id|jsonrpc)$/.test(key),
    );
  const results = Array.isArray(body) ? body.filter(isResult) : [body];
  return results
    .flatMap((result) => [
      result,
      ...(isResult(result) ? Object.values(Object(Object(result).data)) : []),
    ])
    .map((each) => (Array.isArray(each) ? undefined : errorInFields(each)))
    .find((error) => error !== undefined);
}

/**
 * Names the type of a GraphQL result with one field, by `__typename` or else by its fields. A payload may wrap it.
 * Other APIs have `data` too, so fields count only if the request `isGraphql`.
 */
function memberIn(body: unknown, isGraphql: boolean): string | undefined {
  const onlyFieldOf = (value: unknown): Fields | undefined => {
    const { __typename: _, ...fields } = isObject(value) && !Array.isArray(value) ? value : {};
    const [only, ...others] = Object.values(fields);
    return others.length === 0 && isObject(only) && !Array.isArray(only) ? only : undefined;
  };
  const nameOf = (result: Fields | undefined): string | undefined =>
    firstText(result?.['__typename'], result && isGraphql && `{${Object.keys(result).sort()}}`);
  const result = onlyFieldOf(Object(body).data);
  const names = [result, onlyFieldOf(result)].flatMap((each) => nameOf(each) ?? []);
  return firstText(names.join('.'));
}

/** A larger body of a concurrent response is not compared. A burst has 32, and so has each of its serial runs. */
const MAX_CONTENT_LENGTH = 250_000;

function contentOf(
  { body, headers }: ReceivedResponse,
  text: string,
): Pick<HttpReply, 'content' | 'size' | 'isTooLarge'> {
  if (text.length > MAX_CONTENT_LENGTH) return { isTooLarge: true };
  const cookies = [headers['set-cookie'] ?? []]
    .flat()
    .map((cookie) => /^([^=;]*)=?([^;]*)/.exec(cookie)?.slice(1) ?? []);
  return { content: { body, cookies: Object.fromEntries(cookies) }, size: text.length };
}

export const firstLineOf = (error: unknown): string =>
  (isInstance(error, Error) ? error.message : String(error)).split('\n')[0] ?? '';

function comparedBy(compare: (response: ReceivedResponse) => unknown, response: ReceivedResponse) {
  const { status } = response;
  try {
    const compared = structuredClone(compare(response));
    if (compared === undefined) throw new Error('it returned undefined');
    return { compared, text: show(compared, 60) };
  } catch (thrown) {
    // A `compare` written for successful responses may throw on an error response.
    const error = firstLineOf(thrown);
    return { compared: { status, error }, text: `${status}`, error };
  }
}

/** `text` is the body as it was sent, and `compare` is undefined unless the description has one. */
export function replyOf(
  response: ReceivedResponse,
  text: string,
  part: RequestsPart,
  compare: Compare | undefined,
  isGraphql = false,
): HttpReply {
  const { status, headers, body } = response;
  const error = status < 400 ? errorIn(body) : undefined;
  const rejection = error && (error.code ?? error.message ?? 'error');
  const location = status >= 300 && status < 400 ? headers['location'] : undefined;
  const common = {
    status,
    ...(rejection !== undefined && { rejection }),
    ...(location !== undefined && { location: String(location) }),
  };
  const byStatus = { ...common, compared: status, text: `${status}` };
  const content = contentOf(response, text);
  if (part === 'setup') return { ...byStatus, ...content };
  if (compare === 'status') return byStatus;
  if (typeof compare === 'function')
    return { ...common, ...comparedBy(compare, response), isExact: true };
  if (location !== undefined && compare === undefined)
    return {
      ...common,
      ...(part === 'concurrent' && content),
      compared: { status, location },
      text: `${status} to ${excerpt(String(location))}`,
    };
  if (compare === 'body' || part === 'after')
    return {
      ...common,
      compared: { status, body },
      size: text.length,
      text: `${status} ${excerpt(text)}`.trim(),
    };
  if (rejection === undefined) {
    const member = memberIn(body, isGraphql);
    if (member === undefined) return { ...byStatus, ...content };
    const shown = `${status} with ${excerpt(member)}`;
    return { ...common, ...content, member, compared: { status, member }, text: shown };
  }
  const shown = `${status} with the error ${JSON.stringify(excerpt(rejection))}`;
  return { ...common, ...content, compared: { status, error: error?.code ?? true }, text: shown };
}
