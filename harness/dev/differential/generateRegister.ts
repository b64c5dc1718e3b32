/**
 * # A linearizable register for the clients of a generated description
 *
 * The first host serves it. A `swap` with a value writes that value; any `swap` returns the previous one. Both fields are
 * optional, and clients, hosts and the machine each spell an unset field in their own way.
 */
import { STRANGERS } from '../../simulator/faults/strangers.ts';
import type { Random } from '../../simulator/random.ts';
import { requiredField } from './generateFields.ts';

/** The source text that the register adds to each part. */
export interface Register {
  readonly messages: string;
  readonly initial: string;
  readonly handlers: string;
  readonly clients: string;
}

/** The register's value, and each client's latest `id` and reply. Both must be durable. */
export const REGISTER_FIELDS = ['value', 'served'];

export function randomRegister(random: Random): Register {
  const { declaration, value } = requiredField(random);
  /** Returns an optional field that is either `undefined` or absent when it is unset. */
  const optional = (name: string, source: string): string =>
    random.pick([`${name}: ${source}`, `...(${source} !== undefined && { ${name}: ${source} })`]);
  // Values go through a message's normal form on hosts, but not in the machine.
  const written = () => value().replaceAll(', two: undefined', '');
  return {
    messages: `swap: { id: 'number', value: { optional: ${declaration} } }, swapped: { id: 'number', old: { optional: ${declaration} } }`,
    initial: 'value: undefined, served: new Map()',
    handlers: `swap: (h) => {
  if (h.me !== h.hosts[0] || ${JSON.stringify(STRANGERS)}.includes(h.from)) return;
  const { id, value = h.state.value } = h.message;
  const last = h.state.served.get(h.from);
  if (last !== undefined && id < last.id) return;
  const old = last?.id === id ? last.old : h.state.value;
  if (last?.id !== id) h.update({ value, served: new Map([...h.state.served, [h.from, { id, old }]]) });
  h.send(h.from, { type: 'swapped', id, ${optional('old', 'old')} });
}`,
    clients: `clients: {
count: ${random.pick([1, 2])},
${random.happens(0.7) ? "sends: ['swap']," : ''}
request: ({ id, choose }) => { const value = choose([undefined, ${written()}, ${written()}]); return { type: 'swap', id, ${optional('value', 'value')} }; },
answers: (message, { id }) => message.type === 'swapped' && message.id === id,
machine: { initial: undefined, handle: (old, { id, value = old }) => ({ state: value, reply: { type: 'swapped', id, ${optional('old', 'old')} } }) },
}`,
  };
}
