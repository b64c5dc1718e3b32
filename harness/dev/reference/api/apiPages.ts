/** # The pages about the package's exports, and about the parts of descriptions */
import { blocks, code, fence, list, oneLine, section, table } from '../markdown.ts';
import type { Doc } from '../source/modules.ts';
import { DESCRIPTIONS, TOPICS, type Topic } from './contents.ts';
import { withImports } from './imports.ts';
import { Links } from './links.ts';
import type { Member } from './members.ts';
import { type Entry, readApi, type Section } from './readApi.ts';
import { signatureOf } from './signatures.ts';

export async function apiPages(): Promise<ReadonlyMap<string, string>> {
  const api = readApi();
  const page = (name: string, write: (links: Links) => string) =>
    [`harness/docs/reference/${name}.md`, write(new Links(api, name))] as const;
  return new Map([
    page('api', indexPage),
    ...TOPICS.map((topic) => page(`api/${topic.page}`, (links) => topicPage(links, topic))),
    ...DESCRIPTIONS.map((each) => page(each.page, (links) => descriptionPage(links, each))),
  ]);
}

const INTRODUCTION = `The package has these entry points:

- \`ironfleet/client\` has the clients, with their errors and types. It loads no server code.
- \`ironfleet\` has all of those, and adds servers, key generation and membership changes.
- \`ironfleet/harness\` describes and checks systems. The parts of [\`defineSystem\`](define-system.md) and
  [\`definePrograms\`](define-programs.md) have pages of their own.
- \`ironfleet/history\` records what an application's clients see. It loads no simulator and no server code.
- \`ironfleet/observe\` lets a program under test report events. It loads nothing else.
- \`ironfleet/prove\` proves a described system in a test.

In names, \`Rsl\` stands for the replicated state machine library, which runs Multi-Paxos, and \`Sht\` for the sharded hash
table. Examples that connect need a running service and its files; see [your first cluster](../start/first-cluster.md).`;

function indexPage(links: Links): string {
  const exported = links.api.entries.filter(({ importPaths }) => importPaths.length > 0);
  const row = (entry: Entry) => [
    links.toEntry(entry),
    code(entry.importPaths[0] ?? ''),
    links.prose(entry).replace(/(?<=\.)\s.*/s, ''),
  ];
  const tableOf = (wanted: (entry: Entry) => boolean) =>
    table(['export', 'from', 'summary'], exported.filter(wanted).map(row));
  return blocks(
    '# API',
    INTRODUCTION,
    ...TOPICS.flatMap(({ title, page }) => [`## ${title}`, tableOf((each) => each.page === page)]),
    '## Error classes',
    tableOf(({ kind }) => kind === 'error'),
  );
}

function topicPage(links: Links, { title, page }: Topic): string {
  const entries = links.api.entries.filter((entry) => entry.page === page);
  return blocks(
    `# ${title}`,
    `Part of the ${links.to('API', 'api')}: ${entries.map((each) => links.toEntry(each)).join(', ')}.`,
    ...entries.map((entry) => entryText(links, entry)),
  );
}

function entryText(links: Links, entry: Entry): string {
  const { name, kind, module, importPaths, members } = entry;
  const signature = signatureOf(name, entry);
  const parts = DESCRIPTIONS.find((each) => each.name === name);
  const origin =
    importPaths.length === 0
      ? 'Signatures use this type, but no entry point exports it.'
      : `Import it from ${importPaths.map(code).join(' or ')}.`;
  const classMember = (member: Member) =>
    blocks(
      `### ${name}.${member.name}`,
      fence('ts', member.signature),
      `${links.prose(member)} ${links.typesIn(member.module, member.signature, entry)}`.trim(),
      exampleText(links, member.doc),
    );
  return blocks(
    `## ${name}`,
    links.prose(entry),
    parts ? `See ${links.to('all parts of the description', parts.page)}.` : '',
    fence('ts', signature),
    `${origin} ${links.typesIn(module, signature, entry)}`.trim(),
    kind === 'type' ? memberList(links, members, ({ signature }) => code(inline(signature))) : '',
    exampleText(links, entry.doc),
    ...(kind === 'type' ? [] : members.map(classMember)),
  );
}

const inline = (signature: string): string =>
  oneLine(signature.replace(/(?<=\()\n *|,\n(?=\))/g, ''));

const exampleText = ({ api }: Links, { example }: Doc): string =>
  section('Example:', example && fence('ts', withImports(api, example)));

const memberList = (
  links: Links,
  members: readonly Member[],
  label: (member: Member) => string,
): string =>
  members
    .flatMap((member) => [
      list([`${label(member)}: ${links.prose(member)}`]),
      memberList(links, member.members, label).replace(/^(?=.)/gm, '  '),
    ])
    .filter((lines) => lines !== '')
    .join('\n');

function descriptionPage(
  links: Links,
  { name, page, guide }: (typeof DESCRIPTIONS)[number],
): string {
  const sections = links.api.sections.filter((each) => each.page === page);
  const entry = links.api.entries.find((each) => each.name === name);
  return blocks(
    `# ${name}`,
    `This page lists everything that a description for ${entry ? links.toEntry(entry) : name} can contain.
To write your first one, follow [the guide](../check/${guide}.md).`,
    list(sections.map(({ title }) => links.to(title, page, title))),
    ...sections.map((each) => sectionText(links, each)),
  );
}

/** The types of parts are inferred and hard to read, so only the names of parameters are shown. */
const partLabel = ({ name, parameters, isOptional }: Member): string =>
  code(parameters ? `${name}(${parameters.join(', ')})` : name) + (isOptional ? ' (optional)' : '');

function sectionText(links: Links, parts: Section): string {
  const { title, members, hasExamples, doc } = parts;
  const marksRequired = members.some(({ isOptional }) => isOptional);
  const partText = (part: Member) =>
    blocks(
      `### ${code(part.name)}`,
      `${marksRequired && !part.isOptional ? 'Required. ' : ''}${links.prose(part)}`,
      memberList(links, part.members, partLabel),
      fence('ts', part.doc.example),
    );
  return blocks(
    `## ${title}`,
    links.prose(parts),
    ...(hasExamples ? members.map(partText) : [memberList(links, members, partLabel)]),
    exampleText(links, doc),
  );
}
