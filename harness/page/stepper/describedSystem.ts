/** # A description in the interactive stepper */

import { nextTick, TICK } from '../../../protocol/framework/described/discreteTime.ts';
import type { HandlerHostState } from '../../../protocol/framework/described/handlerRunner.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { Source } from '../../campaign/counterexamples/sourceLocation.ts';
import {
  DescribedModel,
  type DescribedState,
  LOSES,
} from '../../explorer/described/describedModel.ts';
import type { DescribedMove } from '../../explorer/described/describedMoves.ts';
import type { ViewedStep } from '../../explorer/engine/hostsView.ts';
import { CLIENT_SENDS } from '../../explorer/hosts/hostSteps.ts';
import { type CompiledSystem, formatLiveness } from '../../models/compile/compiledSystem.ts';
import { DescribedProtocol } from '../../models/compile/describedProtocol.ts';
import { hostNames } from '../../models/compile/roles.ts';
import { type DescribedSmallSystem, smallSystemOf } from '../../models/explore/smallSystem.ts';
import { displayNames } from '../../record/displayNames.ts';
import {
  HOST_COUNT,
  type HostLine,
  type SteppableModel,
  type SteppedInstance,
  type SteppedSystem,
} from './steppedSystem.ts';

const MAX_VALUE_LENGTH = 400;

/** `names` replaces the default host names. */
export function describedSystem(
  system: CompiledSystem,
  sources: readonly Source[],
  names?: readonly string[],
): SteppedSystem {
  const { wrong = [], ...others } = system.settings;
  const selectable = Object.entries({ [HOST_COUNT]: system.sizes, ...others });
  return {
    name: system.name,
    mutations: wrong
      .slice(1)
      .map(String)
      .map((name) => [name, system.explanations['wrong']?.[name] ?? name]),
    settings: Object.fromEntries(
      selectable
        .filter(([, values]) => values.length > 1)
        .map(([name, values]) => [name, values.map(String)]),
    ),
    instance(rule, selected) {
      const texts: typeof selected = { ...selected, wrong: rule };
      const settings = Object.entries(system.settings).map(([name, values]) => [
        name,
        values.find((value) => String(value) === texts[name]) ?? values[0],
      ]);
      const count = Number(selected[HOST_COUNT] ?? system.sizes[0]);
      const hosts = names ?? hostNames(system, count);
      return instanceOf(system, hosts, Object.fromEntries(settings));
    },
    specificationLabel: '',
    sources,
  };
}

function instanceOf(
  system: CompiledSystem,
  hosts: readonly string[],
  settings: Readonly<Record<string, SettingValue>>,
): SteppedInstance<DescribedState, DescribedMove> {
  const protocol = new DescribedProtocol(system, hosts, settings);
  const small = smallSystemOf(protocol, false, { ignores: true });
  // The reader delivers each packet, also one that its host only collects.
  const options = { ...small, collects: [], checksOrder: false, keepsOrder: true };
  const model = new DescribedModel(small.refinement, options);
  const isWithinTick = (state: DescribedState): boolean =>
    small.hasTicks && nextTick(model.wholeOf(state).states).isUrgent;
  return {
    model: withRetries(model, small, isWithinTick),
    clients: protocol.firstClients,
    notChecked: [...(small.notChecked ?? []), ...formatLiveness(system)],
    initialNames: small.initials.map(({ chosen }) =>
      Object.entries(chosen)
        .map(([host, values]) => `${host}: ${values.join(', ')}`)
        .join('; '),
    ),
    send(state, packet, visit) {
      const step = model.clientStep(state, packet as Packet<AnyMessage>);
      visit(step.label, step.state);
    },
    isGuaranteed: ({ src }) => small.channels !== undefined && hosts.includes(src),
    lostBy: ({ action, packet }) => (action === LOSES ? packet?.value : undefined),
    isWithinTick,
    formatHost: (host) => formatHost(host as HandlerHostState, small),
    formatAction: (step) => formatAction(step, system, model),
  };
}

/** The explorer's network keeps a request for ever. Here the reader may lose it, so a client may send it again. */
function withRetries(
  model: DescribedModel,
  { clients, showSpec = show }: DescribedSmallSystem,
  isWithinTick: (state: DescribedState) => boolean,
): SteppableModel<DescribedState, DescribedMove> {
  return {
    name: model.name,
    hosts: model.hosts,
    initial: () => model.initial(),
    successors(state, visit) {
      model.successors(state, (label, next) => label.action !== CLIENT_SENDS && visit(label, next));
      if (isWithinTick(state)) return;
      for (const packet of clients?.(model.wholeOf(state)) ?? []) {
        const step = model.clientStep(state, packet);
        visit(step.label, step.state);
      }
    },
    actionOf: ({ action }) => action,
    fingerprint: (state) => state,
    checkStep: () => model.checkStep(),
    checkState: (state) => model.checkState(state),
    constraint: (state) => model.constraint?.(state) ?? true,
    showState: (state) => showSpec(model.hosts.specOf(state)),
  };
}

function formatHost(
  host: HandlerHostState,
  { simulated }: DescribedSmallSystem,
): readonly HostLine[] {
  const { state, timers, collected } = host;
  const clock = simulated?.timesOf?.(host).clock;
  const timerTexts = Object.entries(timers).map(([name, { at, runs }]) =>
    clock === undefined ? name : `${name} at ${at + runs} ms`,
  );
  const line = (field: string, value: string): HostLine => ({ field, text: `(${field})`, value });
  return [
    ...Object.entries(state).map(([name, value]) => ({
      field: `state.${name}`,
      text: name,
      value: show(value, MAX_VALUE_LENGTH),
    })),
    ...(collected ? [line('collected', show(collected, MAX_VALUE_LENGTH))] : []),
    ...(timerTexts.length > 0 ? [line('timers', timerTexts.join(', '))] : []),
    ...(clock === undefined ? [] : [line('clock', `${clock} ms`)]),
  ];
}

function formatAction(
  { action, choice, chose = [], sends: [sent] }: ViewedStep,
  { timers }: CompiledSystem,
  { hosts }: DescribedModel,
): string {
  if (action === TICK)
    return choice === 1 ? 'let time pass' : `let time pass, at clock rate ${show(choice)}`;
  if (action === CLIENT_SENDS && sent)
    return `send ${hosts.protocol.describe(sent.msg)} to ${displayNames(hosts.protocol.hosts)(sent.dst)}`;
  const name = handlerOfAction(action);
  const label = Object.hasOwn(timers, name) ? `fire ${name}` : name;
  return chose.length === 0 ? label : `${label} (${chose.map((each) => show(each)).join(', ')})`;
}
