/**
 * # Running a Compose file without Docker
 *
 * A container is a process in the image's root, with its own namespaces for mounts, processes and the network. There is
 * no seccomp filter, cgroup or restart policy. The network has no route to this machine.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parse } from 'yaml';
import { z } from '../../../../impl/zod.ts';
import { type ProcessResult, ServerProcess } from '../serverProcess.ts';
import type { Image } from './image.ts';

/** Strict, so that a setting which is not implemented here fails the test. */
const Service = z.strictObject({
  image: z.literal('ironfleet'),
  command: z.string().optional(),
  user: z.string().optional(),
  working_dir: z.string().optional(),
  environment: z.record(z.string(), z.string()).default({}),
  volumes: z.array(z.string()).default([]),
  secrets: z
    .array(z.union([z.string(), z.strictObject({ source: z.string(), target: z.string() })]))
    .default([]),
  read_only: z.boolean().default(false),
  cap_drop: z.tuple([z.literal('ALL')]).optional(),
  security_opt: z.tuple([z.literal('no-new-privileges:true')]).optional(),
  healthcheck: z.object({ test: z.tuple([z.literal('CMD')], z.string()) }).optional(),
  // These do not affect a running container.
  restart: z.unknown().optional(),
  profiles: z.unknown().optional(),
});

const ComposeFile = z.object({
  services: z.record(z.string(), Service),
  secrets: z.record(z.string(), z.object({ file: z.string() })),
});

/** Takes the root, its mode, the working folder, triples of a source, a target and a mode, `--`, and the command. */
const ENTER_ROOT = `root=$1 mode=$2 folder=$3; shift 3
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
while [ "$1" != -- ]; do mount --bind -o "$3" "$1" "$root$2"; shift 3; done
mount -o "remount,bind,$mode" "$root"
exec unshare --root "$root" --wd "$folder" "$@"`;

const ip = (command: string): unknown => execFileSync('ip', command.split(' '));

/** `ServerProcess` appends the path of Node to its prefix. The shell takes that for its own name. */
const spawnProgram = (command: readonly string[]): ServerProcess =>
  new ServerProcess(command, {}, ['sh', '-c', 'exec "$@"']);

export class ComposeProject {
  readonly image: Image;
  readonly #file: z.infer<typeof ComposeFile>;
  readonly #folder: string;
  readonly #containers = new Map<string, ServerProcess>();
  readonly #namespaces: string[] = [];

  constructor(text: string, folder: string, image: Image) {
    this.image = image;
    this.#file = ComposeFile.parse(parse(text, { merge: true }));
    this.#folder = folder;
  }

  /** Connects a network namespace for each service to a bridge, and makes the services' names resolve. */
  createNetwork(): void {
    const hub = this.#addNamespace('hub');
    ip(`-n ${hub} link add name switch up type bridge`);
    let hosts = '127.0.0.1 localhost\n::1 localhost\n';
    for (const [index, name] of Object.keys(this.#file.services).entries()) {
      const namespace = this.#addNamespace(name);
      const address = `192.0.2.${index + 1}`;
      ip(`-n ${hub} link add port${index} up master switch type veth peer eth0 netns ${namespace}`);
      ip(`-n ${namespace} address add ${address}/24 dev eth0`);
      for (const device of ['lo', 'eth0']) ip(`-n ${namespace} link set ${device} up`);
      hosts += `${address} ${name}\n`;
    }
    writeFileSync(join(this.image.root, 'etc/hosts'), hosts);
  }

  /** Starts a new container of a service. `args` replace its command, and `user` its user. */
  start(
    name: string,
    args = this.#service(name).command?.split(' ') ?? [],
    user?: string,
  ): ServerProcess {
    const { read_only, working_dir = this.image.WorkingDir ?? '/' } = this.#service(name);
    const container = spawnProgram([
      ...['ip', 'netns', 'exec', namespaceOf(name), 'unshare', '--mount', '--pid', '--kill-child'],
      ...['sh', '-ec', ENTER_ROOT, 'sh', this.image.root, read_only ? 'ro' : 'rw', working_dir],
      ...this.#mounts(name),
      '--',
      ...this.#asUser(name, [...this.image.Entrypoint, ...args], user),
    ]);
    this.#containers.set(name, container);
    return container;
  }

  /** Runs a command in a running container. */
  exec(name: string, command: readonly string[]): ServerProcess {
    const enter = `nsenter --target ${this.#pidOf(name)} --mount --pid --net --root --wd`;
    return spawnProgram([...enter.split(' '), ...this.#asUser(name, command)]);
  }

  checkHealth(name: string): Promise<ProcessResult> {
    const { healthcheck } = this.#service(name);
    if (healthcheck === undefined) throw new Error(`${name} has no health check`);
    return this.exec(name, healthcheck.test.slice(1)).ended;
  }

  /** Sends a signal to the container's process 1, and waits for its end. */
  async stop(name: string, signal: NodeJS.Signals): Promise<ProcessResult | undefined> {
    process.kill(this.#pidOf(name), signal);
    return this.#containers.get(name)?.ended;
  }

  /** Returns the path on this machine of a file in a running container. */
  hostPath(name: string, file: string): string {
    return `/proc/${this.#pidOf(name)}/root${file}`;
  }

  async down(): Promise<void> {
    await Promise.all([...this.#containers.values()].map((each) => each.stop('SIGKILL')));
    for (const namespace of this.#namespaces) ip(`netns delete ${namespace}`);
  }

  #service(name: string): z.infer<typeof Service> {
    return Service.parse(this.#file.services[name]);
  }

  #addNamespace(name: string): string {
    ip(`netns add ${namespaceOf(name)}`);
    this.#namespaces.push(namespaceOf(name));
    return namespaceOf(name);
  }

  /** The container's process 1 is the only child of `unshare`. */
  #pidOf(name: string): number {
    const container = this.#containers.get(name);
    if (container?.hasExited !== false)
      throw new Error(`${name} is not running: ${container?.stderr}`);
    const { pid } = container;
    return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10);
  }

  #asUser(name: string, command: readonly string[], givenUser?: string): readonly string[] {
    const service = this.#service(name);
    const user = givenUser ?? service.user ?? this.image.User ?? '0';
    return [
      ...['setpriv', `--reuid=${user}`, `--regid=${user}`, '--clear-groups', '--pdeathsig=KILL'],
      ...(service.cap_drop ? ['--bounding-set=-all'] : []),
      ...(service.security_opt ? ['--no-new-privs'] : []),
      ...['env', '-i', ...this.image.Env],
      ...Object.entries(service.environment).map((variable) => variable.join('=')),
      ...command,
    ];
  }

  #mounts(name: string): readonly string[] {
    const { volumes, secrets } = this.#service(name);
    const volumeMounts = volumes.flatMap((volume) => {
      const [source = '', target = '', options] = volume.split(':');
      const path = resolve(this.#folder, source);
      // A new named volume gets the owner, the mode and the files of the image's folder.
      if (!existsSync(path)) execFileSync('cp', ['-a', join(this.image.root, target), path]);
      return this.#mount(path, target, options?.includes('ro') ? 'ro' : 'rw');
    });
    const secretMounts = secrets.flatMap((secret) => {
      const { source, target } =
        typeof secret === 'string' ? { source: secret, target: secret } : secret;
      const file = this.#file.secrets[source]?.file;
      if (file === undefined) throw new Error(`${name} uses the undefined secret ${source}`);
      return this.#mount(resolve(this.#folder, file), resolve('/run/secrets', target), 'ro');
    });
    const devices = ['/dev/null', '/dev/urandom'].flatMap((path) => this.#mount(path, path, 'rw'));
    return [...volumeMounts, ...secretMounts, ...devices];
  }

  /** Creates a mount point in the image, and returns the arguments for `ENTER_ROOT`. */
  #mount(source: string, target: string, mode: 'ro' | 'rw'): readonly string[] {
    const point = join(this.image.root, target);
    const isFolder = statSync(source).isDirectory();
    mkdirSync(isFolder ? point : dirname(point), { recursive: true });
    if (!existsSync(point)) writeFileSync(point, '');
    return [source, target, mode];
  }
}

const namespaceOf = (name: string): string => `ironfleet-${process.pid}-${name}`;
