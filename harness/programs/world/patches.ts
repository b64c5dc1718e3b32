/**
 * # A patch applies only while its program runs
 *
 * Programs share Node's modules and JavaScript's own objects. A scan of all their slots takes about a millisecond, so a
 * switch between programs checks only the hot ones: those that a program of this thread has patched before. Scans find
 * new ones, around the first step of a program and at the end of a behaviour. If another program may have seen a patch
 * before a scan found it, the behaviour has a leak and is run again, now with that slot hot. So the result does not
 * depend on what the thread has learned.
 */
import type { Program } from './program.ts';
import type { Slot } from './slots.ts';

/** A leak can keep a behaviour from ending, as when a collector of traces is traced itself. */
const STEPS_BETWEEN_SCANS = 10_000;

interface Patch {
  readonly slot: Slot;
  readonly apply: () => void;
}

/** The slots that a scan checks, in groups. */
const groups: (readonly Slot[])[] = [];
const hot: Slot[] = [];
let hasHotIntrinsics = false;

const patchesOf = new WeakMap<Program, readonly Patch[]>();
/** The program that runs, and whether its patches are in place. */
let current: Program | undefined;
let isApplied = false;
/** The programs that have run since the last scan. */
const candidates = new Set<Program>();
/** The main modules whose first step has been scanned. */
const scanned = new Set<string>();
let isFirstStep = false;
let stepsUntilScan = STEPS_BETWEEN_SCANS;
let leak: string | undefined;

export const addToScans = (slots: readonly Slot[]): void => void groups.push(slots);

export function makeHot(slot: Slot): void {
  if (slot.isHot) return;
  slot.isHot = true;
  hot[hot.length] = slot;
}

/** Like slots, it must work whatever a program has patched. */
function remove(slots: readonly Slot[], patches: Patch[] = []): Patch[] {
  for (let index = 0; index < slots.length; index++) {
    const slot = slots[index] as Slot;
    const apply = slot.remove();
    if (apply !== undefined) patches[patches.length] = { slot, apply };
  }
  return patches;
}

function keep(program: Program, patches: readonly Patch[]): void {
  if (patches.length === 0) patchesOf.delete(program);
  else patchesOf.set(program, patches);
  hasHotIntrinsics ||= patches.some(({ slot }) => slot.isIntrinsic);
}

/** Takes the patches of the running program out. */
function suspend(): void {
  if (current === undefined) return;
  const patches = remove(hot);
  if (isApplied) keep(current, patches);
  isApplied = false;
}

function resume(): void {
  if (current === undefined || isApplied) return;
  isApplied = true;
  const patches = patchesOf.get(current) ?? [];
  for (let index = 0; index < patches.length; index++) patches[index]?.apply();
}

/** Takes all patches out, also unknown ones. */
function scan(): void {
  const known = remove(hot);
  const found: Patch[] = [];
  for (let index = 0; index < groups.length; index++) remove(groups[index] ?? [], found);
  if (current !== undefined && isApplied) keep(current, known);
  isApplied = false;
  for (const { slot } of found) makeHot(slot);
  const [only] = candidates;
  if (candidates.size > 1) leak ??= found[0]?.slot.name;
  else if (only !== undefined) keep(only, [...(patchesOf.get(only) ?? []), ...found]);
  candidates.clear();
  if (current !== undefined) candidates.add(current);
  stepsUntilScan = STEPS_BETWEEN_SCANS;
}

/** Before each step, and with `undefined` when the simulator takes over. */
export function switchPatches(next: Program | undefined): void {
  if (next !== current) {
    suspend();
    current = undefined;
    if (next !== undefined && !candidates.has(next)) {
      // Otherwise the scan after its first step could not tell whose patches it finds.
      if (!scanned.has(next.command.file) && candidates.size > 0) scan();
      candidates.add(next);
      isFirstStep = !scanned.has(next.command.file);
      scanned.add(next.command.file);
    }
    current = next;
  }
  resume();
}

/** The simulator's work between steps does not run on patched functions of JavaScript. */
export function afterStep(): void {
  if (isFirstStep || --stepsUntilScan === 0) scan();
  else if (hasHotIntrinsics) suspend();
  isFirstStep = false;
}

/** Removes the patches of a program that is about to end. Returns which of JavaScript's functions it had replaced. */
export function dropPatches(program: Program): readonly string[] {
  if (program !== current) return [];
  scan();
  return (patchesOf.get(program) ?? []).flatMap(({ slot }) => (slot.isIntrinsic ? slot.name : []));
}

/** Runs work whose changes belong to no program, such as the loading of a module of Node. */
export function withoutPatches<Result>(work: () => Result): Result {
  const wasApplied = isApplied;
  scan();
  try {
    return work();
  } finally {
    for (const slots of groups) for (const slot of slots) slot.rebase();
    if (wasApplied) resume();
  }
}

/** The slots of the modules with which Node and esbuild find and read files. */
const loaderSlots: (readonly Slot[])[] = [];

export const hideFromLoader = (slots: readonly Slot[]): void => void loaderSlots.push(slots);

/** For work that is done once a thread: a program's wrapper of `fs` would see it only in the first behaviour. */
export function withOriginalFs<Result>(work: () => Result): Result {
  const patches: Patch[] = [];
  for (const slots of loaderSlots) remove(slots, patches);
  for (const { slot } of patches) {
    if (!slot.isHot && candidates.size > 1) leak ??= slot.name;
    makeHot(slot);
  }
  try {
    return work();
  } finally {
    for (const { apply } of patches) apply();
  }
}

/** At the end of a behaviour. Returns the name of a patch that may have reached another program. */
export function findLeak(): string | undefined {
  if (candidates.size > 0) scan();
  const found = leak;
  leak = undefined;
  return found;
}
