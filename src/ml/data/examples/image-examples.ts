import { type ReadContext, TableBuilder } from '../dataset.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { shownPath } from '../files/shown-path.ts';
import { ClassFolders } from '../images/class-folders.ts';
import { ImageDecoder } from '../images/image-decoder.ts';
import type { ImageSource } from '../images/image-files.ts';
import { imageLayout } from '../images/image-layout.ts';
import { noImages } from '../images/image-table.ts';
import { visitImages } from '../images/images.ts';
import { releaseJpegDecoder } from '../images/jpeg.ts';
import { labelSchema } from '../label-reader.ts';
import type { CsvOptions } from '../text/csv.ts';
import { DIGEST_SHAPE, digestOfExample, ExampleStore } from './example-store.ts';
import type { RawExamples } from './types.ts';

/**
 * Reads labelled images as their files. Those that cannot be decoded are left out.
 * @param labels the table that `data.labels` names
 * @throws DataError
 */
export async function readImageExamples(
  source: ImageSource,
  labels: ByteSource | undefined,
  given: CsvOptions,
  context: ReadContext,
): Promise<RawExamples> {
  const { name: file } = source;
  const { task, classes = 0, schema } = given;
  // With `image` in the schema, folders may be named by the numbers of the classes.
  const wanted = { ...given, schema: schema && { ...schema, image: [] } };
  const layout = await imageLayout(source, labels, wanted, context);
  const folders = new ClassFolders(file, wanted);
  const decoder = new ImageDecoder(source, context);
  const store = new ExampleStore(file, context);
  const builder = new TableBuilder({ file, shape: DIGEST_SHAPE, classes, task, kind: 'uint8' }, context);
  try {
    const { left, splitBy } = await visitImages(folders, layout, source, context, async (entry, label) => {
      const { bytes } = await decoder.check(entry);
      store.add(bytes, shownPath(entry.path));
      builder.next.set(digestOfExample(bytes));
      builder.add(label);
      context.onProgress?.({ file, step: 'reading', rows: builder.rows });
      return undefined;
    });
    if (builder.rows === 0) throw noImages(file, left);
    const read = layout.table?.labels ?? { ...folders.finish(), notes: [] };
    const digests = builder.finish({
      classes: read.classes,
      relabelled: read.relabelled,
      schema: { columns: [], ...labelSchema(read) },
      notes: [...left, ...read.notes],
    });
    return store.finish({ ...digests, ...(splitBy && { splitBy }) }, 'image');
  } catch (error) {
    builder.discard();
    store.discard();
    throw error;
  } finally {
    releaseJpegDecoder();
  }
}
