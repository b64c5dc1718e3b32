/** # All edits of a server campaign. The further ones need programs that do not share their modules. */
import type { SourceEdit } from '../../programs/worldMessages.ts';
import { EDITS, edit, literal, PROBES } from './instrumentation.ts';
import { UNCACHED_REPLY } from './lostReplies.ts';

const TRANSFER = `${PROBES}.transfer?`;
const COMMANDS = '../harness/commands';

/** Gives the twins a module's exports. If they imported it, they would miss the patches of a mutant. */
const share = (module: string, names: string): SourceEdit =>
  edit(module, '$', `\nObject.assign(${PROBES}.code.${module.split('/')[0]}, { ${names} });`);

const prepend = (module: string, code: string, statement: string): SourceEdit =>
  edit(module, literal(code), `${statement}; $&`);

// biome-ignore format: a table
export const SERVER_EDITS: readonly SourceEdit[] = [
  ...EDITS,
  edit('main/rsl/server', literal('new Replica('), `${PROBES}.createReplica(service.friendlyName, `),
  share('rsl/replica', 'Replica'),
  share('rsl/snapshot', 'createSnapshot'),
  share('rsl/executor', 'execute'),
  share('rsl/messages', 'marshal, parse'),
  edit('main/sht/server', literal('new PacedHost('), `${PROBES}.createShtHost(`),
  share('sht/pacedHost', 'PacedHost'),
  share('sht/snapshot', 'snapshotOf'),
  share('sht/moving', 'delegate'),
  share('sht/messages', 'parse'),
  prepend('rsl/executor', 'r.observer.replySent', `if (!r.executor.replyCache.get(client)?.hasBody) ${PROBES}.mark('${UNCACHED_REPLY}')`),
  edit(`${COMMANDS}/transfer/snapshot`, 'limit: ', `$&${TRANSFER}.pageKeys ?? `),
  edit(`${COMMANDS}/transfer/entry`, 'BATCH = { items: ', `$&${TRANSFER}.batchKeys ?? `),
  prepend(`${COMMANDS}/transfer/snapshot`, 'const { entries, more }', `${TRANSFER}.onPage()`),
  prepend(`${COMMANDS}/transfer/importer`, 'counts.inFlight = batch', `${TRANSFER}.onBatch('import')`),
  prepend(`${COMMANDS}/cli/operate/storeExportCommand`, 'written += ', `${TRANSFER}.onBatch('export')`),
];
