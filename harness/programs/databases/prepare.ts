/** # The data that a database server begins with */
import type { PreparedDatabase } from '../world/messages.ts';
import type { Stop, Waiting } from '../worldThread.ts';
import type { Database } from './definitions.ts';

export const settingsOf = ({ settings = {} }: Database): Record<string, string> =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, String(value)]));

/** `folder` is that of the description, and `project` that of its package.json. */
export function* preparedDatabase(
  _name: string,
  _database: Database,
  _folders: { readonly folder: string; readonly project: string },
  _signal: Stop,
): Waiting<PreparedDatabase> {
  throw new Error('not built yet');
}
