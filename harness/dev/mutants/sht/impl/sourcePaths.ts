/** # The source files that the hash table's mutants patch */
import type { CampaignOptions } from '../../../../campaign/generation/settings.ts';

export const BLOCKS = 'impl/sht/table.ts';
export const BYTE_STRINGS = 'impl/framework/byteStrings.ts';
export const CONFIGURATION = 'impl/sht/configuration.ts';
export const HOST = 'impl/sht/host.ts';
export const MAP = 'impl/sht/delegationMap.ts';
export const MARSHAL = 'impl/framework/marshal.ts';
export const MESSAGES = 'impl/sht/messages.ts';
export const MOVING = 'impl/sht/moving.ts';
export const PACING = 'impl/sht/pacedHost.ts';
export const PEER = 'impl/sht/peer.ts';
export const PROCESSING = 'impl/sht/processing.ts';
export const RECEIVING = 'impl/sht/receiving.ts';
export const RESENDING = 'impl/sht/resending.ts';
export const TABLE = 'impl/sht/table.ts';

/** Campaign options that exclude compatible mode. */
export const DEFAULT_MODE: CampaignOptions = { compatible: false };
