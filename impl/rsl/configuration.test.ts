import { expect, test } from 'vitest';
import { encodeCommand as writeAsProtocol } from '../../protocol/rsl/membership.ts';
import { ofBytes } from '../../refinement/framework/byteStrings.ts';
import { decodeCommand, encodeCommand } from './configuration.ts';

const COMMAND = { after: 2, voters: [1, 2, 3], learners: [4] };

test('a command is encoded as in the protocol, and round-trips', () => {
  const command = { ...COMMAND, file: Uint8Array.of(1, 0xff) };
  const encoded = new Uint8Array(encodeCommand(command));
  expect([...encoded]).toEqual([...ofBytes(writeAsProtocol({ ...COMMAND, file: '\x01\xff' }))]);
  expect(decodeCommand(encoded)).toEqual(command);
});

test('a truncated or corrupted request is not a command', () => {
  const encoded = encodeCommand({ ...COMMAND, file: new Uint8Array(0) });
  for (let length = 0; length < encoded.length; length++) {
    expect(decodeCommand(encoded.subarray(0, length))).toBeUndefined();
  }
  expect(decodeCommand(encoded.with(0, 0))).toBeUndefined();
  expect(decodeCommand(encoded.with(8, 0xff))).toBeUndefined(); // The highest byte of `after`.
});
