/**
 * # The user's code on whose behalf a package writes to a socket
 *
 * A promise, a tick or another asynchronous resource has the call site at which it was made: the user's frames on the stack, or else
 * the call site of the callback that made it. That follows an ORM through its lazy thenables and chains of awaits.
 *
 * A write alone can mislead, because a pool or a queue sends one caller's statement in the callback of another. So the
 * promises that a driver settles when it reads a reply are reported too. `../statementSources.ts` weighs both.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { relative } from 'node:path';
import { types } from 'node:util';
import { promiseHooks } from 'node:v8';
import type { Endpoint } from './endpoint.ts';
import type { MaybeSite, StepTrace } from './messages.ts';
import { outside, running } from './seams.ts';
import { originalOf, type Position } from './sourceMaps.ts';
import { fileOf, isInUsersFile, stack } from './stackFrames.ts';
import type { World } from './world.ts';

/** How many frames are searched, and how many of the user's are kept. */
const [MAX_FRAMES, MAX_USER_FRAMES] = [80, 4];

/** A stack costs up to 100 microseconds. Later statements have no source line. */
const MAX_STACKS = 200_000;

interface Site {
  readonly positions: readonly Position[];
  readonly trigger: number | undefined;
}

/** The simulator, and Node's hooks. */
const isHook = (frame: NodeJS.CallSite): boolean =>
  /^(?:file:|node:internal\/promise_hooks)/.test(fileOf(frame));

const positionOf = (frame: NodeJS.CallSite): Position => ({
  file: fileOf(frame),
  line: (frame.getLineNumber() ?? 1) - 1,
  column: (frame.getColumnNumber() ?? 1) - 1,
});

const isRunningUsersCode = (frames: readonly NodeJS.CallSite[]): boolean =>
  frames.some((frame) => isInUsersFile(frame) && !frame.isAsync());

export class CallSites {
  readonly #world: World;
  /** For each asynchronous resource: its call site, and the number of the event in which it was made. */
  readonly #made = new WeakMap<
    object,
    { readonly site: Site | undefined; readonly event: number }
  >();
  readonly #unflushed = new Map<Endpoint, (Site | undefined)[]>();
  #writes: { readonly packet: number; readonly sites: readonly (Site | undefined)[] }[] = [];
  #settled: (Site | undefined)[] = [];
  #stacks = 0;
  readonly #resources = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type !== 'PROMISE') this.#onMade(resource, false);
    },
  });
  readonly #stopPromises = promiseHooks.createHook({
    init: (promise, parent: unknown) => this.#onMade(promise, parent === undefined),
    settled: (promise) => this.#onSettled(promise),
  });

  constructor(world: World) {
    this.#world = world;
    this.#resources.enable();
  }

  get #isInProgram(): boolean {
    const { program } = running;
    return program !== undefined && program.machine.order.database === undefined;
  }

  #stack(): readonly NodeJS.CallSite[] | undefined {
    return this.#stacks++ < MAX_STACKS ? stack(MAX_FRAMES) : undefined;
  }

  /** Only a promise keeps its call site for a later event: a socket or a timer may serve other callers by then. */
  #inherited(): Site | undefined {
    const resource = executionAsyncResource();
    const { site, event } = this.#made.get(resource) ?? {};
    return event === this.#world.events || types.isPromise(resource) ? site : undefined;
  }

  #current(isNewPromise = false): Site | undefined {
    const [frames, inherited] = [this.#stack(), this.#inherited()];
    if (frames === undefined) return undefined;
    if (!isRunningUsersCode(frames)) return frames.length < MAX_FRAMES ? inherited : undefined;
    // An async function makes its own promise at its head, a line that sends nothing.
    const maker = isNewPromise && frames.find((frame) => !isHook(frame));
    const own = frames.filter((frame) => isInUsersFile(frame) && frame !== maker);
    return {
      positions:
        own.length > 0
          ? own.slice(0, MAX_USER_FRAMES).map(positionOf)
          : (inherited?.positions ?? []),
      trigger: inherited ? inherited.trigger : this.#world.step?.received,
    };
  }

  #onMade(resource: object, isNewPromise: boolean): void {
    if (this.#isInProgram)
      this.#made.set(resource, { site: this.#current(isNewPromise), event: this.#world.events });
  }

  #onSettled(promise: object): void {
    const { step, events } = this.#world;
    const made = this.#made.get(promise);
    if (step?.received === undefined || made === undefined || made.event === events) return;
    // What a reaction or the user's callback settles is a consequence of the reply, and may be anything.
    if (types.isPromise(executionAsyncResource())) return;
    const frames = this.#stack();
    if (frames !== undefined && !isRunningUsersCode(frames)) this.#settled.push(made.site);
  }

  onWrite(socket: Endpoint): void {
    if (!this.#isInProgram || socket.peerMachine?.order.database === undefined) return;
    const sites = this.#unflushed.get(socket) ?? [];
    sites.push(this.#current());
    this.#unflushed.set(socket, sites);
  }

  /** What was written to the socket is about to become packets. */
  onFlush(socket: Endpoint): void {
    const sites = this.#unflushed.get(socket);
    if (sites !== undefined) this.#writes.push({ packet: this.#world.packets, sites });
    this.#unflushed.delete(socket);
  }

  /** Returns what was found since the last call. */
  take(): Pick<StepTrace, 'writes' | 'settled'> {
    const [writes, settled] = [this.#writes, this.#settled];
    [this.#writes, this.#settled] = [[], []];
    return outside(() => ({
      writes: writes.map(({ packet, sites }) => ({ packet, sites: sites.map(this.#resolve) })),
      settled: settled.map(this.#resolve),
    }));
  }

  readonly #resolve = (site: Site | undefined): MaybeSite =>
    site && {
      lines: site.positions
        .map(originalOf)
        // A bundle has the code of packages too.
        .filter(({ file }) => !file.includes('/node_modules/'))
        .map(({ file, line }) => `${relative(this.#world.order.folder, file)}:${line + 1}`),
      trigger: site.trigger,
    };

  stop(): void {
    this.#resources.disable();
    this.#stopPromises();
  }
}
