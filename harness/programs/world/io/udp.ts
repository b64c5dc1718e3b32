/**
 * # UDP, for programs that send metrics or logs to no listener
 *
 * Every datagram is lost. Programs that exchange datagrams would exercise nothing, so they are rejected.
 */
import type { Socket } from 'node:dgram';
import { builtIn, errno, replace } from '../core/seams.ts';
import type { Handle, ProgramWorld, SimProgram } from '../core/simProgram.ts';

interface Address {
  readonly address: string;
  readonly port: number;
  readonly family: string;
}

type Lookup = (...args: unknown[]) => void;

/** The ports that have been bound or sent to in one behaviour, on any machine. */
const portsByWorld = new WeakMap<ProgramWorld, Map<number, 'bound' | 'sent'>>();

function usePort(program: SimProgram, port: number, use: 'bound' | 'sent'): void {
  const ports = portsByWorld.get(program.world) ?? new Map<number, typeof use>();
  if ((ports.get(port) ?? use) !== use)
    program.rejectUnsupported('UDP between sockets of programs');
  portsByWorld.set(program.world, ports.set(port, use));
}

/** The methods of Node's handle that have no effect here, and return 0. */
const OPTIONS = [
  'setBroadcast',
  'setTTL',
  'setMulticastTTL',
  'setMulticastLoopback',
  'setMulticastInterface',
  'addMembership',
  'dropMembership',
  'addSourceSpecificMembership',
  'dropSourceSpecificMembership',
  'getSendQueueSize',
  'getSendQueueCount',
  'getAsyncId',
];

/** The default of Linux. */
const BUFFER_BYTES = 212_992;

function createHandle(program: SimProgram, family: string, lookup: Lookup): object {
  let local: Address | undefined;
  let remote: Address | undefined;
  let isReferenced = true;
  const handle: Handle = { hasRef: () => isReferenced && local !== undefined };
  program.handles.add(handle);
  const copy = (from: Address | undefined, into: object, code: string): number =>
    Object.assign(into, from) && from ? 0 : errno(code);
  return {
    ...Object.fromEntries([...OPTIONS, 'recvStart', 'recvStop'].map((name) => [name, () => 0])),
    lookup,
    bind(address: string, port: number) {
      local = { address, family, port: Number(port) || ++program.machine.port };
      usePort(program, local.port, 'bound');
      return 0;
    },
    connect(address: string, port: number) {
      remote = { address, family, port };
      return 0;
    },
    disconnect() {
      remote = undefined;
      return 0;
    },
    /** A result of one more than the length means that the call has completed. */
    send(_request: object, chunks: readonly Uint8Array[], _count: number, port: unknown) {
      const destination = remote?.port ?? Number(port);
      usePort(program, destination, 'sent');
      program.reportLimitation(`sent UDP datagrams to port ${destination}, which were lost`);
      return chunks.reduce((sum, { byteLength }) => sum + byteLength, 1);
    },
    open: (fd: number) => program.rejectUnsupported(`a socket on the file descriptor ${fd}`),
    getsockname: (into: object) => copy(local, into, 'EBADF'),
    getpeername: (into: object) => copy(remote, into, 'ENOTCONN'),
    bufferSize: () => BUFFER_BYTES,
    close: () => void program.handles.delete(handle),
    hasRef: () => isReferenced,
    ref() {
      isReferenced = true;
    },
    unref() {
      isReferenced = false;
    },
  };
}

export function simulateUdp(): void {
  const dgram = builtIn<typeof import('node:dgram')>('node:dgram');
  const { kStateSymbol } = builtIn<{ kStateSymbol: symbol }>('internal/dgram');
  for (const name of ['createSocket', 'Socket']) {
    replace(dgram, name, ({ program, real }, ...args: unknown[]) => {
      const socket = real(...args) as Socket & { readonly type: string };
      const state = Reflect.get(socket, kStateSymbol);
      const { lookup } = state.handle;
      state.handle.close();
      state.handle = createHandle(program, socket.type === 'udp6' ? 'IPv6' : 'IPv4', lookup);
      return socket;
    });
  }
}
