/** # From a description to its compiled form */
import type {
  SettingsTable,
  SettingValues,
} from '../../../protocol/framework/described/handlers.ts';
import type {
  AnyDescription,
  AnyHostProgram,
  RoleCounts,
  RoleTable,
} from '../describe/description.ts';
import { validateDescription } from '../validate/validateDescription.ts';
import { compileClients } from './clients.ts';
import type { CompiledSystem, Faults, HostProgram } from './compiledSystem.ts';
import { requireConsistent } from './consistency.ts';
import { mergeRoles } from './roles.ts';
import { mapValues } from './tables.ts';
import { wireFormatOf } from './wireFormat.ts';

const DEFAULT_HOSTS = 3;

/** Throws a TypeError if the description is invalid. */
export function compile(description: AnyDescription): CompiledSystem {
  const roles = rolesIn(description);
  validateDescription(description, roles);
  const { hosts = DEFAULT_HOSTS, roles: _, clients, settings = {}, ...parts } = description;
  const { name, messages, strangers = false, implementation } = description;
  const externalTypes = externalTypesOf(description);
  const system: CompiledSystem = {
    ...parts,
    about: parts.about ?? name,
    ...(roles
      ? mergeRoles(mapValues(roles, programOf), hosts as RoleCounts)
      : { ...programOf(description), sizes: [hosts].flat() as [number] }),
    ...settingsOf(settings),
    onlyIfAsked: (parts.onlyIfAsked ?? []).map(String),
    network: parts.network ?? 'lossy',
    strangers,
    ...(clients && { clients: compileClients(name, messages, clients, externalTypes) }),
    externalTypes,
    faults: faultsOf(description),
    ...propertiesOf(description),
    codec: wireFormatOf(messages, implementation),
    exact: exactNames(description, true),
    inexact: exactNames(description, false),
  };
  requireConsistent(system);
  return system;
}

/** Evaluates `roles`, without validating the result. */
const rolesIn = ({ roles }: AnyDescription): RoleTable | undefined =>
  typeof roles === 'function' ? roles((program) => program) : roles;

const programOf = ({
  initial,
  actions = {},
  timers = {},
  on = {},
  collects = [],
  durable,
}: AnyHostProgram): HostProgram => ({
  initial,
  actions,
  timers,
  on,
  collects: collects.map(String),
  ...(durable !== undefined && { durable }),
});

const settingsOf = (table: SettingsTable): Pick<CompiledSystem, 'settings' | 'explanations'> => ({
  settings: mapValues(
    table,
    (values) => (Array.isArray(values) ? values : Object.keys(values)) as unknown as SettingValues,
  ),
  explanations: mapValues(table, (values) =>
    Array.isArray(values) ? undefined : (values as Readonly<Record<string, string>>),
  ),
});

function externalTypesOf({ messages, strangers, clients }: AnyDescription): readonly string[] {
  if (strangers) return Object.keys(messages);
  return clients ? (clients.sends ?? Object.keys(messages)).map(String) : [];
}

function faultsOf({ faults: { mayCrash = {}, restarts, staysDown } = {} }: AnyDescription): Faults {
  const conditions =
    typeof mayCrash === 'function' ? { '`faults.mayCrash` allows it': mayCrash } : mayCrash;
  return { mayCrash: conditions as Faults['mayCrash'], restarts, staysDown };
}

const propertiesOf = (description: AnyDescription) => ({
  invariants: description.invariants ?? {},
  packetInvariants: description.packetInvariants ?? {},
  constrainsPackets: description.packetInvariants !== undefined,
  pairInvariants: description.pairInvariants ?? {},
  sometimes: description.sometimes ?? {},
  eventually: description.eventually ?? {},
  eventuallyAlways: description.eventuallyAlways ?? {},
  leadsTo: description.leadsTo ?? {},
});

/** The names for which `implementation.exact` has this value. */
function exactNames({ implementation }: AnyDescription, value: boolean): readonly string[] {
  const { exact = [] } = implementation ?? {};
  if (Array.isArray(exact)) return value ? exact : [];
  return Object.entries(exact).flatMap(([name, isExact]) => (isExact === value ? name : []));
}
