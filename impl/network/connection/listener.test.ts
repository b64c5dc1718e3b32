import { Server } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DEFAULT_LIMITS } from '../transportLimits.ts';
import { TcpListener } from './listener.ts';

test('a listener opens no socket on an address that the access rules forbid', async () => {
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(() => {
    throw new Error('no sockets in this test');
  });
  onTestFinished(() => listen.mockRestore());
  const access = {
    checkListenAddress(address) {
      throw new Error(`${address} is forbidden`);
    },
  };
  const options = { host: '127.0.0.1', port: 0, others: [], access };
  await expect(TcpListener.open(options, DEFAULT_LIMITS, {})).rejects.toThrow(
    '127.0.0.1 is forbidden',
  );
  expect(listen).not.toHaveBeenCalled();
});
