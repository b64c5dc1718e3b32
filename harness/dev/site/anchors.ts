/** Returns the anchor that GitHub and npm generate for a heading. The site uses it too, so links work in all three. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
