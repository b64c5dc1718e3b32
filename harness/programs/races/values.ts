/** # Recognises JSON, tokens and times within stored values */
import { WORLD_EPOCH } from '../worldMessages.ts';

/** Deeper values are compared as JSON text. */
export const MAX_DEPTH = 20;

export type Fields = Readonly<Record<string, unknown>>;

export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const JWT = /^(?:Bearer )?eyJ[\w-]+\.(eyJ[\w-]+)\.[\w-]*$/;

/** Caches and queues store JSON as text. A JSON Web Token stands for its claims. */
export function parsed(value: unknown): unknown {
  if (typeof value !== 'string') return value;
  const claims = JWT.exec(value)?.[1];
  const text = claims === undefined ? value : Buffer.from(claims, 'base64url').toString();
  if (!/^[[{]/.test(text)) return value;
  try {
    return JSON.parse(text);
  } catch {
    return value;
  }
}

export const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : String(JSON.stringify(value));

export const UUIDS = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;

const ISO_TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d(?:\.\d+)?) ?(?:Z|([+-]\d\d):?(\d\d)?)?$/;
const HTTP_TIME = /^\w{3},? [\w ]{11} \d\d:\d\d:\d\d GMT/;
/** Seconds, milliseconds and microseconds. */
const MS_PER_UNIT = [1_000, 1, 0.001];
/** A number may be a time if it is within 30 years of the world's. */
const MAX_DISTANCE_MS = 30 * 365 * 86_400_000;

/** Returns milliseconds since 1970 if the text looks like a time. One without a zone is read as UTC. */
export function timeOf(text: string): number | undefined {
  const [, day, time, hours = '+00', minutes = '00'] = ISO_TIME.exec(text) ?? [];
  if (day !== undefined) return Date.parse(`${day}T${time}${hours}:${minutes}`) || undefined;
  if (HTTP_TIME.test(text)) return Date.parse(text) || undefined;
  if (!/^\d{9,16}(?:\.\d+)?$/.test(text)) return undefined;
  return MS_PER_UNIT.map((unit) => Number(text) * unit).find(
    (ms) => Math.abs(ms - WORLD_EPOCH) < MAX_DISTANCE_MS,
  );
}
