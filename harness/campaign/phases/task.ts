/**
 * # Code that runs with or without promises
 *
 * The command waits for threads, but `check()` is synchronous. So the phases of a campaign are generators, which yield
 * where an async function would await.
 */

export type MaybePromise<Value> = Value | Promise<Value>;

export type Task<Result> = Generator<unknown, Result, unknown>;

/** `yield* awaited(value)` stands for `await value`. */
export function* awaited<Value>(value: MaybePromise<Value>): Task<Value> {
  // The cast is safe: both drivers send back the settled value.
  return (yield value) as Value;
}

/** Runs a task that yields no promise. */
export function runSync<Result>(task: Task<Result>): Result {
  let step = task.next();
  while (!step.done) step = task.next(step.value);
  return step.value;
}

export async function runAsync<Result>(task: Task<Result>): Promise<Result> {
  let step = task.next();
  while (!step.done) {
    step = await Promise.resolve(step.value).then(
      (value) => task.next(value),
      (error) => task.throw(error),
    );
  }
  return step.value;
}
