/**
 * # The entry point for recording what an application's clients see
 *
 *     import { HistoryWriter, RecordedStore } from 'ironfleet/history';
 */
export { HistoryWriter } from './histories/writer.ts';
export { RecordedStore } from './services/rsl/recordedStore.ts';
