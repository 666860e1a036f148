/** Recognizes images by their names, and finds the one that a cell of a table names. Pure. */
import { DataError } from '../errors.ts';
import { isContent } from '../files/zip.ts';

export const IMAGES = /\.(png|jpe?g|jfif)$/i;
const OTHER_IMAGES = /\.(gif|webp|bmp|tiff?|avif|heic)$/i;

/** Whether a path is that of a PNG or JPEG image. */
export const isImage = (path: string): boolean => IMAGES.test(path) && isContent(path);

/** @throws DataError if the path is that of an image of another format */
export function checkImageFormat(path: string, archive: string): void {
  if (!OTHER_IMAGES.test(path)) return;
  throw new DataError(
    'DataFormatUnknown',
    `${path.slice(0, 200)} in ${archive} is neither PNG nor JPEG. Other formats cannot be read. Convert the images to PNG.`,
  );
}

/** More images than this with the same name and folder name are not told apart. */
const MAX_NAMESAKES = 64;

/** A path without its extension, with single slashes. */
const keyOf = (path: string): string =>
  path
    .normalize('NFC')
    .replace(IMAGES, '')
    .split(/[/\\]/)
    .filter((step) => step !== '' && step !== '.' && step !== '..')
    .join('/');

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
      const key = keyOf(path);
      for (const end of new Set([lastSteps(key, 1), lastSteps(key, 2)])) {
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
    const extension = IMAGES.exec(cell)?.[0];
    const exact = found.filter((path) => extension !== undefined && path.endsWith(extension));
    return exact.length > 0 ? exact : found;
  }

  #candidates(key: string, folders: readonly string[]): readonly string[] {
    const ending = (end: string): readonly string[] => this.#byEnd.get(lastSteps(end, 2)) ?? [];
    for (const folder of folders) {
      const whole = keyOf(`${folder}/${key}`);
      const found = ending(whole).filter((path) => keyOf(path) === whole);
      if (found.length > 0) return found;
    }
    const below = ending(key).filter((path) => endsWithSteps(keyOf(path), key));
    if (below.length > 0) return below;
    // A path on the machine on which the table was written.
    const above = [...ending(key), ...ending(lastSteps(key, 1))].filter((path) => endsWithSteps(key, keyOf(path)));
    return [...new Set(above)];
  }
}
