/** Keeps the handlers of a described system from calling the process's timers, clocks and random numbers. */

import { outsideCalls } from '../simulator/supervision/outsideCalls.ts';
import type { AnyDescription } from './description.ts';

/** Wraps all handlers of a description so that forbidden calls throw. */
export function withoutOutsideCalls(system: AnyDescription): AnyDescription {
  const { actions, on, timers: timerHandlers, initial } = system;
  return {
    ...system,
    initial: guardHandler(initial),
    ...(actions && {
      actions: mapValues(actions, (handler) =>
        typeof handler === 'function'
          ? guardHandler(handler)
          : { ...handler, do: guardHandler((turn) => handler.do(turn)) },
      ),
    }),
    ...(on && { on: mapValues(on, (handler) => handler && guardHandler(handler)) }),
    ...(timerHandlers && { timers: mapValues(timerHandlers, guardHandler) }),
  };
}

const guardHandler =
  <Turn, Result>(handler: (turn: Turn) => Result) =>
  (turn: Turn): Result => {
    outsideCalls.begin();
    try {
      return handler(turn);
    } finally {
      outsideCalls.end();
    }
  };

const mapValues = <Value>(
  table: Readonly<Record<string, Value>>,
  transform: (value: Value) => Value,
): Readonly<Record<string, Value>> =>
  Object.fromEntries(Object.entries(table).map(([name, value]) => [name, transform(value)]));
