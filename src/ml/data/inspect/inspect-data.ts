/** Finds out what can be learned from a file, without keeping its rows. */
import { conversationFormOf, readConversations } from '../conversations/conversations.ts';
import type { ReadContext } from '../dataset.ts';
import type { ByteSource } from '../files/byte-source.ts';
import type { DataFile } from '../files/data-file.ts';
import { ClassFolders } from '../images/class-folders.ts';
import { ImageDecoder } from '../images/image-decoder.ts';
import type { ImageSource } from '../images/image-files.ts';
import { imageLayout } from '../images/image-layout.ts';
import { noImages } from '../images/image-table.ts';
import { visitImages } from '../images/images.ts';
import { readFile, type TableSpec } from '../tables.ts';
import { allBut } from '../text/text-columns.ts';
import { inspectTable } from './inspect-table.ts';
import { classNames, type Inspection, type InspectOptions } from './inspection.ts';

/** @throws DataError if validators would refuse the file, or its label is in doubt */
export async function inspectData(
  file: DataFile,
  name: string,
  options: InspectOptions,
  context: ReadContext,
): Promise<Inspection> {
  const { spec } = options;
  const { task, label, text } = spec;
  const isOpen = (task ?? label ?? text ?? spec.labels ?? spec.classes) === undefined;
  if (task === 'generation' || (isOpen && (await conversationFormOf(file, name, spec, context)) !== undefined)) {
    let rows = 0;
    for await (const _ of readConversations(file, name, spec, context)) rows++;
    return { kind: 'conversations', task: 'generation', data: {}, rows, classes: [], notes: [] };
  }
  return readFile<Inspection>(file, name, spec, context, {
    isIgnored: text && allBut([...text, label ?? 'last']),
    table: (table, wanted) => inspectTable(table, wanted, options, context),
    images: (source, labels) => inspectImages(source, labels, spec, context),
    async arrays(read) {
      const table = await read();
      table.close();
      const { rows, shape, classes, schema, notes = [] } = table;
      return { kind: 'arrays', ...labelled(classes, schema?.classes), rows, shape, notes };
    },
  });
}

const labelled = (
  classes: number,
  names: readonly string[] | undefined,
): Pick<Inspection, 'task' | 'classes' | 'data'> => ({
  task: classes === 0 ? 'regression' : 'classification',
  classes: classNames(classes, names),
  data: {},
});

/** Decodes the first image, and checks the headers of the others. */
async function inspectImages(
  source: ImageSource,
  labels: ByteSource | undefined,
  spec: TableSpec,
  context: ReadContext,
): Promise<Inspection> {
  const layout = await imageLayout(source, labels, spec, context);
  const folders = new ClassFolders(source.name, spec);
  const decoder = new ImageDecoder(source, context);
  let rows = 0;
  let shape: readonly number[] = [];
  const { left } = await visitImages(folders, layout, source, context, async (entry) => {
    if (rows++ === 0) shape = await decoder.decode(entry).then(({ height, width }) => [height, width]);
    else await decoder.read(entry);
    context.onProgress?.({ file: source.name, step: 'reading', rows });
    return undefined;
  });
  if (rows === 0) throw noImages(source.name, left);
  const { classes, names } = layout.table?.labels ?? folders.finish();
  return { kind: 'images', ...labelled(classes, names), rows, shape, notes: left };
}
