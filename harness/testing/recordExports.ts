/** # Release script: adds the exports of the entry points to the list of released names, and never removes any */
import { readExportList, writeExportList } from '../released/exportList.ts';
import { builtExports, ENTRY_POINTS } from './packageExports.ts';
import { ROOT } from './pages.ts';

const list = new Map(readExportList(ROOT));
for (const [path, file] of ENTRY_POINTS) {
  const names = new Map(list.get(path));
  for (const [name, kind] of builtExports(file)) {
    if (names.get(name) !== 'value') names.set(name, kind);
  }
  list.set(path, names);
}
writeExportList(ROOT, list);
