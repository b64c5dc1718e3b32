/**
 * # The reference of the error classes that the package exports
 *
 * The doc comment of each says when it occurs, and needs the tags `@executed`, `@remedy` and `@example`.
 */

import * as api from '../../../impl/index.ts';
import { FAILURES } from '../../../impl/store/machine/storeMessages.ts';
import * as harness from '../../index.ts';
import { blocks, code, fence, list, table } from './markdown.ts';
import { commentMarkdown } from './source/comments.ts';
import { messagesIn, readable } from './source/messages.ts';
import { type SourceModule, sourcesMatching } from './source/modules.ts';

/** Instances of the classes that compose their own messages. Other messages are read where they are thrown. */
const SAMPLES: readonly Error[] = [
  new api.AnswerLostError('server1'),
  new api.ChangesForgottenError(7, 'it keeps only those after revision 90'),
  new api.ClientClosedError(false),
  new api.ClientRefusedError(['server1 …']),
  new api.CutOffError('server1', 9_000_000),
  new api.FateUnknownError(),
  new api.OrderRefusedError('server1', 'only an administrator may move keys'),
  new api.QueueFullError(100_000, 6_400_000),
  new api.RefusedError('server1', 'the store is full'),
  new api.ReplyUnavailableError(500_000, Number.POSITIVE_INFINITY),
  new api.RequestAbortedError(true, undefined),
  new api.RequestTimeoutError(5_000, ['server1'], []),
  new api.RequestTimeoutError(5_000, [], []),
  new api.RequestTooLongError(2_000, 1_000),
  new api.ServersOutdatedError(false, ['server1']),
  new api.ServersOutdatedError('refused', ['server1']),
  new api.ServiceError(),
  new api.ServiceUnreachableError('My', 5_000, ['server1 …']),
  new api.ServiceUnreachableError('My', 5_000, ['server1 …'], true),
  new api.SilentHostError('server1', 5_000, undefined),
  new api.SilentHostError('server1', 5_000, undefined, true),
  new api.StuckError(30_000, 'key 7 has not arrived at server2'),
  new api.UnansweredError('server1'),
  new api.UnknownOwnerError('server1', 7n),
];

/** For these classes, this markdown replaces the quoted messages. */
const OTHER_MESSAGES: Readonly<Record<string, string>> = {
  RequestError: '',
  UsageError: 'Its messages are listed in [Error messages](messages.md).',
  OperationFailedError: table(
    ['`failure`', 'Message'],
    (Object.keys(FAILURES) as (keyof typeof FAILURES)[]).map((failure) => [
      code(failure),
      new api.OperationFailedError(failure).message,
    ]),
  ),
};

export function errorClassSections(): readonly string[] {
  const classes = Object.entries<unknown>({ ...api, ...harness })
    .filter(([, value]) => typeof value === 'function' && value.prototype instanceof Error)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const names = classes.map(([name]) => name).join('|');
  const files = sourcesMatching('impl', new RegExp(`(?:class|new(?! Usage)) (?:${names})\\b`));
  return classes.map(([name, value]) =>
    classSection(name, Object.getPrototypeOf(value).name, files),
  );
}

function classSection(name: string, base: string, files: readonly SourceModule[]): string {
  const file = files.find((each) => each.text.includes(`class ${name} `));
  if (file === undefined) throw new Error(`No module of impl declares ${name}`);
  const definition = file.definition(name);
  const { prose, example } = definition.doc;
  if (example === '') throw new Error(`${file.path}: ${name} needs the tag @example`);
  const [summary = '', ...tags] = prose.split(/\n+@/);
  const tag = (tagName: string): string => {
    const text = tags.find((each) => each.startsWith(tagName));
    if (text === undefined) throw new Error(`${file.path}: ${name} needs the tag @${tagName}`);
    return text.slice(tagName.length).trim();
  };
  const fields = file.fieldsOf(definition).filter((field) => field.name !== 'name');
  return blocks(
    `### ${name}`,
    commentMarkdown(file.path, summary)
      + (base === 'Error' ? '' : ` It extends [${code(base)}](#${base.toLowerCase()}).`),
    OTHER_MESSAGES[name] ?? quotedMessages(name, files),
    list([
      `**Was it executed?** ${commentMarkdown(file.path, tag('executed'))}`,
      `**What to do:** ${commentMarkdown(file.path, tag('remedy'))}`,
      ...fields.map((field) => `${code(field.name)}: ${file.describe(field)}`),
    ]),
    fence('ts', example),
  );
}

function quotedMessages(name: string, files: readonly SourceModule[]): string {
  const samples = SAMPLES.filter((error) => error.constructor.name === name);
  const messages = readable(
    samples.length > 0
      ? samples.map(({ message }) => message)
      : files.flatMap((file) => messagesIn(file, new RegExp(`^${name}$`))),
  );
  if (messages.length === 0) throw new Error(`${name} has no message; add an instance to SAMPLES`);
  return messages.map((message) => `> ${message}`).join('\n>\n');
}
