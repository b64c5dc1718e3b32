/**
 * # The names of participants in reports
 *
 * A simulated host is named `a`, which reads as an article, or `a0`, which looks like a message. Reports show it as `A`.
 * Files, JSON and the values in states keep the real names.
 */
import { equal } from '../../spec/framework/equal.ts';
import { hexHostNames, namesOf } from '../simulator/names.ts';
import type { BehaviourRecord, RecordedSpec } from './record.ts';

type Rename = (text: string) => string;

const QUOTED = /"(?:[^"\\]|\\.)*"?/;
const PHRASE = /\bbytes? [\da-f]+|\ba reply to\b|`spec\.show`.*/;
const FIELD = /(?<=[({](?:.*, )?)[a-z]\w*[: …]/;
const MESSAGE_TYPE = /(?<=: ?|\b(?:sends|receives|loses) )[\w-]+(?: [\w-]+)*\(/;
const WORD = /[\w.-]+/;
/** Each is one token, so that the `a` of `a reply to`, `{a: 1}` or `sends a()` is not taken for a host. */
const TOKEN = new RegExp(
  [QUOTED, PHRASE, FIELD, MESSAGE_TYPE, WORD].map(({ source }) => source).join('|'),
  'g',
);

/** Where hosts have hexadecimal names such as `a0`, so do administrators and strangers, who forge packets. */
const HEX_OTHERS = { ad: 'admin1', ae: 'admin2', bad1: 'stranger1', bae1: 'stranger2' };

/** Returns a function that replaces generated names in a formatted step, message or state. It is not for sentences. */
export function displayNames(hosts: readonly string[]): Rename {
  const letters = namesOf(hosts.length);
  const isHex = equal(hosts, hexHostNames(hosts.length));
  if (hosts.length === 0 || !(isHex || equal(hosts, letters))) return (text) => text;
  const names = new Map([
    ...hosts.map((host, index) => [host, letters[index]?.toUpperCase()] as const),
    ...(isHex ? Object.entries(HEX_OTHERS) : []),
  ]);
  // The explorer numbers RSL's clients from `c0`.
  const client = isHex ? /^0(\d)$/ : /^c(\d)$/;
  return (text) =>
    text.replace(TOKEN, (token) => names.get(token) ?? token.replace(client, 'client$1'));
}

/** Renames around the first occurrence of `name`, an action or a message type, which may equal a host's name. */
export function renameExcept(name: string, text: string, rename: Rename): string {
  const start = text.indexOf(name);
  if (start < 0) return rename(text);
  return rename(text.slice(0, start)) + name + rename(text.slice(start + name.length));
}

/** Programs keep the names that their description gives them. */
export const displayNamesIn = ({ level, participants }: BehaviourRecord): Rename =>
  displayNames(
    participants.flatMap(({ kind, name }) => (kind === 'host' && level !== 'program' ? name : [])),
  );

/** The parts of a violation's message that have names: what is awaited, the subject, and a packet. */
const NAMING_PARTS = /(?<=the deadline for ).*|(?<=^ +about +)\w+$|\w+>\w+:.*/gm;

/** Renames in the message of a violation, whose clauses are sentences. */
export const displayViolation = (message: string, rename: Rename): string =>
  message
    .replace(NAMING_PARTS, rename)
    .replace(/(?<=step \d+, )\w+/g, (name) => (rename(name) === name ? name : `${rename(name)}:`));

export function withDisplayNames(record: BehaviourRecord): BehaviourRecord {
  const rename = displayNamesIn(record);
  return withRenaming(record, rename, (message) => displayViolation(message, rename));
}

/** Renames in all texts of a record. Its states and messages stay as they are. */
export function withRenaming(
  record: BehaviourRecord,
  rename: Rename,
  renameInViolation = rename,
): BehaviourRecord {
  const specs = new Map<RecordedSpec, RecordedSpec>();
  const specOf = (spec: RecordedSpec): RecordedSpec => {
    const cached = specs.get(spec) ?? { state: spec.state, text: rename(spec.text) };
    specs.set(spec, cached);
    return cached;
  };
  const { participants, steps, packets, violation, initial } = record;
  const location = violation?.place;
  // At the deadline of a description's liveness property, the subject is the property's sentence.
  const renameSubject: Rename = (host) => (host === violation?.reason.failed ? host : rename(host));
  return {
    ...record,
    initial: specOf(initial),
    participants: participants.map((each) => ({ ...each, name: rename(each.name) })),
    steps: steps.map((step) => ({
      ...step,
      ...(step.io && { io: step.io.map(rename) }),
      ...(step.note && record.source === 'explorer' && { note: rename(step.note) }),
      ...(step.spec && { spec: specOf(step.spec) }),
    })),
    packets: packets.map((packet) => ({
      ...packet,
      text: renameExcept(String(Object(packet.message).type ?? ''), packet.text, rename),
      to: typeof packet.to === 'string' ? rename(packet.to) : packet.to,
    })),
    ...(violation && {
      violation: {
        ...violation,
        message: renameInViolation(violation.message),
        ...(violation.about !== undefined && { about: rename(violation.about) }),
        ...(location && { place: { ...location, host: renameSubject(location.host) } }),
      },
    }),
  };
}
