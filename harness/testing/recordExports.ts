/** # Run for a release: adds what the package exports to the names that must stay. It removes none. */
import { currentExports, recordedExports, writeRecord } from './packageExports.ts';

const paths = new Map(recordedExports());
for (const [path, names] of currentExports()) {
  const values = [...(paths.get(path) ?? [])].filter(([, kind]) => kind === 'value');
  paths.set(path, new Map([...(paths.get(path) ?? []), ...names, ...values]));
}
writeRecord(paths);
