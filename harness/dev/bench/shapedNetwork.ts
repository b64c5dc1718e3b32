/**
 * # Three hosts with limited bandwidth, in network namespaces
 *
 * Each host has two interfaces. `peers` leads over a bridge to the other hosts, and its egress can be limited. `clients`
 * leads to this process, and is unlimited. A host has the same address on both.
 *
 * The bridge is in this process's namespace, which must be a new one; see `shapedTrials.ts`. No namespace has a name or a
 * mount point, so the kernel removes each with its last process, even after SIGKILL.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';

export interface NetworkHost {
  readonly address: string;
  /** The wrapper command that runs a program on this host. */
  readonly prefix: readonly string[];
}

export interface ShapedNetwork {
  readonly hosts: readonly NetworkHost[];
  /** Limits what each host sends to all other hosts together. */
  limit(megabitsPerSecond: number): void;
  /** The bytes that hosts have sent to each other since `limit`, with headers and retransmissions. */
  bytesBetweenHosts(): number;
  /** Silently drops all packets of this namespace's open connections to a host's port. New connections work. */
  dropConnections(index: number, port: number): void;
}

const HOSTS = 3;
/** The longest time that a packet waits for a limited link. Packets beyond that are dropped. */
export const QUEUE_MS = 100;
const BUCKET_BYTES = 32_768;

function run(command: string, prefix: readonly string[] = []): string {
  const [program = '', ...args] = [...prefix, ...command.split(' ')];
  return execFileSync(program, args, { encoding: 'utf8' });
}

/** Returns the pid of a process in a new namespace. It exits with this process, when its input closes. */
async function createNamespace(): Promise<number> {
  const holder = spawn('unshare', ['--net', 'cat'], { stdio: ['pipe', 'pipe', 'inherit'] });
  holder.stdin.write('\n');
  const [echo] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (!Buffer.isBuffer(echo) || holder.pid === undefined)
    throw new Error('cannot create a network namespace');
  return holder.pid;
}

async function createHost(index: number): Promise<NetworkHost> {
  const pid = await createNamespace();
  const prefix = ['nsenter', `--net=/proc/${pid}/ns/net`];
  const address = `10.0.0.${index + 1}`;
  const clientAddress = `10.0.1.${index + 1}`;
  run(`ip link add name peers${index} type veth peer name peers netns ${pid}`);
  run(`ip link set dev peers${index} master switch up`);
  run(`ip link add name clients${index} type veth peer name clients netns ${pid}`);
  run(`ip address add ${clientAddress} peer ${address} dev clients${index}`);
  run(`ip link set dev clients${index} up`);
  run(`tc qdisc add dev clients${index} clsact`);
  run(`ip address add ${address}/24 dev peers`, prefix);
  run(`ip address add ${address} peer ${clientAddress} dev clients`, prefix);
  for (const device of ['lo', 'peers', 'clients']) run(`ip link set dev ${device} up`, prefix);
  return { address, prefix };
}

function bytesSentBy({ prefix }: NetworkHost): number {
  const [queue]: readonly { bytes: number }[] = JSON.parse(
    run('tc -statistics -json qdisc show dev peers', prefix),
  );
  return queue?.bytes ?? 0;
}

/** Redirects packets to an interface that leads nowhere, because not every kernel has tc's `drop` action. */
function dropConnection(index: number, localPort: string): void {
  for (const [direction, field] of Object.entries({ egress: 'sport', ingress: 'dport' })) {
    const filter = `protocol ip u32 match ip ${field} ${localPort} 0xffff`;
    run(
      `tc filter add dev clients${index} ${direction} ${filter} action mirred egress redirect dev sink`,
    );
  }
}

export async function createShapedNetwork(): Promise<ShapedNetwork> {
  if (Object.keys(networkInterfaces()).length > 0)
    throw new Error(
      'this process is not in a new network namespace, so its network is left unchanged',
    );
  run('ip link add name switch type bridge');
  run('ip link add name sink type veth peer name drain');
  for (const device of ['lo', 'switch', 'sink', 'drain']) run(`ip link set dev ${device} up`);
  const hosts = await Promise.all(Array.from({ length: HOSTS }, (_, index) => createHost(index)));
  return {
    hosts,
    limit(megabitsPerSecond) {
      const bucket = `rate ${megabitsPerSecond}mbit burst ${BUCKET_BYTES} latency ${QUEUE_MS}ms`;
      for (const { prefix } of hosts) run(`tc qdisc replace dev peers root tbf ${bucket}`, prefix);
    },
    bytesBetweenHosts: () => hosts.reduce((sum, host) => sum + bytesSentBy(host), 0),
    dropConnections(index, port) {
      const remote = `${hosts[index]?.address}:${port}`;
      const sockets = run(`ss --no-header --tcp --numeric state established dst ${remote}`);
      // The local port is the one that is followed by the remote address.
      const localPorts = sockets.match(/(?<=:)\d+(?= +\d)/g);
      if (localPorts === null) throw new Error(`there is no connection to ${remote}`);
      for (const localPort of localPorts) dropConnection(index, localPort);
    },
  };
}
