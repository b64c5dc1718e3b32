/**
 * # Isolates monkey patches: each applies only while its program runs
 *
 * Programs share Node's modules and JavaScript's built-in objects. Scanning all their slots (see `slots.ts`) takes
 * about a millisecond, so a switch between programs checks only the hot slots: those that a program in this thread has
 * patched before. Full scans find new ones, around each step that runs a module for the first time, and at the end of a
 * behaviour. If another program may have seen a patch before a scan found it, the patch has leaked, and the behaviour is
 * rerun with that slot hot. So the result does not depend on which slots were already hot.
 */
import type { Slot } from './slots.ts';

/**
 * Scans are also periodic, because a leak can keep a behaviour from ending, as when a trace collector is itself traced.
 */
const STEPS_BETWEEN_SCANS = 10_000;

interface Patch {
  readonly slot: Slot;
  readonly apply: () => void;
}

const slotGroups: (readonly Slot[])[] = [];
const hotSlots: Slot[] = [];
let hasHotIntrinsics = false;

/** A program, of which this module needs only the identity. */
type PatchOwner = object;

const patchesByProgram = new WeakMap<PatchOwner, readonly Patch[]>();
/** The running program, and whether its patches are applied. */
let current: PatchOwner | undefined;
let isApplied = false;
/** The programs that have run since the last scan. Without any, nothing is patched. */
const candidates = new Set<PatchOwner>();
/** The modules that have run in this thread. */
const scannedFiles = new Set<string>();
let isScanDue = false;
let stepsUntilScan = STEPS_BETWEEN_SCANS;
let leak: string | undefined;

export const addToScans = (slots: readonly Slot[]): void => void slotGroups.push(slots);

export function makeHot(slot: Slot): void {
  if (slot.isHot) return;
  slot.isHot = true;
  hotSlots[hotSlots.length] = slot;
}

/** Avoids iterators and array methods, which a program may have patched. */
function removePatches(slots: readonly Slot[], patches: Patch[] = []): Patch[] {
  for (let index = 0; index < slots.length; index++) {
    const slot = slots[index] as Slot;
    const apply = slot.remove();
    if (apply !== undefined) patches[patches.length] = { slot, apply };
  }
  return patches;
}

function savePatches(program: PatchOwner, patches: readonly Patch[]): void {
  if (patches.length === 0) patchesByProgram.delete(program);
  else patchesByProgram.set(program, patches);
  hasHotIntrinsics ||= patches.some(({ slot }) => slot.isIntrinsic);
}

/** Removes the running program's patches. */
function suspend(): void {
  if (current === undefined) return;
  const patches = removePatches(hotSlots);
  if (isApplied) savePatches(current, patches);
  isApplied = false;
}

function resume(): void {
  if (current === undefined || isApplied) return;
  isApplied = true;
  const patches = patchesByProgram.get(current) ?? [];
  for (let index = 0; index < patches.length; index++) patches[index]?.apply();
}

/** Removes all patches, including those in slots that are not yet hot. */
function scan(): void {
  stepsUntilScan = STEPS_BETWEEN_SCANS;
  if (candidates.size === 0) return;
  const knownPatches = removePatches(hotSlots);
  const newPatches: Patch[] = [];
  for (let index = 0; index < slotGroups.length; index++)
    removePatches(slotGroups[index] ?? [], newPatches);
  if (current !== undefined && isApplied) savePatches(current, knownPatches);
  isApplied = false;
  for (const { slot } of newPatches) makeHot(slot);
  const [soleCandidate] = candidates;
  if (candidates.size > 1) leak ??= newPatches[0]?.slot.name;
  else if (soleCandidate !== undefined)
    savePatches(soleCandidate, [...(patchesByProgram.get(soleCandidate) ?? []), ...newPatches]);
  candidates.clear();
  if (current !== undefined) candidates.add(current);
}

/** Called before each step, and with `undefined` when the simulator takes over. */
export function switchPatches(next: PatchOwner | undefined): void {
  if (next !== current) {
    suspend();
    if (next !== undefined) candidates.add(next);
    current = next;
  }
  resume();
}

/** Called before a module runs, which is when patches are usually made. */
export function beforeModule(file: string): void {
  if (scannedFiles.has(file)) return;
  scannedFiles.add(file);
  if (isScanDue) return;
  isScanDue = true;
  // Scan now, so that the scan after this step finds only this program's patches.
  scan();
  resume();
}

/** Ensures that the simulator does not call patched JavaScript built-ins between steps. */
export function afterStep(): void {
  if (isScanDue || --stepsUntilScan === 0) scan();
  else if (hasHotIntrinsics) suspend();
  isScanDue = false;
}

/**
 * Removes the patches of a program that is about to exit. Returns the names of the JavaScript built-ins that it had
 * replaced.
 */
export function dropPatches(program: PatchOwner): readonly string[] {
  if (program !== current) return [];
  scan();
  return (patchesByProgram.get(program) ?? []).flatMap(({ slot }) =>
    slot.isIntrinsic ? slot.name : [],
  );
}

/** Runs work whose changes belong to no program, such as loading a built-in module. */
export function withoutPatches<Result>(work: () => Result): Result {
  const wasApplied = isApplied;
  scan();
  try {
    return work();
  } finally {
    for (const slots of slotGroups) for (const slot of slots) slot.rebase();
    if (wasApplied) resume();
  }
}

/** The slots of the modules with which Node and esbuild find and read files. */
const loaderSlots: (readonly Slot[])[] = [];

export const hideFromLoader = (slots: readonly Slot[]): void => void loaderSlots.push(slots);

/**
 * Runs once-per-thread work with `fs` unpatched. A program's wrapper of `fs` would otherwise see it in the first
 * behaviour only.
 */
export function withOriginalFs<Result>(work: () => Result): Result {
  if (candidates.size === 0) return work();
  const patches: Patch[] = [];
  for (const slots of loaderSlots) removePatches(slots, patches);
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

/** Called at the end of a behaviour. Returns the name of a patch that may have leaked to another program. */
export function findLeak(): string | undefined {
  scan();
  const name = leak;
  leak = undefined;
  return name;
}
