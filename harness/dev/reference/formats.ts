/** # The reference of file formats, from their schemas and the headers of their modules */
import { LATEST_FORMAT } from '../../../impl/storage/manifest.ts';
import { formatTable, readReleases } from '../testing/releases.ts';
import { blocks, code, table } from './markdown.ts';
import { sourceLink } from './source/comments.ts';
import {
  childOf,
  type Definition,
  headerOf,
  loadModule,
  type SourceModule,
} from './source/modules.ts';

const IDENTITY = 'impl/identity/identityFile.ts';
const TRACE = 'impl/trace/traceFormat.ts';
const HISTORY = 'harness/histories/writer.ts';
const FAILURE = 'harness/campaign/behaviour/failure.ts';
const SCHEDULE = 'harness/campaign/behaviour/schedule.ts';
const BACKUP = 'impl/storage/backup.ts';
const EXPORT = 'harness/tools/transfer/jsonLines.ts';
const MANIFEST = 'impl/storage/manifest.ts';

/** The JSON type for the start of a Zod schema or a TypeScript type. Anything else is an object. */
const JSON_TYPES = [
  [/^z\.array|^readonly.*\[\]$/, 'array'],
  [/^z\.base64/, 'Base64'],
  [/^z\.iso/, 'ISO 8601'],
  [/^z\.int/, 'integer'],
  [/^(?:z\.)?(?:string|enum|uuid)/, 'string'],
  [/^(?:z\.)?number/, 'number'],
  [/^(?:z\.)?boolean/, 'boolean'],
  [/^(?:z\.)?unknown/, 'any'],
] as const;

function jsonType(file: SourceModule, source: string): string {
  const text = source.replace(/\s/g, '').replace(/^:|^\(.*?\)=>/, '');
  const resolve = (name: string) => file.textOf(file.resolve(name));
  const literals = text.match(/(?<=^z\.literal\()[^)]+|(?<=(?:^|\|)typeof)[A-Z]\w+/g);
  if (literals !== null) {
    const values = literals.flatMap((each) => (resolve(each) || each).match(/[^[\], ]+/g) ?? []);
    return values.map((value) => code(value.replaceAll("'", '"'))).join(', ');
  }
  const [, type] = JSON_TYPES.find(([pattern]) => pattern.test(text)) ?? [];
  const alias = resolve(text.replace(/\W.*/, ''));
  return type ?? (alias === '' ? 'object' : jsonType(file, alias));
}

function fieldRows(
  file: SourceModule,
  field: Definition,
  prefix = '',
): readonly (readonly string[])[] {
  const { name, node } = field;
  const source = file.textOf(childOf(node, 'value') ?? childOf(node, 'typeAnnotation'));
  const isOptional = node['optional'] === true || /\.(?:optional|default)\(\w*\)$/.test(source);
  return [
    [
      code(prefix + name),
      jsonType(file, source) + (isOptional ? ', optional' : ''),
      file.describe(field),
    ],
    ...file
      .fieldsOf(field)
      .filter(({ doc }) => doc.prose !== '')
      .flatMap((inner) => fieldRows(file, inner, `${prefix}${name}.`)),
  ];
}

/** A table of the fields of these schemas or interfaces. A later one overrides the fields of an earlier one. */
function fieldTable(path: string, ...names: readonly string[]): string {
  const file = loadModule(path);
  const fields = names.flatMap((name) => file.fieldsOf(file.definition(name)));
  const distinct = new Map(fields.map((field) => [field.name, field]));
  return table(
    ['Field', 'Type', 'Meaning'],
    [...distinct.values()].flatMap((field) => fieldRows(file, field)),
  );
}

const command = (name: string): string => `[\`ironfleet ${name}\`](commands/${name}.md)`;

const definedIn = (path: string): string => `The format is defined in ${sourceLink(path)}.`;

const identityFiles = (): string =>
  blocks(
    '## Service files and private key files',
    `${command('create-certs')} writes them. ${definedIn(IDENTITY)}`,
    headerOf('impl/identity/identity.ts'),
    headerOf(IDENTITY),
    '### Service file',
    fieldTable(IDENTITY, 'serviceFile'),
    'Each of the `Servers` has these fields:',
    fieldTable(IDENTITY, 'server'),
    'Each of the `Administrators` and `Clients` has these:',
    fieldTable(IDENTITY, 'administrator'),
    '### Signed service file',
    headerOf('impl/identity/signedService.ts'),
    '### Private key file',
    fieldTable(IDENTITY, 'credentials', 'privateFile'),
  );

const evidenceFiles = (): string =>
  blocks(
    '## Traces',
    `Servers write them with \`trace=FILE\`, and ${command('check-trace')} reads them. ${definedIn(TRACE)}`,
    headerOf(TRACE),
    '### Trace header',
    fieldTable(TRACE, 'TraceHeader'),
    '### Repeated payloads',
    headerOf('impl/trace/payloads.ts'),
    '## Histories',
    `Clients write them with \`history=FILE\`. ${command('check-history')} reads them, and also Jepsen's formats. ${definedIn(HISTORY)}`,
    headerOf(HISTORY),
    '## Failure files',
    `${command('campaign')} writes them, and ${command('replay')} reads them. ${definedIn(FAILURE)}`,
    headerOf(FAILURE),
    fieldTable(FAILURE, 'failureSchema'),
    '### Schedule',
    headerOf(SCHEDULE),
    'The `schedule` has these fields:',
    fieldTable(SCHEDULE, 'schedule'),
    'A step has these:',
    fieldTable(SCHEDULE, 'step'),
  );

const dataFiles = (): string =>
  blocks(
    '## Exports',
    `${command('kv')} writes them with \`export\`, and reads them with \`import\`. ${definedIn(EXPORT)}`,
    headerOf(EXPORT),
    'An entry has these fields:',
    fieldTable(EXPORT, 'entrySchema'),
    'The header has these:',
    fieldTable(EXPORT, 'headerSchema'),
    'The trailer has these:',
    fieldTable(EXPORT, 'trailerSchema'),
    '## Backups',
    `${command('backup')} writes them, and servers read them with \`restore=FILE\`. ${definedIn(BACKUP)}`,
    headerOf(BACKUP),
    '[Entries](#entries) are described below. The header has these fields:',
    fieldTable(BACKUP, 'headerSchema'),
    '## Data folders',
    headerOf('impl/storage/dataFolder.ts'),
    `${command('data')} inspects and verifies a folder. Servers read the formats 1 to ${LATEST_FORMAT}.`,
    '### Manifest',
    headerOf(MANIFEST),
    headerOf('impl/storage/checkedFile.ts'),
    fieldTable(MANIFEST, 'StoreIdentity', 'Manifest'),
    '### Entries',
    headerOf('impl/storage/entries.ts'),
    headerOf('impl/storage/longRecords.ts'),
    '### Write-ahead log',
    headerOf('impl/storage/log.ts'),
    '### Data marker',
    headerOf('impl/storage/dataMarker.ts'),
  );

export async function formatPages(): Promise<ReadonlyMap<string, string>> {
  const page = blocks(
    '# File formats',
    'This page describes the files that commands and servers write, so that your own tools can read them.',
    '## Encoding',
    headerOf('impl/support/userText.ts'),
    identityFiles(),
    evidenceFiles(),
    dataFiles(),
    '## Versions in each release',
    'A release reads all the versions in its column, and writes none that is higher. Service files and private key files have no version.',
    "A store's data folders and backups hold its snapshot, so a release must know that version too. From version 6 on, a snapshot has the revisions of keys.",
    formatTable(readReleases()),
  );
  return new Map([['harness/docs/reference/formats.md', page]]);
}
