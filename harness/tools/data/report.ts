/** # The text reports of `ironfleet data` */
import { terminalLine } from '../../../impl/support/terminalText.ts';
import type { FolderOutline, FolderReport } from '../../traces/data/dataFolderReader.ts';
import type { DataReport, InspectedFolder } from './verify.ts';

/** Formats the details of each store, including its lag behind the other stores of its service. */
export const describeStores = (stores: readonly InspectedFolder[]): string =>
  stores
    .map((store) =>
      'problems' in store
        ? [`${store.folder}: damaged`, ...store.problems.map((problem) => `  ✗ ${problem}`)]
        : [`${store.folder}: data of ${store.host}`, ...formatTable(rowsOf(store, stores))],
    )
    .map((lines) => lines.map(terminalLine).join('\n'))
    .join('\n\n');

type Row = readonly [name: string, value: string | number];

function rowsOf(store: FolderReport | FolderOutline, stores: readonly InspectedFolder[]): Row[] {
  const { service, format, parameters, state } = store;
  const options = Object.entries(parameters).map(([name, value]) => `${name}=${value}`);
  return [
    ['service', service],
    ['format', format],
    ['parameters', options.join(' ') || 'none'],
    ['size', `${formatSize(store.bytes)} in ${store.files} files`],
    ['last written', store.written],
    [
      'snapshot',
      state === undefined
        ? 'none yet'
        : `${formatSize(state.bytes)}, after batch ${state.after}, written ${state.written}`,
    ],
    ...('position' in store
      ? contentsOf(store, stores)
      : [['in use', 'by a server; stop it to see its progress'] as const]),
  ];
}

const contentsOf = (store: FolderReport, stores: readonly InspectedFolder[]): Row[] => [
  ['since then', `${store.records} records in ${store.batches} batches`],
  ['position', store.position],
  ...Object.entries(store.contents ?? {}).map(([name, value]): Row => {
    const isProgress = name === store.progress;
    return [name, isProgress ? `${value}${formatLag(store, name, stores)}` : value];
  }),
];

/** Formats a store's lag behind the most advanced store of its service. Empty if there is no lag. */
function formatLag(
  { service, contents }: FolderReport,
  name: string,
  stores: readonly InspectedFolder[],
): string {
  let furthest = '';
  let highest = Number(contents?.[name]);
  for (const other of stores) {
    if (!('contents' in other) || other.service !== service) continue;
    const value = Number(other.contents?.[name]);
    if (value > highest) {
      furthest = other.host;
      highest = value;
    }
  }
  return furthest === '' ? '' : `, ${highest - Number(contents?.[name])} behind ${furthest}`;
}

function formatTable(rows: readonly Row[]): readonly string[] {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, value]) => `  ${name.padEnd(width)}  ${value}`);
}

export function describeVerified({
  stores,
  problems,
  isCompared,
  unchecked = [],
}: DataReport): string {
  const lines = stores.map(
    ({ folder, host, position, records }) =>
      `${folder}: data of ${host}, intact up to batch ${position}, ${records} records after the snapshot`,
  );
  const comparison =
    unchecked.length === 0
      ? 'and the stores are a state that the specification allows'
      : 'but the stores could be compared only in part';
  const verdict = isCompared
    ? `SOUND: every checksum is right, ${comparison}`
    : 'SOUND: every checksum is right. The stores were not compared: for a system of your own, give its '
      + 'module, and then the data of all servers';
  return (
    problems.length > 0 ? ['REFUSED', ...problems.map((problem) => `  ✗ ${problem}`)] : [verdict]
  )
    .concat(
      unchecked.map((line) => `  Not checked: ${line}`),
      lines,
    )
    .map(terminalLine)
    .join('\n');
}

const UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

function formatSize(bytes: number): string {
  const unit = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  const value = bytes / 1024 ** unit;
  return `${unit === 0 ? value : value.toFixed(1)} ${UNITS[unit]}`;
}
