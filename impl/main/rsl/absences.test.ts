import { expect, test } from 'vitest';
import { SimulatedDisk } from '../../../harness/simulator/hosts/simulatedDisk.ts';
import { Absences } from './absences.ts';

/** Starts a server whose only peer is not connected. `starts` ends with this start. */
function start(disk = new SimulatedDisk(), starts = ['1']) {
  const peer = { endPoint: 'b0', isConnected: false, connectionsOpened: 0 };
  return { disk, peer, absences: new Absences({ others: [peer] }, { disk, starts }) };
}

const absentSince = (voted: number) => [{ server: 'b0', voted }];

test('an absence keeps the vote at which it began, and ends with a connection', () => {
  const { absences, peer } = start();
  absences.update(5);
  absences.update(9);
  expect(absences.all).toEqual(absentSince(5));
  Object.assign(peer, { isConnected: true, connectionsOpened: 1 });
  absences.update(9);
  expect(absences.all).toEqual([]);
});

test('a connection between two updates renews the absence', () => {
  const { absences, peer } = start();
  absences.update(5);
  peer.connectionsOpened++;
  absences.update(9);
  expect(absences.all).toEqual(absentSince(9));
});

test.for([
  ['the next start', 5, ['0', '1', '2'], 0],
  ['the next start, after a brief connection', 9, ['0', '1', '2'], 1],
  ['a later start', 9, ['0', '1', '2', '3'], 0],
])('at %s, an absence saved at vote 5 counts from %i', ([, voted, starts, connectionsOpened]) => {
  const first = start(undefined, ['0', '1']);
  first.absences.update(5);
  first.absences.save();
  const { absences, peer } = start(first.disk, starts);
  peer.connectionsOpened = connectionsOpened;
  absences.update(9);
  expect(absences.all).toEqual(absentSince(voted));
});

test('a disk error while saving is not fatal', () => {
  const { absences, disk } = start();
  absences.update(5);
  disk.create = () => {
    throw new Error('The disk is full');
  };
  expect(() => absences.save()).not.toThrow();
});
