/**
 * # The conditions of `expect` and `reach`, and the names in a scenario
 *
 * Names are checked before the first step.
 */

import { UsageError } from '../../../impl/support/usageError.ts';
import { IDLE } from '../../../protocol/framework/action.ts';
import type { AnySnapshot } from '../../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { callUserFunction } from '../compile/checkedFunctions.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';
import { BlockedError } from './follower.ts';
import type { FieldPattern } from './lineReader.ts';
import { hasFields } from './literals.ts';
import {
  type Command,
  type Condition,
  formatFields,
  formatStep,
  matches,
  packetStep,
  type StepPattern,
} from './syntax.ts';

/** What conditions are evaluated on. */
export interface Observed {
  readonly snapshot: AnySnapshot;
  readonly packets: readonly Packet<unknown>[];
}

const stateOf = ({ hosts }: AnySnapshot, host: string) =>
  hosts.find(({ name }) => name === host)?.state ?? {};

export function holds(system: CompiledSystem, condition: Condition, observed: Observed): boolean {
  const { snapshot, packets } = observed;
  const isTrue = (): boolean => {
    if ('host' in condition) return hasFields(stateOf(snapshot, condition.host), condition.fields);
    if ('sent' in condition)
      return packets.some((packet) => matches(packetStep('sends', packet), condition.sent));
    const isMet = system.sometimes[condition.goal];
    return callUserFunction(condition.goal, () => isMet?.(snapshot as never) === true);
  };
  return isTrue() !== condition.isNegated;
}

/** Throws a BlockedError that shows what the first false condition refers to. */
export function requireAll(
  system: CompiledSystem,
  conditions: readonly Condition[],
  observed: Observed,
): void {
  const failed = conditions.find((condition) => !holds(system, condition, observed));
  if (failed === undefined) return;
  const { snapshot, packets } = observed;
  const facts =
    'sent' in failed
      ? packets
          .filter(({ src }) => src === failed.sent.who)
          .map((packet) => formatStep(packetStep('sends', packet)))
      : snapshot.hosts
          .filter(({ name }) => !('host' in failed) || name === failed.host)
          .map(({ name, state }) => `${name}(${formatFields(state)})`);
  const heading = facts.length === 0 ? 'The host has sent nothing.' : 'These are the facts:';
  throw new BlockedError([`This does not hold. ${heading}`, ...new Set(facts)].join('\n    '));
}

export function requireKnown(kind: string, name: string, known: readonly string[]): void {
  if (!known.includes(name))
    throw new UsageError(`there is no ${kind} "${name}"; there are: ${known.join(', ') || 'none'}`);
}

/** Throws a UsageError if a command has a name that the description does not. An implementation may take its own actions. */
export function requireKnownNames(
  { messages, actions, timers, sometimes }: CompiledSystem,
  command: Command,
  snapshot: AnySnapshot,
  clients: readonly string[],
  level: Level,
): void {
  const hosts = snapshot.hosts.map(({ name }) => name);
  const requireFields = (fields: readonly FieldPattern[], known: object): void => {
    for (const { name, path } of fields)
      if (!Object.hasOwn(known, name))
        requireKnown('field', path[0]?.source ?? name, Object.keys(known));
  };
  const requireStep = ({ who, verb, name, fields, peer }: StepPattern, senders = clients): void => {
    if (verb === 'sends') requireKnown('sender', who, senders);
    else requireKnown('host', who, hosts);
    if (verb === 'restarts') return;
    if (verb === 'takes') {
      const mayBeOwn = name === IDLE || (level === 'impl' && command.kind === 'step');
      if (!mayBeOwn) requireKnown('action', name, Object.keys({ ...actions, ...timers }));
      return;
    }
    requireKnown('message', name, Object.keys(messages));
    requireFields(fields, messages[name]);
    if (peer !== undefined) requireKnown('host or client', peer, [...hosts, ...clients]);
  };
  if ('step' in command) requireStep(command.step);
  for (const host of 'hosts' in command ? command.hosts : []) requireKnown('host', host, hosts);
  for (const host of 'without' in command ? command.without : []) requireKnown('host', host, hosts);
  for (const condition of 'conditions' in command ? command.conditions : []) {
    if ('sent' in condition) requireStep(condition.sent, [...hosts, ...clients]);
    if ('goal' in condition) requireKnown('goal', condition.goal, Object.keys(sometimes));
    if (!('host' in condition)) continue;
    requireKnown('host', condition.host, hosts);
    requireFields(condition.fields, stateOf(snapshot, condition.host));
  }
}
