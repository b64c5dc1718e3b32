/** # The kind of keys in a scenario */
import { KEY_KINDS, type KeyKind } from '../../../impl/identity/keyKinds.ts';
import { z } from '../../../impl/zod.ts';
import type { Random } from '../../simulator/random.ts';

/** A field of a setup. Without it, the keys are RSA. */
export const keysField = z.enum(KEY_KINDS).optional();

interface KeySetup {
  readonly keys?: KeyKind | undefined;
}

/** Half of the scenarios use Ed25519 keys. */
export const withRandomKeys = <Scenario extends { readonly setup: KeySetup }>(
  random: Random,
  scenario: Scenario,
): Scenario =>
  random.happens(0.5) ? { ...scenario, setup: { ...scenario.setup, keys: 'ed25519' } } : scenario;
