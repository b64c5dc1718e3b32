/** # The rules for a service class, and what to do if one is broken */

export interface Rule {
  readonly clause: string;
  readonly advice: string;
  /** The method to blame, if it is not the one that was called last. */
  readonly method?: string;
  /** If true, the violation lists the class's reads of clocks, random numbers and the locale, as possible causes. */
  readonly listsReads?: boolean;
}

export const RULES = {
  clock: {
    clause: 'no reply or state depends on a clock',
    advice: 'Each replica would read another time. Let the client put the time into the request.',
  },
  random: {
    clause: 'no reply or state depends on random numbers',
    advice: 'Each replica would draw others. Count ids in the state, or let the client send them.',
  },
  locale: {
    clause: 'no reply or state depends on the default locale',
    advice: 'Replicas may have different locales. Compare with `<`, or pass a locale.',
  },
  cachedRead: {
    clause: 'the service keeps no time or random number in a module variable',
    advice:
      'A second instance did not repeat the call. `ironfleet campaign` can check its effect, in another process.',
    listsReads: true,
  },
  inherited: {
    clause: 'the service does not mistake inherited properties for its data',
    advice:
      'Every plain object has `constructor` and `__proto__`. Use a Map for keys that clients choose.',
  },
  async: {
    clause: 'the service is synchronous',
    advice: 'Replicas do not wait. Remove `async`, promises and timers, and leave I/O to clients.',
  },
  throws: {
    clause: 'the service does not throw',
    advice:
      'A request would fail with ServiceError, and each replica would reload its state to undo it. Reply to any bytes, and accept each snapshot that was written.',
  },
  hangs: {
    clause: 'each method of the service returns',
    advice:
      'Replicas would hang or run out of memory. Look for an endless loop, or a number in a request that needs a limit.',
    listsReads: true,
  },
  returnsBytes: {
    clause: 'the service returns a Uint8Array',
    advice: 'Encode the result in every branch, for example with TextEncoder.',
  },
  longReply: {
    clause: 'a reply of the service has at most 128 MiB',
    advice: 'Let clients read the result in pages.',
  },
  changedArgument: {
    clause: 'the service does not change the bytes that it is given',
    advice: 'The replica still stores and sends them. Change a copy.',
  },
  changedResult: {
    clause: 'the service does not change bytes that it has returned',
    advice: 'The replica may send them later. Return a copy.',
  },
  keptRequest: {
    clause: 'the service copies the request bytes that it keeps',
    advice: 'A request is a view into a larger message. Keep `new Uint8Array(request)`.',
    method: 'handleRequest',
  },
  deterministic: {
    clause: 'the service is deterministic',
    advice:
      'Two instances got the same requests. Look for state in module variables or static fields.',
    listsReads: true,
  },
  otherProcess: {
    clause: 'the service behaves the same in another process',
    advice:
      'Look for module variables, times or random numbers taken at startup, the time zone and the locale.',
    listsReads: true,
  },
  serializeWrites: {
    clause: 'taking a snapshot does not change the service',
    advice: 'Replicas take snapshots at different times. Look for a sort in place.',
    method: 'serialize',
  },
  checksum: {
    clause: 'equal states have equal checksums',
    advice:
      'Replicas would report that they differ. Give `snapshot` a fixed order, or let `checksumInSteps` ignore it.',
  },
  weakChecksum: {
    clause: 'different states have different checksums',
    advice:
      'These two have the same, so replicas could diverge unnoticed. Include every key and value.',
  },
  readWrites: {
    clause: 'a read-only request does not change the service',
    advice: 'Only the leader executes it. Remove the write, or return false from `reads`.',
    method: 'reads',
  },
  readsUsesState: {
    clause: '`reads` depends only on the request',
    advice: 'The state may change before the request is executed.',
  },
  restored: {
    clause: 'the service behaves the same after a restart from its snapshot',
    advice:
      'The snapshot lacks a field or changes a value (JSON has no Infinity or NaN), or the service depends on an order that it loses.',
    method: 'serialize',
  },
  restoreMethods: {
    clause: '`snapshot`, `restore` and `deserializeInSteps` agree with `serialize`',
    advice: 'The service is restored correctly by `serialize` and `deserialize`, but not this way.',
  },
  snapshotIsolated: {
    clause: 'later requests do not affect a snapshot of the service',
    advice: 'Its chunks are read between requests. Copy the state before the first chunk.',
    method: 'snapshot',
  },
  trace: {
    clause: 'the service is deterministic, and its snapshot has all of its state',
    advice: 'Run `ironfleet campaign` on its module, and check that all servers ran this version.',
    method: 'handleRequest',
  },
  sameReplies: {
    clause: 'both versions reply the same to old requests',
    advice: 'A rule has changed. Keep the old rule until a new request switches the new one on.',
    method: 'handleRequest',
  },
  sameState: {
    clause: 'the state does not depend on when a replica changes its version',
    advice:
      'Replicas would differ. Leave a new field or rule unused until a request switches it on.',
    method: 'serialize',
  },
  upgrade: {
    clause: 'the new version continues from an old snapshot',
    advice: 'Let `deserialize` read the old format, too, and give each new field a default.',
    method: 'deserialize',
  },
  rollback: {
    clause: 'the previous version continues from a new snapshot',
    advice: 'Write the old format until a new request switches the new one on.',
    method: 'serialize',
  },
  lateRollback: {
    clause: 'the previous version keeps the state that new requests wrote',
    advice: 'To roll back without that loss, give the old logic the new snapshot format.',
    method: 'serialize',
  },
  oneChange: {
    clause: 'a release that changes a rule keeps the content of snapshots',
    advice: 'Lost state would look like the changed rule. Make the two changes in two releases.',
    method: 'deserialize',
  },
  versionRaised: {
    clause: '`requestsVersion` is raised if requests are added or the snapshot changes',
    advice: 'Servers cannot distinguish the versions. Raise the static `requestsVersion`.',
  },
  sameService: {
    clause: 'the service keeps its name, and `requestsVersion` is not lowered',
    advice: 'Servers would refuse their data. To roll back, give the old logic the raised number.',
    method: 'initialize',
  },
} as const satisfies Record<string, Rule>;
