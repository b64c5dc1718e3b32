/** FNV-1a with a final mixing step, so that similar inputs have unrelated hashes. */
export function hashOf(content: string | Uint8Array, seed = 0): number {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content;
  let hash = 0x811c9dc5 ^ Math.imul(seed, 0x9e3779b1);
  for (let index = 0; index < bytes.length; index++)
    hash = Math.imul(hash ^ (bytes[index] as number), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}
