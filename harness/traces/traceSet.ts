/**
 * # The traces of one service
 *
 * Sorts traces by host, and verifies that they cover all hosts of one service. If membership can change, each trace
 * lists only the hosts that its server knew at startup. These lists are merged by the hosts' indices.
 */

import { UsageError } from '../../impl/support/usageError.ts';
import type { TraceHeader, TraceHost } from '../../impl/trace/traceFormat.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { TraceReader } from './reader.ts';

export interface TraceSet {
  /** The common header, with all current and past hosts. */
  readonly header: TraceHeader;
  /** One per host, in the header's order. */
  readonly readers: readonly TraceReader[];
}

/** Throws a {@link UsageError} if the traces do not belong together. `first` must be one of `readers`. */
export function assembleTraceSet(first: TraceReader, readers: readonly TraceReader[]): TraceSet {
  const header = mergeHeaders(first, readers);
  const traceOf = new Map(readers.map((reader) => [reader.recordedBy.endPoint, reader]));
  const inOrder = header.hosts.map(({ name, endPoint }) => {
    const reader = traceOf.get(endPoint);
    if (reader !== undefined) return reader;
    throw new UsageError(`No trace of ${name} is given; give one of each host`);
  });
  return { header, readers: inOrder };
}

/**
 * Returns the common header with all hosts that the traces list, and makes the readers use its host indices. Throws a
 * {@link UsageError} if the traces do not belong together. The first argument must be one of `readers`.
 */
export function mergeHeaders(
  { path, header }: TraceReader,
  readers: readonly TraceReader[],
): TraceHeader {
  for (const reader of readers) requireAgreement({ path, header }, reader);
  const hosts = header.members === undefined ? header.hosts : allHosts(readers);
  const traceOf = new Map<string, TraceReader>();
  for (const reader of readers) {
    const { name, endPoint } = reader.recordedBy;
    const other = traceOf.get(endPoint);
    if (other !== undefined) {
      throw new UsageError(
        `${other.path} and ${reader.path} are both traces of ${name}; give one of each host`,
      );
    }
    traceOf.set(endPoint, reader);
    if (hosts !== header.hosts) reader.reindexHosts(hosts);
  }
  return { ...header, hosts };
}

function requireAgreement(
  one: Pick<TraceReader, 'path' | 'header'>,
  other: Pick<TraceReader, 'path' | 'header'>,
): void {
  const shared = ['service', 'serviceType', 'members', 'parameters'] as const;
  const fields = one.header.members === undefined ? ([...shared, 'hosts'] as const) : shared;
  const field = fields.find((key) => !equal(one.header[key], other.header[key]));
  if (field !== undefined) throw mismatchError(one.path, other.path, field);
}

const mismatchError = (one: string, other: string, subject: string): UsageError =>
  new UsageError(`${one} and ${other} were not recorded together: they do not agree on ${subject}`);

/** Merges the hosts of all headers by index. */
function allHosts(readers: readonly TraceReader[]): readonly TraceHost[] {
  const hostsByIndex = new Map<number, TraceHost & { readonly path: string }>();
  for (const { path, header } of readers) {
    for (const [index, { name, endPoint, number: hostIndex = index }] of header.hosts.entries()) {
      for (const [otherIndex, other] of hostsByIndex) {
        const isSame = other.endPoint === endPoint;
        if (isSame === (otherIndex === hostIndex) && (isSame || other.name !== name)) continue;
        throw mismatchError(other.path, path, `who ${name} is`);
      }
      if (!hostsByIndex.has(hostIndex)) hostsByIndex.set(hostIndex, { name, endPoint, path });
    }
  }
  return Array.from({ length: Math.max(...hostsByIndex.keys()) + 1 }, (_, hostIndex) => {
    const host = hostsByIndex.get(hostIndex);
    if (host !== undefined) return { name: host.name, endPoint: host.endPoint };
    throw new UsageError(
      `No trace of server ${hostIndex + 1} is given; give one of each that was ever a member`,
    );
  });
}
