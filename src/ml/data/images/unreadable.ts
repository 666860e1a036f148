/** Images that cannot be read are left out and listed, unless that would change what the data are. Pure. */
import { DataError, type DataReason } from '../errors.ts';
import { Refusal } from '../problems.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';

/**
 * One image cannot be read, and its bytes alone decide that. So all validators leave out the same images. Errors of a disk, an archive or a
 * thread must have another class.
 */
export class UnreadableImageError extends DataError {}

/** Whether a decoder has failed for lack of memory, which another validator may have. */
export const isOutOfMemory = (error: unknown): boolean =>
  error instanceof RangeError && /allocation failed|could not allocate/i.test(error.message);

/** If a larger share is unreadable, the rest probably does not represent the data. */
const MAX_UNREADABLE_SHARE = 1 / 4;
const MAX_LISTED_PATHS = 50;
const MAX_PATH_CHARACTERS = 200;

const DAMAGED = { what: safe`Damaged images`, fix: safe`Save or copy them again.` };
const CAUSES: Partial<Record<DataReason, typeof DAMAGED>> = {
  DataTruncated: { what: safe`Incomplete images`, fix: safe`Copy them again.` },
  DataFormatUnknown: { what: safe`Images in an unsupported format`, fix: safe`Convert them to PNG or JPEG.` },
  DataTooLarge: { what: safe`Images that are too large`, fix: safe`Make them smaller.` },
};

/** The unreadable images of an archive or folder, by their cause. */
export class UnreadableImages {
  readonly #byCause = new Map<typeof DAMAGED, { count: number; readonly paths: string[] }>();
  #first: UnreadableImageError | undefined;
  #count = 0;

  /** @throws the error, unless it is about the image alone */
  add(path: string, error: unknown): void {
    if (!(error instanceof UnreadableImageError)) throw error;
    this.#first ??= error;
    this.#count++;
    const cause = CAUSES[error.reason] ?? DAMAGED;
    const group = this.#byCause.get(cause) ?? { count: 0, paths: [] };
    this.#byCause.set(cause, group);
    if (group.count++ < MAX_LISTED_PATHS) group.paths.push(path.slice(0, MAX_PATH_CHARACTERS));
  }

  /** For example: "Incomplete images are left out (2): cat/1.jpg, dog/7.jpg. Copy them again." */
  notes(): readonly SafeText[] {
    return this.#lists(' are left out');
  }

  /** @param readable how many images were read @throws DataError if too many were not */
  checkShare(readable: number, source: SafeText): void {
    const all = readable + this.#count;
    if (this.#count <= all * MAX_UNREADABLE_SHARE) return;
    this.refuse(safe`${this.#count} of the ${all} images in ${source} cannot be read, which is too many to leave out.`);
  }

  /** @throws DataError that lists the unreadable images, if there are any */
  refuse(summary: SafeText): void {
    if (this.#first === undefined) return;
    // The error of a single image says more than a list.
    throw this.#count === 1 ? this.#first : new Refusal(this.#first.reason, summary, this.#lists(''));
  }

  #lists(outcome: '' | ' are left out'): readonly SafeText[] {
    return [...this.#byCause].map(([{ what, fix }, { count, paths }]) => {
      const more = count > paths.length ? safe` and ${count - paths.length} more` : '';
      return safe`${what}${outcome} (${count}): ${fromData(paths.join(', '))}${more}. ${fix}`;
    });
  }
}
