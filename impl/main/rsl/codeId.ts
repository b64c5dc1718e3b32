/**
 * # Identifying the code of a user's service
 *
 * The id is a hash of all that may decide the service's replies, as far as a server can tell: the class, the modules that
 * the process has loaded, and Node's major version. It depends on no path, and not on this package.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { ServiceClass } from '../../apps/service.ts';

const ID_BYTES = 6;

/** The oldest major version of Node on which any release has stored an id. */
const OLDEST_NODE = 20;

export interface CodeIds {
  readonly code: number;
  /** The ids that the same code had on earlier major versions of Node. */
  readonly codeOnEarlierNodes: readonly number[];
}

export function codeIdsOf(service: ServiceClass): CodeIds {
  const source = typeof service === 'function' ? service : service.initialize;
  const files = [process.argv[1] ?? '', ...loadedFiles()];
  const hashes = [...new Set(files.flatMap(hashOfFile))].sort();
  const parts = [String(source), service.requestsVersion ?? 1, service.codeVersion, hashes];
  const idOn = (major: number): number =>
    createHash('sha256')
      .update(JSON.stringify([`${major}`, ...parts]))
      .digest()
      .readUIntBE(0, ID_BYTES);
  const major = Number.parseInt(process.versions.node, 10);
  return {
    code: idOn(major),
    codeOnEarlierNodes: Array.from({ length: major - OLDEST_NODE }, (_, i) =>
      idOn(OLDEST_NODE + i),
    ),
  };
}

function hashOfFile(path: string): readonly string[] {
  try {
    return [createHash('sha256').update(readFileSync(path)).digest('hex')];
  } catch {
    return [];
  }
}

/** Only the inspector lists ES modules. A session within the process opens no port. */
function loadedFiles(): readonly string[] {
  if (!process.features.inspector) return [];
  const files = Object.keys(createRequire(process.execPath).cache);
  try {
    const session = new (process.getBuiltinModule('node:inspector').Session)();
    session.connect();
    session.on('Debugger.scriptParsed', ({ params: { url, isModule } }) => {
      if (isModule && url.startsWith('file:')) files.push(fileURLToPath(url));
    });
    session.post('Debugger.enable');
    session.disconnect();
  } catch {
    // Node's permission model forbids the inspector.
  }
  // In a bundle, this module has no file of its own.
  const [ownUrl] = /^file:.*\/(?=impl\/main\/rsl\/codeId\.js$)/.exec(import.meta.url) ?? [];
  return ownUrl === undefined
    ? files
    : files.filter((file) => !file.startsWith(fileURLToPath(ownUrl)));
}
