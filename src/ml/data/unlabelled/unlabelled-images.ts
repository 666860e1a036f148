/** Reads the images of a file to predict. */
import type { ReadContext } from '../dataset.ts';
import type { ArchivedFile } from '../files/zip.ts';
import { filesIn, type ImageSource } from '../images/image-files.ts';
import { isImage, isOtherImage, otherFormatError } from '../images/image-index.ts';
import { UnreadableImages } from '../images/unreadable.ts';
import { safe } from '../safe-text.ts';
import { shownName } from '../typed/typed-table.ts';
import type { UnlabelledOptions } from './model-inputs.ts';

export type Images = AsyncIterable<ArchivedFile> | Iterable<ArchivedFile>;
type NoteOptions = Pick<UnlabelledOptions, 'onNote'>;

/** The images of a folder or archive, also those in formats that cannot be read. @throws DataError */
export async function* imagesIn(
  source: ImageSource,
  { onNote }: NoteOptions,
  context: ReadContext,
): AsyncGenerator<ArchivedFile> {
  for await (const entry of filesIn(source, isImage, context)) {
    if (entry.isFolder || !(isImage(entry.path) || isOtherImage(entry.path))) continue;
    if (entry.linkTo === '')
      onNote(`${shownName(entry.path)} is a link to outside of ${source.name}, and is left out.`);
    else yield entry;
  }
}

/**
 * What `read` makes of each image; undefined for unreadable ones, which are listed in notes at the end.
 * @throws DataError at the end, if more are unreadable than training allows
 */
export async function* eachImage<T>(
  images: Images,
  source: ImageSource,
  { onNote }: NoteOptions,
  read: (entry: ArchivedFile) => Promise<T>,
): AsyncGenerator<{ readonly row: number; readonly file: string; readonly image: T | undefined }> {
  const unreadable = new UnreadableImages();
  let [row, readable] = [0, 0];
  for await (const entry of images) {
    const { path } = entry;
    let image: T | undefined;
    try {
      // A single file has been recognized by its bytes, whatever its name.
      if (isOtherImage(path) && path !== source.name) throw otherFormatError(path, source.name);
      image = await read(entry);
      readable++;
    } catch (error) {
      unreadable.add(path, error);
    }
    yield { row: ++row, file: path, image };
  }
  if (readable === 0) unreadable.refuse(safe`No image in ${source.name} can be read.`);
  unreadable.checkShare(readable, source.name);
  for (const note of unreadable.notes()) onNote(note);
}
