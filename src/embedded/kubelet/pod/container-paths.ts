/**
 * Translates absolute paths of a container. There is no mount namespace, so each container starts in its own folder,
 * which has links to its mounts, and gets paths relative to it. Relative paths are also short enough for Unix sockets.
 */

/** Translates paths of one container. */
export interface Paths {
  /** Translates all paths in a text that are mounted, inside a mount, or above one. */
  inText(text: string): string;
  /** Makes one path relative to the container's folder. */
  relative(path: string): string;
}

/** What may precede a path in a text: `--key=/keys/a`, `file:/keys/a`, `/a:/b`, `"/a"`. */
const before = '(?<=^|[\\s=:,;"\'(\\[])';
/** What ends a path. */
const after = '(?=$|[\\s:,;"\')\\]])';

const quoted = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

/** The parent folders of a path, without the root: `/a/b/c` gives `/a` and `/a/b`. */
function parentsOf(path: string): readonly string[] {
  const parts = path.split('/').slice(1, -1);
  return parts.map((_, at) => `/${parts.slice(0, at + 1).join('/')}`);
}

export const normalizePath = (path: string): string =>
  `/${path
    .split('/')
    .filter((part) => part !== '')
    .join('/')}`;

/** @param root the container's folder, if paths in texts must stay right in another working directory. They are then absolute. */
export function pathsOf(mountPaths: readonly string[], root?: string): Paths {
  const mounts = mountPaths.map(normalizePath);
  const inside = mounts.map((path) => `${quoted(path)}(?:/[^\\s:,;"')\\]]*)?`);
  const exact = [...new Set(mounts.flatMap(parentsOf))].map((path) => `${quoted(path)}/?`);
  const all = [...inside, ...exact];
  const pattern = all.length === 0 ? undefined : new RegExp(`${before}(?:${all.join('|')})${after}`, 'g');
  const relative = (path: string): string => normalizePath(path).slice(1) || '.';
  const translate = (path: string): string => (root === undefined ? relative(path) : `${root}${normalizePath(path)}`);
  return {
    relative,
    inText: (text) => (pattern === undefined ? text : text.replace(pattern, translate)),
  };
}
