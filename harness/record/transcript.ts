/** # A recorded behaviour as text, one line per step */
import { equal } from '../../spec/framework/equal.ts';
import { outputOf } from './connections.ts';
import { changedFields, chosenValues } from './describedStates.ts';
import type { BehaviourRecord, RecordedPacket, RecordedStep } from './record.ts';

/** One step of a behaviour, formatted for display. */
export interface TranscriptStep {
  /** The step number used in violations. Absent for a send by a client or stranger. */
  readonly step?: number | undefined;
  /** As in the record: the name of a step without a number, and the line that a program resumed. */
  readonly label?: string;
  readonly source?: string;
  /** The host that took it, or the client or stranger that sent something. */
  readonly host: string;
  readonly action: string;
  /** The clock reading, if the step read the clock. */
  readonly clock: number | undefined;
  readonly received: string | undefined;
  /** The handler's nondeterministic choices. */
  readonly chose?: string;
  /** The fields of a user-defined host that the step changed, if shown. */
  readonly changed?: string;
  readonly sent: readonly string[];
  /** The hosts that never received this step's packets, if shown. */
  readonly lostFor?: string;
  readonly output?: readonly string[];
  /** A free-form annotation. */
  readonly note?: string;
  /** The specification's state after the step; `undefined` for a violating step. */
  spec: string | undefined;
}

/** Returns the transcript of a record. If there is a violation, the transcript ends with it. */
export function transcriptOf(record: BehaviourRecord): readonly TranscriptStep[] {
  const transcript = record.steps.map((step) => describeStep(record, step));
  const { place: location, step } = record.violation ?? {};
  if (location === undefined) return transcript;
  const violatingStep = step === undefined ? undefined : record.steps[step];
  if (step !== undefined && (violatingStep?.action ?? location.action) === location.action) {
    return transcript.map((each, index) =>
      index === step ? { ...each, host: location.host } : each,
    );
  }
  return [
    ...transcript,
    { ...location, clock: undefined, received: undefined, sent: [], spec: undefined },
  ];
}

function describeStep(record: BehaviourRecord, step: RecordedStep): TranscriptStep {
  const { number, participant, action = '', clock, received, sent, io, note, spec } = step;
  const output = outputOf(record, step);
  // A host that failed may have been handed a packet without being observed to receive it.
  const packet =
    io?.length === 0 && output === undefined ? undefined : record.packets[received ?? -1];
  return {
    step: number,
    ...(step.label !== undefined && { label: step.label }),
    ...(step.source !== undefined && { source: step.source }),
    host: nameOf(record, participant),
    action,
    clock,
    received: packet && `${packet.text} from ${nameOf(record, packet.from)}`,
    ...effectsOf(record, step),
    sent: formatSent(
      record,
      sent.flatMap((index) => record.packets[index] ?? []),
    ),
    ...(output && { output }),
    ...(note !== undefined && { note }),
    spec: spec?.text,
  };
}

/** Returns the choices and changes to show for a step. */
export function effectsOf(
  record: BehaviourRecord,
  step: RecordedStep,
): Pick<TranscriptStep, 'chose' | 'changed'> {
  const chose = chosenValues(step);
  const changed = [changedFields(record, step), step.ghost].filter(Boolean).join(', ');
  return { ...(chose !== undefined && { chose }), ...(changed !== '' && { changed }) };
}

export const formatEffects = ({
  chose,
  changed,
}: Pick<TranscriptStep, 'chose' | 'changed'>): readonly string[] => [
  ...(chose === undefined ? [] : [`chooses ${chose}`]),
  ...(changed === undefined ? [] : [`sets ${changed}`]),
];

/** The heading of the column with the steps' details. */
export const effectsHeading = (steps: readonly Partial<TranscriptStep>[]): string =>
  steps.some((step) => formatEffects(step).length > 0) ? 'what it does' : 'packets';

/** Formats a step's note, packets, effects and output as one line. */
export const formatStepDetails = (step: TranscriptStep): string => detailsOf(step).join(', ');

/** Longer details of a step that sets fields are split into lines. */
const MAX_DETAILS_CHARS = 100;

/** Like {@link formatStepDetails}, but if that is long, what the step receives, sets and sends each get a line. */
export function stepDetailLines(step: TranscriptStep): readonly string[] {
  const line = formatStepDetails(step);
  return step.changed !== undefined && line.length > MAX_DETAILS_CHARS ? detailsOf(step) : [line];
}

const detailsOf = ({
  received,
  sent,
  lostFor,
  output = [],
  note,
  ...effects
}: TranscriptStep): readonly string[] => [
  ...(note === undefined ? [] : [note]),
  ...(received === undefined ? [] : [`receives ${received}`]),
  ...formatEffects(effects),
  ...output,
  ...sent.map((packet) => `sends ${packet}`),
  ...(lostFor === undefined ? [] : [`lost for ${lostFor}`]),
];

/** Merges consecutive packets with the same message into one entry that lists the receivers. */
function formatSent(record: BehaviourRecord, sent: readonly RecordedPacket[]): readonly string[] {
  const lines: string[] = [];
  let previous: RecordedPacket | undefined;
  for (const packet of sent) {
    const isSame = packet.text === previous?.text && equal(packet.message, previous.message);
    if (isSame) lines.push(`${lines.pop() ?? ''} ${nameOf(record, packet.to)}`);
    else lines.push(`${packet.text} to ${nameOf(record, packet.to)}`);
    previous = packet;
  }
  return lines;
}

/** The name of a participant, or of a receiver that took no step. */
export const nameOf = ({ participants }: BehaviourRecord, participant: number | string): string =>
  typeof participant === 'string' ? participant : (participants[participant]?.name ?? '');
