/** # A user's service whose code changes, for tests */
import type { Service, ServiceClass } from '../../../../impl/apps/service.ts';

export interface BankCode {
  readonly requestsVersion?: number;
  /** Larger deposits are rejected. */
  readonly limit?: number;
  /** Formats the reply. By default it is the balance. */
  reply?(balance: number): string;
  /** Formats the snapshot. By default it is the balance. */
  save?(balance: number): string;
  load?(snapshot: string): number;
}

/** A request is an amount to deposit, as text. The type of the service is that of the counter. */
export function bankService(code: BankCode = {}): ServiceClass<Service & { balance: number }> {
  const {
    requestsVersion = 1,
    limit = Infinity,
    reply = String,
    save = String,
    load = Number,
  } = code;
  const create = (balance: number) => ({
    balance,
    serialize() {
      return Buffer.from(save(this.balance));
    },
    handleRequest(request: Uint8Array) {
      const amount = Number(Buffer.from(request).toString());
      if (amount <= limit) this.balance += amount;
      return Buffer.from(reply(this.balance));
    },
  });
  return {
    serviceName: 'Counter',
    requestsVersion,
    initialize: () => create(0),
    deserialize: (state) => create(load(Buffer.from(state).toString())),
  };
}
