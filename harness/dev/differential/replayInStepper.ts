/** # A behaviour of the protocol, repeated by hand in the page's stepper */
import { IDLE } from '../../../protocol/framework/action.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { explain } from '../../../spec/framework/verdict.ts';
import { describedSystem } from '../../page/stepper/describedSystem.ts';
import { Stepper } from '../../page/stepper/stepper.ts';
import type { BehaviourRecord, RecordedPacket, RecordedStep } from '../../record/record.ts';
import type { ComparedBehaviour } from './comparedBehaviour.ts';
import { Disagreement } from './disagreement.ts';
import type { Untyped } from './naiveHost.ts';

/** The stepper must offer each step, and reach the same verdict. Returns the outcome. */
export function replayInStepper(
  { description, compiled }: Untyped,
  { config, record, violation }: ComparedBehaviour,
): string {
  if (description.clocks) return 'the stepper has ticks';
  const stepper = stepperFor(compiled, config, record);
  const steps = record.steps.slice(0, record.healed);
  const requests = new Map<string, unknown>();
  for (const [index, step] of steps.entries()) {
    if (stepper.violation !== undefined) {
      const { failed } = stepper.violation;
      const text = explain(stepper.violation);
      const always = Object.keys({
        ...description.packetInvariants,
        ...description.pairInvariants,
      });
      if (always.some((name) => text.includes(name)) && !text.includes('linear'))
        return 'only the stepper checks packets in every state';
      throw new Disagreement(
        `only the stepper finds a violation: ${failed}, before step ${index}\n${text}`,
      );
    }
    const { kind, name = '' } = record.participants[step.participant] ?? {};
    if (kind === 'stranger') return 'the stepper has no strangers';
    const { msg } = packetOf(record, step.sent[0]) ?? {};
    if (kind === 'client' && !equal(requests.getOrInsert(name, msg), msg))
      return 'the stepper has one request of each client';
    const isAnswered = (packet: RecordedPacket) =>
      packet.to === step.participant && (packet.sentBy ?? index) < index;
    if (kind === 'client' && record.packets.some(isAnswered))
      return 'the stepper has one request of each client';
    take(stepper, record, step);
  }
  const isViolated =
    (record.violation?.step ?? steps.length) < steps.length
    || (violation && steps.length === 0 && record.healed === undefined);
  if (Boolean(isViolated) !== (stepper.violation !== undefined)) {
    const text = stepper.violation ? explain(stepper.violation) : 'none';
    const always = Object.keys({ ...description.packetInvariants, ...description.pairInvariants });
    if (always.some((name) => text.includes(name)))
      return 'only the stepper checks packets in every state';
    throw new Disagreement(`the stepper has another verdict: ${text} for ${violation?.message}`);
  }
  stepper.behaviour();
  return `the stepper repeats a ${isViolated ? 'violating' : 'green'} behaviour`;
}

function stepperFor(compiled: Untyped, config: Untyped, record: BehaviourRecord): Stepper {
  const { wrong, ...settings } = config.settings;
  const system = describedSystem(compiled, []);
  const selected = Object.entries({ ...settings, 'number of hosts': config.hosts });
  const stepper = new Stepper(
    system,
    system.mutations.find(([name]) => name === wrong)?.[0],
    Object.fromEntries(selected.map(([name, value]) => [name, String(value)])),
  );
  const startOf = ({ state, began }: Untyped) => ({ state, began });
  const initial = record.participants.filter(({ kind }) => kind === 'host');
  const wanted = initial.map(({ initial }) => startOf(initial));
  for (const index of stepper.instance.initialNames?.keys() ?? []) {
    stepper.reset(index);
    if (
      equal(
        stepper.hosts.map(([, host]) => startOf(host)),
        wanted,
      )
    )
      return stepper;
  }
  throw new Disagreement(`the stepper lacks an initial state: ${show(wanted)}`);
}

function packetOf(record: BehaviourRecord, index: number | undefined): Packet<unknown> | undefined {
  const packet = record.packets[index ?? -1];
  const nameOf = (who: number | string) => record.participants[Number(who)]?.name ?? String(who);
  return packet && { src: nameOf(packet.from), dst: nameOf(packet.to), msg: packet.message };
}

function take(stepper: Stepper, record: BehaviourRecord, step: RecordedStep): void {
  const who = record.participants[step.participant]?.name;
  const received = packetOf(record, step.received);
  const sends = step.sent.map((index) => packetOf(record, index));
  if (step.action === IDLE) return;
  const packet = received && [...stepper.inFlight.keys()].find((each) => equal(each, received));
  if (packet && stepper.mayDuplicate(packet)) stepper.duplicate(packet);
  const { statesOf } = stepper.instance.model.hosts;
  const stateOf = (host: Untyped): unknown => host?.state;
  for (;;) {
    const matches = stepper
      .choices()
      .filter(
        (choice) =>
          choice.who === who
          && choice.packet === packet
          && equal(choice.sends, sends)
          && (choice.host < 0
            || (choice.action === step.action
              && equal(stateOf(statesOf(choice.state)[choice.host]), stateOf(step.after)))),
      );
    const match = matches.find(({ chose = [] }) => equal(chose, step.chose ?? [])) ?? matches[0];
    if (match !== undefined) {
      stepper.take(match);
      return;
    }
    // In an ordered channel, the packet can arrive only after the earlier ones are lost.
    const head = [...stepper.inFlight.keys()].find(
      ({ src, dst }) => src === packet?.src && dst === packet.dst,
    );
    if (
      head === undefined
      || head === packet
      || stepper.mayDuplicate(head)
      || !stepper.mayLose(head)
    )
      break;
    stepper.lose(head);
  }
  const isStutter = sends.length === 0 && equal(stateOf(step.before), stateOf(step.after));
  // The reply has been sent, so the stepper's client does not retry.
  const isLateRetry =
    step.action === undefined
    || (received && !packet && !stepper.hosts.some(([name]) => name === received.src));
  if (isStutter) return;
  throw new Disagreement(
    `the stepper lacks a step${isLateRetry ? ' of a client' : ''}: ${who} ${step.action} on ${show(received)}, sending ${show(sends)}`,
  );
}
