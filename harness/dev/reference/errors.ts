/** # The reference of exit codes, verdicts and errors */
import { read } from '../site/sources.ts';
import { errorClassSections } from './errorClasses.ts';
import { blocks, code, section, table } from './markdown.ts';
import { headerOf, loadModule } from './source/modules.ts';

/** Each verdict, a module of the harness that prints it, and its meaning. */
const VERDICTS = [
  [
    'GREEN',
    'campaign/report.ts',
    '`campaign` or `crash` found no violation. See [what that proves](../trust.md).',
  ],
  ['GREEN so far', 'campaign/report.ts', 'The campaign stopped early, without a violation.'],
  [
    'NOT GREEN',
    'campaign/report.ts',
    'There was no violation, but something that the description names was not checked. See [campaigns](../check/campaigns.md#why-is-my-campaign-not-green).',
  ],
  [
    'REFUSED',
    'campaign/verdictLine.ts',
    'A check found a violation. See [how to read a counterexample](../check/failures.md).',
  ],
  [
    'CANNOT REPEAT',
    'campaign/counterexamples/worldVersion.ts',
    '`replay` could not reproduce a failure from another version of the simulated world. Run a campaign again.',
  ],
  [
    'the search was complete',
    'explorer/results/report.ts',
    '`explore` found no violation in any state of its instances.',
  ],
  [
    'the search was incomplete',
    'explorer/results/report.ts',
    '`explore` found no violation, and lists what it left out. Unless NOT GREEN follows, those are your own bounds and what only campaigns check.',
  ],
  [
    'COUNTEREXAMPLE to induction',
    'induction/report.ts',
    'A step breaks an invariant, perhaps from an unreachable state. Fix the protocol, or strengthen the invariants.',
  ],
  [
    'PROVED',
    'prover/verdict/report.ts',
    '`prove` proved the listed conditions, under the listed assumptions.',
  ],
  [
    'PARTIAL',
    'prover/verdict/serviceReport.ts',
    '`prove --only` found that the selected parts hold. Only a run without it is a proof.',
  ],
  [
    'COUNTEREXAMPLE',
    'prover/verdict/counterexample.ts',
    '`prove` found a reachable violation. Fix the protocol, or the violated condition.',
  ],
  ['LEGAL', 'traces/report.ts', 'Every step in the traces is allowed.'],
  [
    'LINEARIZABLE',
    'histories/report.ts',
    'A single machine could have given all replies of the history.',
  ],
  [
    'UNDECIDED',
    'histories/report.ts',
    '`check-history` gave up its search. Raise `--time`, or record fewer concurrent calls to each key. From `prove`: nothing is proved, and the next lines say why.',
  ],
  [
    'SOUND',
    'tools/data/report.ts',
    '`data verify` found every checksum right. The line says whether it also compared the stores.',
  ],
  [
    'NOTHING CHECKED',
    'traces/report.ts',
    'No host took a step, no reply observed the state, or no server was killed. Run for longer, with clients that also read.',
  ],
] as const;

/** Each gap whose message has no remedy, a module of the harness that prints it, and what to do. */
const GAPS = [
  [
    'the specification never took a step',
    'campaign/coverage/coverage.ts',
    'Check that hosts act, and that `spec.view` reads what they change.',
  ],
  [
    'nothing was checked at',
    'campaign/coverage/coverage.ts',
    'Give that boundary work: B4 needs packets, and B7 needs calls by clients.',
  ],
  [
    'its premise never held',
    'simulator/goals/premiseTracker.ts',
    'Make behaviours reach the state from which `eventually` promises progress.',
  ],
  [
    'stayed undecided',
    'campaign/verdict.ts',
    'For linearizability, use fewer clients or `--steps`. For liveness, look for message storms or very short timers.',
  ],
  [
    'never listened',
    'programs/exercised.ts',
    "Read the database's last output, and correct its options.",
  ],
  ['was never evaluated', 'campaign/coverage/gaps.ts', 'Correct the query or the schema.'],
  ['got no reply', 'campaign/coverage/gaps.ts', 'Fix the error that `call` throws without faults.'],
  [
    'no concurrent request succeeded',
    'programs/races/requestGaps.ts',
    "Add `--once`, to see each response with the server's log.",
  ],
  [
    'no requests overlapped',
    'programs/races/requestGaps.ts',
    'Run more behaviours, and check that `requests.setup` finishes.',
  ],
  [
    'no change of the view was seen',
    'programs/specChecker.ts',
    'Add work that changes what `spec.view` reads.',
  ],
] as const;

function messageRow([text, path, meaning]: readonly [string, string, string]): readonly string[] {
  if (!read(`harness/${path}`).includes(text)) throw new Error(`${path} does not print ${text}`);
  return [code(text), meaning];
}

const INTRODUCTION = `This page explains how commands end, and the errors that clients get. To look up a line that begins with
\`ERROR\`, see [Error messages](messages.md). For a service that misbehaves, see [troubleshooting](../operate/troubleshoot.md).`;

const CLASSES = `Import the classes from \`ironfleet\`, and test for them with \`instanceof\`. The examples belong in a \`catch (error)\` block,
where \`store\` is a \`StoreClient\` and \`table\` is an \`ShtClient\`. Names and numbers in the quoted messages are examples.`;

/** A declaration's doc comment, without its first paragraph. */
function detailsOf(path: string, name: string): string {
  const file = loadModule(path);
  return blocks(...file.describe(file.definition(name)).split('\n\n').slice(1));
}

export async function errorPages(): Promise<ReadonlyMap<string, string>> {
  const page = blocks(
    '# Errors, exit codes and verdicts',
    INTRODUCTION,
    section(
      '## Exit codes',
      detailsOf('harness/commands/runCommand.ts', 'runCommand'),
      'The page of each [command](commands.md) says what its codes mean in detail.',
    ),
    section('## Verdicts', table(['Verdict', 'Meaning'], VERDICTS.map(messageRow))),
    section('## Gaps of campaigns', table(['Message', 'What to do'], GAPS.map(messageRow))),
    section('## Errors of the client library', headerOf('impl/client/errors.ts'), CLASSES),
    ...errorClassSections(),
    section(
      '## Errors of the Redis port',
      detailsOf('impl/resp/replies.ts', 'ErrorReply'),
      '[Error messages](messages.md#replies-of-the-redis-port) lists their texts.',
    ),
  );
  return new Map([['harness/docs/reference/errors.md', page]]);
}
