/** Finds and replaces the links of a page in Markdown. Paths start at the root of the repository. */
import { posix } from 'node:path';

/** Code and comments match first, so that nothing in them is taken for a link. */
const PIECES = /^ *(`{3,})[\s\S]*?^ *\1$|(`+)[^\n]*?\2|<!--[\s\S]*?-->|\]\(([^)\s]+)\)/gm;

export interface Link {
  readonly path: string;
  /** Empty, or with its `#`. */
  readonly anchor: string;
}

/** The text of `page` without its comments, and with the address that `addressOf` gives to each link to a file. */
export function relink(page: string, text: string, addressOf: (link: Link) => string): string {
  return text.replace(PIECES, (piece, _fence, _ticks, address: string | undefined) => {
    if (piece.startsWith('<!--')) return '';
    if (address === undefined || /^(#|[a-z]+:)/.test(address)) return piece;
    const [file = '', anchor] = address.split('#');
    const path = posix.join(posix.dirname(page), decodeURI(file)).replace(/\/$/, '');
    return `](${addressOf({ path, anchor: anchor === undefined ? '' : `#${anchor}` })})`;
  });
}

/** The files that a text of `page` links to, each once and in their order. */
export function linkedFrom(page: string, text: string): readonly string[] {
  const paths = new Set<string>();
  relink(page, text, ({ path }) => {
    paths.add(path);
    return path;
  });
  return [...paths];
}

export const titleOf = (text: string): string | undefined => /^# (.*)$/m.exec(text)?.[1]?.replaceAll('`', '');

/** The anchor that GitHub gives to a heading. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{M}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-');
