/** Recognizes images by their names, and finds the one that a cell of a table names. Pure. */
import { shownPath } from '../files/shown-path.ts';
import { isContent } from '../files/zip.ts';
import { type SafeText, safe } from '../safe-text.ts';
import { UnreadableImageError } from './unreadable.ts';

export const PNG_OR_JPEG = /\.(png|jpe?g|jfif)$/i;
const WEBP = /\.webp$/i;
const OTHER_IMAGES = /\.(gif|bmp|tiff?|avif|heic)$/i;

/** Whether a path is that of a PNG or JPEG image. Only these make a file a set of images although it has tables. See ADR 115. */
export const isPngOrJpeg = (path: string): boolean => PNG_OR_JPEG.test(path) && isContent(path);

/** Whether a path is that of a PNG, JPEG or WebP image. */
export const isImage = (path: string): boolean => (PNG_OR_JPEG.test(path) || WEBP.test(path)) && isContent(path);

/** Whether a link to this path is followed in an archive. Links to hidden WebP files are not, since they would add rows to stored Models. */
export const isLinkedImage = (path: string): boolean => PNG_OR_JPEG.test(path) || isImage(path);

/** Whether a path is that of an image in a format that cannot be read. */
export const isOtherImage = (path: string): boolean => OTHER_IMAGES.test(path) && isContent(path);

export const otherFormatError = (path: string, archive: SafeText): UnreadableImageError =>
  new UnreadableImageError(
    'DataFormatUnknown',
    safe`${shownPath(path)} in ${archive} is not PNG, JPEG or WebP. Other formats cannot be read. Convert the images to PNG.`,
  );

/** More images than this with the same name and folder name are not told apart. */
const MAX_NAMESAKES = 64;

/** A path without the extension of PNG or JPEG, with single slashes. */
const keyOf = (path: string): string =>
  path
    .normalize('NFC')
    .replace(PNG_OR_JPEG, '')
    .split(/[/\\]/)
    .filter((step) => step !== '' && step !== '.' && step !== '..')
    .join('/');

/** A WebP image is found with and without its extension. A cell keeps it, so that `1.webp` does not name `1.png`. */
const keysOf = (path: string): readonly string[] =>
  WEBP.test(path) ? [keyOf(path), keyOf(path).replace(WEBP, '')] : [keyOf(path)];

const lastSteps = (key: string, count: number): string => key.split('/').slice(-count).join('/');
const endsWithSteps = (path: string, end: string): boolean => path === end || path.endsWith(`/${end}`);
/** Longer than the paths of any file system. */
const MAX_PATH_CHARACTERS = 1024;

/** Images by their name, with or without folders and extension. */
export class ImageIndex {
  readonly #byEnd = new Map<string, string[]>();

  constructor(paths: readonly string[]) {
    for (const path of paths) {
      if (path.length > MAX_PATH_CHARACTERS) continue;
      for (const end of new Set(keysOf(path).flatMap((key) => [lastSteps(key, 1), lastSteps(key, 2)]))) {
        const found = this.#byEnd.get(end);
        if (found === undefined) this.#byEnd.set(end, [path]);
        else if (found.length < MAX_NAMESAKES) found.push(path);
      }
    }
  }

  /**
   * The paths of the images that a cell can mean.
   * @param folders where to look first
   */
  find(cell: string, folders: readonly string[]): readonly string[] {
    const key = cell.length > MAX_PATH_CHARACTERS ? '' : keyOf(cell);
    if (key === '') return [];
    const found = this.#candidates(key, folders);
    const extension = PNG_OR_JPEG.exec(cell)?.[0];
    const exact = found.filter((path) => extension !== undefined && path.endsWith(extension));
    return exact.length > 0 ? exact : found;
  }

  #candidates(key: string, folders: readonly string[]): readonly string[] {
    const ending = (end: string): readonly string[] => this.#byEnd.get(lastSteps(end, 2)) ?? [];
    for (const folder of folders) {
      const whole = keyOf(`${folder}/${key}`);
      const found = ending(whole).filter((path) => keysOf(path).includes(whole));
      if (found.length > 0) return found;
    }
    const below = ending(key).filter((path) => keysOf(path).some((own) => endsWithSteps(own, key)));
    if (below.length > 0) return below;
    // A path on the machine on which the table was written.
    const above = [...ending(key), ...ending(lastSteps(key, 1))].filter((path) =>
      keysOf(path).some((own) => endsWithSteps(key, own)),
    );
    return [...new Set(above)];
  }
}
