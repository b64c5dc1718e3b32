/** # Files that users may try to import, but must convert first */
import { EXAMPLE } from './jsonLines.ts';

/** etcd's snapshots and its file `member/snap/db` are bbolt databases. The magic number follows a page header. */
const BBOLT = { offset: 16, magic: Buffer.of(0xed, 0xda, 0x0c, 0xed) };

const ETCD_SNAPSHOT =
  'this is a snapshot of etcd. Serve it with `etcdutl snapshot restore FILE --data-dir restored` (etcdctl before etcd 3.5) and `etcd --data-dir restored`, '
  + 'and import the output of `etcdctl get "" --prefix -w json`';

/** Valkey has its own signature since version 9, and Redis cannot read those dumps. */
const DUMPS = [
  { signature: /^REDIS\d{4}/, product: 'Redis', server: 'redis-server' },
  { signature: /^VALKEY\d{3}/, product: 'Valkey', server: 'valkey-server' },
] as const;

/** Without `--save ""`, the server overwrites the dump when it stops. */
const describeDump = ({ product, server }: (typeof DUMPS)[number]): string =>
  `this is a dump of ${product}. Serve it with \`${server} --port 6380 --dir FOLDER --dbfilename FILE --save ""\`, `
  + 'and import redis://localhost:6380';

const JSON_ARRAY = `this is a JSON array, but an import needs one object on each line, such as ${EXAMPLE}. Convert it with \`jq -c '.[]' FILE > keys.jsonl\``;

const INDENTED_JSON = `this is indented JSON, but an import needs one object on each line, such as ${EXAMPLE}. Convert it with \`jq -c . FILE > keys.jsonl\``;

/** Names a binary format by its first bytes, with the commands that convert it. */
export function describeBinaryFormat(start: Buffer): string | undefined {
  const { offset, magic } = BBOLT;
  if (start.subarray(offset, offset + magic.length).equals(magic)) return ETCD_SNAPSHOT;
  const dump = DUMPS.find(({ signature }) => signature.test(start.toString('latin1', 0, offset)));
  return dump && describeDump(dump);
}

/** Like {@link describeBinaryFormat}, for text that is not from etcdctl. */
export function describeTextFormat(start: string): string | undefined {
  if (/^\s*\[\s*(?:[{["\]]|$)/.test(start)) return JSON_ARRAY;
  return /^\s*\{\r?\n/.test(start) ? INDENTED_JSON : undefined;
}
