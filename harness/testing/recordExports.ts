/** # Release script: adds the package's current exports to the list of released names, and never removes any */
import { currentExports, recordedExports, writeRecord } from './packageExports.ts';

const paths = new Map(recordedExports());
for (const [path, names] of currentExports()) {
  const values = [...(paths.get(path) ?? [])].filter(([, kind]) => kind === 'value');
  paths.set(path, new Map([...(paths.get(path) ?? []), ...names, ...values]));
}
writeRecord(paths);
