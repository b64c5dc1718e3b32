/** # The list of error messages, so that a search for one finds it */
import { blocks, list, section } from './markdown.ts';
import { messagesIn, readable, textsOf } from './source/messages.ts';
import { childOf, loadModule, sourcesMatching } from './source/modules.ts';

/** Each area's heading, its page in the manual, and its modules. A module belongs to the first area that matches. */
const AREAS = [
  ['Backups', 'operate/backup.md', /backup|restore/i],
  ['Data folders', 'operate/troubleshoot.md', /\/(?:storage|data)\b/],
  ['Service files, keys and users', 'operate/secure.md', /\/identity\/|users|password|prefixes/],
  ['Proofs', 'reference/commands/prove.md', /\/prove/],
  ['Traces', 'check/traces.md', /\/trace|checkTrace|\/monitor/],
  ['Histories', 'check/histories.md', /histor(?:y|ies)/i],
  ['Local services', 'start/first-cluster.md', /\/(?:local|crash)\b/],
  ['Clients and administration', 'develop/client.md', /\/(?:client|operate|load)\//],
  ['Starting a server', 'operate/deploy.md', /^impl\/(?!support)|\/serv(?:er|ing)\.ts/],
  ['Programs and databases', 'check/programs.md', /\/programs\/|\/init(?!ial)/],
  ['Descriptions of systems', 'check/describe.md', /\/(?:models|registry)\//],
  ['Workers and queues', 'check/ci.md', /\/queue\/|worker/],
  ['Failure files, replays and exports', 'check/failures.md', /failure|replay|\/reports\//],
  ['Model checking and induction', 'check/explore.md', /explor|induction/i],
  ['Campaigns', 'check/campaigns.md', /campaign/],
  ['Arguments and options', 'reference/commands.md', /./],
] as const;

const INTRODUCTION = `A command or a server that cannot do what it was asked prints one of these messages, and exits with code 2. Most of
them end with what to do. Search for a few words of yours, without its names and numbers: \`…\` stands for a part that
varies. Messages that are mostly composed at run time are not listed. [Errors](errors.md) has the exit codes, the
verdicts and the errors of the client library. A server first waits for a missing file or a busy port, as long as its
\`startwait=\` allows.`;

function usageSections(): readonly string[] {
  const files = ['impl', 'harness'].flatMap((folder) =>
    sourcesMatching(folder, /new (?:\w*UsageError|DamagedStore)/),
  );
  return AREAS.map((area) => {
    const [heading, page] = area;
    const messages = files
      .filter(({ path }) => AREAS.find(([, , pattern]) => pattern.test(path)) === area)
      .flatMap((file) => messagesIn(file, /UsageError$|^DamagedStore$/));
    return section(`## ${heading}`, `See also [the manual](../${page}).`, list(readable(messages)));
  });
}

function redisReplies(): readonly string[] {
  const keyspace = loadModule('impl/resp/keyspace.ts');
  return [
    ...sourcesMatching('impl/resp', /new ErrorReply/).flatMap((file) =>
      messagesIn(file, /^ErrorReply$/),
    ),
    ...keyspace
      .fieldsOf(keyspace.definition('REDIS_ERRORS'))
      .flatMap(({ node }) => textsOf(keyspace, childOf(node, 'value'))),
  ].sort();
}

export async function messagePages(): Promise<ReadonlyMap<string, string>> {
  const page = blocks(
    '# Error messages',
    INTRODUCTION,
    ...usageSections(),
    section(
      '## Replies of the Redis port',
      'Redis clients get these. [Their first word](errors.md#errors-of-the-redis-port) says what to do.',
      list(readable(redisReplies())),
    ),
  );
  return new Map([['harness/docs/reference/messages.md', page]]);
}
