/**
 * # The pages of "The life of a request", in markdown
 *
 * A *walkthrough* is prose that alternates with scripted steps of a service. The steps run, and become table rows.
 */
import { posix } from 'node:path';
import { findAction, findHostAction } from '../../campaign/counterexamples/sourceLocation.ts';
import { withDisplayNames } from '../../record/displayNames.ts';
import { type TranscriptStep, transcriptOf } from '../../record/transcript.ts';
import { stepsToMermaid } from '../../reports/export/mermaid.ts';
import { FOLDER, WALKTHROUGHS } from '../site/life/pages.ts';
import { stepsOf, type Walkthrough } from '../site/life/walkthrough.ts';
import { modulesIn, Sources } from '../site/sources.ts';
import { blocks, code, fence, table } from './markdown.ts';

export const lifePages = async (): Promise<ReadonlyMap<string, string>> =>
  new Map([...WALKTHROUGHS].map(([path, each]) => [path, walkthroughPage(each)]));

const HEADER = ['step', 'action', 'code', 'packets', 'specification'];

function walkthroughPage(walkthrough: Walkthrough): string {
  const steps = stepsOf(walkthrough);
  const { record: original, shown } = walkthrough.run(steps);
  const record = withDisplayNames(original);
  const transcript = transcriptOf(record);
  const rows = shown
    .flatMap((index) => transcript[index] ?? [])
    .map((row, index) => {
      const { step, host, action, spec = '' } = row;
      const packets = formatPackets(row);
      if (step === undefined) return [code(host), '', '', packets, ''];
      return [
        `${step}&nbsp;${code(host)}`,
        linkToAction(`protocol/${record.system}`, findAction, action),
        linkToAction(`impl/${record.system}`, findHostAction, action),
        packets,
        'spec' in (steps[index] ?? {}) ? `**next:** ${code(spec)}` : 'stutters',
      ];
    });
  return blocks(
    ...walkthrough.parts.map((part) =>
      typeof part === 'string' ? part : table(HEADER, rows.splice(0, part.length)),
    ),
    '## All steps in one diagram',
    fence('mermaid', [...stepsToMermaid(record, shown)].join('\n')),
    walkthrough.conclusion,
  );
}

/** Lists the packets that a step receives and sends, with each message in backticks. */
function formatPackets({ received, sent }: TranscriptStep): string {
  const format = (packet: string) => packet.replace(/^.*\)/, code);
  const sends = sent.map((packet) => `sends ${format(packet)}`);
  return (received === undefined ? sends : [`receives ${format(received)}`, ...sends]).join(', ');
}

const sources = new Sources([]);

/**
 * Links to the only definition in a folder in which `find` finds the action. A running host reports its action by
 * returning the name, so the only function that returns it has taken the step.
 */
export function linkToAction(folder: string, find: typeof findAction, action: string): string {
  const modules = modulesIn(folder).filter((path) => posix.dirname(path) === folder);
  const links = modules.flatMap((path) => {
    const { declarations, text } = sources.module(path);
    return declarations.flatMap(({ names: [name = ''], start, end }) => {
      const source = text.slice(start, end);
      if (!source.includes(`'${action}'`)) return [];
      const found = find(
        [{ path, lines: source.split('\n'), isBuiltIn: true, isOwn: true }],
        action,
      );
      return found ? [`[${code(name)}](${posix.relative(FOLDER, path)})`] : [];
    });
  });
  const [link] = links;
  if (link === undefined || links.length > 1) {
    throw new Error(`${folder} must have one definition of ${action}, but has ${links.length}`);
  }
  return link;
}
