/** # `fs.watch` and `fs.watchFile` on the simulated disk, with the events of Linux */

import { EventEmitter, on } from 'node:events';
import fs from 'node:fs';
import { basename, isAbsolute, join, resolve } from 'node:path';
import { setInterval } from 'node:timers';
import { fileURLToPath } from 'node:url';
import type { DiskChange } from '../core/disk.ts';
import type { Inode } from '../core/inode.ts';
import { replace } from '../core/seams.ts';
import type { Handle, SimProgram } from '../core/simProgram.ts';

type Listener = (...args: unknown[]) => void;
type WatchEvent = readonly [type: 'rename' | 'change', name: string];

/** Linux drops further events that a process has not read. */
const MAX_QUEUED_EVENTS = 16_384;
/** Time passes even if a listener always changes what it watches. */
const DELIVERY_MS = 0.1;

const textOf = (path: fs.PathLike): string =>
  path instanceof URL ? fileURLToPath(path) : String(path);

/** Returns the path of `target` relative to `folder`. An inode that has changed is always in `entries`. */
function pathTo(target: Inode, folder: Inode, isRecursive: boolean): string | undefined {
  for (const [name, inode] of folder.entries ?? []) {
    if (inode === target) return name;
    const rest = isRecursive && inode ? pathTo(target, inode, true) : undefined;
    if (rest !== undefined) return join(name, rest);
  }
  return undefined;
}

class Watcher extends EventEmitter {
  readonly #program: SimProgram;
  readonly #inode: Inode;
  readonly #name: string;
  readonly #options: fs.WatchOptions;
  readonly #queue: WatchEvent[] = [];
  readonly #deliver: () => void;
  readonly #onChange = (change: DiskChange): void => this.#enqueue(this.#eventOf(change));
  readonly #handle: Handle = {
    hasRef: () => this.#isReferenced,
    release: () => this.#program.machine.disk.watchers.delete(this.#onChange),
  };
  #isReferenced: boolean;

  constructor(program: SimProgram, path: string, options: fs.WatchOptions) {
    super();
    try {
      fs.statSync(path);
    } catch (error) {
      const { message } = error as Error;
      throw Object.assign(Object(error), {
        message: message.replace(', stat ', ', watch '),
        syscall: 'watch',
        filename: path,
      });
    }
    const { disk } = program.machine;
    this.#program = program;
    this.#inode = disk.get(isAbsolute(path) ? path : `${program.folder}/${path}`);
    this.#name = basename(path);
    this.#options = options;
    this.#isReferenced = options.persistent ?? true;
    this.#deliver = program.world.bind(() => this.#emitQueued());
    program.handles.add(this.#handle);
    disk.watchers.add(this.#onChange);
    if (options.signal?.aborted) this.close();
    options.signal?.addEventListener('abort', () => this.close());
  }

  #eventOf({ inode, name, unlinked }: DiskChange): WatchEvent | undefined {
    if (unlinked === this.#inode) return ['rename', this.#name];
    if (inode === this.#inode)
      return name === undefined ? ['change', this.#name] : ['rename', name];
    const { recursive = false } = this.#options;
    const path = pathTo(inode, this.#inode, recursive);
    if (path === undefined) return undefined;
    if (name === undefined) return ['change', path];
    return recursive ? ['rename', join(path, name)] : undefined;
  }

  /** Linux merges an event with an equal one that has not been read. */
  #enqueue(event: WatchEvent | undefined): void {
    const queue = this.#queue;
    if (event === undefined || queue.length === MAX_QUEUED_EVENTS) return;
    if (String(queue.at(-1)) === String(event)) return;
    if (queue.push(event) === 1)
      this.#program.world.schedule(this.#program, DELIVERY_MS, 'fs.watch', this.#deliver);
  }

  #emitQueued(): void {
    const { encoding } = this.#options;
    for (const [type, name] of this.#queue.splice(0)) {
      if (!this.#program.handles.has(this.#handle)) return;
      const bytes = Buffer.from(name);
      this.emit('change', type, encoding === 'buffer' ? bytes : bytes.toString(encoding));
    }
  }

  close(): void {
    if (!this.#program.handles.delete(this.#handle)) return;
    this.#handle.release?.(true);
    process.nextTick(() => this.emit('close'));
  }

  ref(): this {
    this.#isReferenced = true;
    return this;
  }

  unref(): this {
    this.#isReferenced = false;
    return this;
  }
}

/** The options may be missing, or only an encoding. */
function watch(program: SimProgram, path: fs.PathLike, ...rest: readonly unknown[]): Watcher {
  const [first] = rest;
  const options = typeof first === 'string' ? { encoding: first } : { ...Object(first) };
  const watcher = new Watcher(program, textOf(path), options);
  const listener = rest.find((each): each is Listener => typeof each === 'function');
  return listener ? watcher.on('change', listener) : watcher;
}

async function* eventsOf(program: SimProgram, path: fs.PathLike, options: unknown) {
  const watcher = watch(program, path, options);
  try {
    const { signal } = Object(options);
    for await (const [eventType, filename] of on(watcher, 'change', { signal }))
      yield { eventType, filename };
  } finally {
    watcher.close();
  }
}

interface Poller extends EventEmitter {
  stop(): void;
}

/** Node keeps these in one table, which all programs would share. */
const pollersByProgram = new WeakMap<SimProgram, Map<string, Poller>>();

function pollersOf(program: SimProgram): Map<string, Poller> {
  const pollers = pollersByProgram.get(program) ?? new Map<string, Poller>();
  pollersByProgram.set(program, pollers);
  return pollers;
}

/** All fields are zero for a missing file. */
function statOrZeros(path: string, bigint: boolean): fs.Stats | fs.BigIntStats {
  try {
    return fs.statSync(path, { bigint });
  } catch {
    const zeros = fs.statSync('/', { bigint });
    for (const [key, value] of Object.entries(zeros))
      Reflect.set(zeros, key, value instanceof Date ? new Date(0) : bigint ? 0n : 0);
    return zeros;
  }
}

function createPoller(path: string, options: fs.WatchFileOptions): Poller {
  const { interval = 5_007, persistent = true, bigint = false } = options;
  const emitter = new EventEmitter();
  const versionOf = ({ ino, size, mode, mtimeMs, ctimeMs }: typeof previous): string =>
    String([ino, size, mode, mtimeMs, ctimeMs]);
  let previous = statOrZeros(path, bigint);
  if (!previous.ino) process.nextTick(() => emitter.emit('change', previous, previous));
  const timer = setInterval(() => {
    const before = previous;
    previous = statOrZeros(path, bigint);
    if (versionOf(previous) !== versionOf(before)) emitter.emit('change', previous, before);
  }, interval);
  if (!persistent) timer.unref();
  return Object.assign(emitter, {
    ref: () => timer.ref() && emitter,
    unref: () => timer.unref() && emitter,
    stop: () => void timer.close(),
  });
}

export function simulateWatchers(): void {
  replace(fs, 'watch', ({ program }, path: fs.PathLike, ...rest: unknown[]) =>
    watch(program, path, ...rest),
  );
  replace(fs.promises, 'watch', ({ program }, path: fs.PathLike, options: unknown) =>
    eventsOf(program, path, options),
  );
  replace(fs, 'watchFile', ({ program }, file: fs.PathLike, ...rest: unknown[]) => {
    const path = resolve(textOf(file));
    const poller = pollersOf(program).get(path) ?? createPoller(path, { ...Object(rest[0]) });
    pollersOf(program).set(path, poller);
    return poller.on('change', rest.at(-1) as Listener);
  });
  replace(fs, 'unwatchFile', ({ program }, file: fs.PathLike, listener?: Listener) => {
    const path = resolve(textOf(file));
    const poller = pollersOf(program).get(path);
    if (listener) poller?.off('change', listener);
    if (listener && poller?.listenerCount('change')) return;
    poller?.stop();
    pollersOf(program).delete(path);
  });
}
