/** # What the clients of a session scenario do, and what they record */
import { z } from '../../../../impl/zod.ts';

const text = z.string().max(10_000);
const key = z.string().max(100);
const ttl = z.int().min(1);

const operation = z.union([
  z.strictObject({ type: z.enum(['get', 'delete', 'length', 'persist', 'ttl']), key }),
  z.strictObject({ type: z.enum(['set', 'append', 'replace']), key, value: text }),
  z.strictObject({ type: z.literal('add'), key, amount: z.int() }),
  z.strictObject({ type: z.literal('expire'), key, ttl }),
]);

const condition = z.union([
  z.strictObject({ type: z.enum(['exists', 'missing']), key }),
  z.strictObject({ type: z.literal('is'), key, value: text }),
  z.strictObject({ type: z.enum(['expiresWithin', 'outlasts']), key, ttl }),
]);

const access = z.enum(['none', 'read', 'write']);

const userChange = z.union([
  z.strictObject({ type: z.enum(['addUser', 'removeUser']), name: key }),
  z.strictObject({ type: z.literal('setPassword'), name: key, password: key.optional() }),
  z.strictObject({ type: z.literal('grant'), name: key, prefix: key, access }),
  z.strictObject({ type: z.literal('revoke'), name: key, prefix: key }),
]);

/** The types are those of the store's requests. `changes` starts a watch, and `as` reads a key as another user. */
const libraryAction = z.union([
  operation,
  userChange,
  z.strictObject({
    type: z.literal('transaction'),
    conditions: z.array(condition),
    operations: z.array(operation),
    otherwise: z.array(operation),
  }),
  z.strictObject({
    type: z.literal('range'),
    prefix: key,
    keysOnly: z.boolean(),
    from: key.optional(),
    to: key.optional(),
    limit: z.int().min(1).optional(),
  }),
  z.strictObject({ type: z.literal('changes'), prefix: key, back: z.int().min(0) }),
  z.strictObject({ type: z.literal('as'), user: key, key }),
  z.strictObject({ type: z.literal('status') }),
  z.strictObject({ type: z.literal('users') }),
]);

const redisAction = z.strictObject({
  type: z.literal('redis'),
  /** Which of the client's connections sends the commands, and the index of the server if it has to connect. */
  slot: z.int().min(0),
  server: z.int().min(0),
  /** The command that a connection sends first unless it is logged in. */
  login: z.array(text),
  commands: z.array(z.array(text)),
  isPipelined: z.boolean(),
  /** Before the commands, the client requests a long reply and stops reading for this time. */
  stallMs: z.int().min(1).max(10_000).optional(),
});

export const sessionAction = z.union([libraryAction, redisAction]);

export const sessionSetup = z.strictObject({
  /** Whether the service has users, a password for Redis clients, or neither. */
  login: z.enum(['users', 'password', 'none']),
  respTls: z.boolean(),
});

export type Operation = z.infer<typeof operation>;
export type Condition = z.infer<typeof condition>;
export type Access = z.infer<typeof access>;
export type UserChange = z.infer<typeof userChange>;
export type LibraryAction = z.infer<typeof libraryAction>;
export type RedisAction = z.infer<typeof redisAction>;
export type SessionAction = z.infer<typeof sessionAction>;
export type SessionSetup = z.infer<typeof sessionSetup>;
