/**
 * # A log with one row
 *
 * A specification may require that its log contains a certain row. A checker that knows the row's index can avoid the
 * search by passing a log with only that row. If the condition holds for that log, it also holds for the complete one.
 */
import { Log } from '../../spec/framework/log.ts';

/** A log with only the row at `index`, counting from 0; an empty log if there is no such row. */
export function onlyRow<T>(log: Log<T>, index: number | undefined): Log<T> {
  const row = index === undefined ? undefined : log.at(index);
  return row === undefined ? Log.of() : Log.of(row);
}
