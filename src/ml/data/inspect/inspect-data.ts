/** Finds out what can be learned from a file, without keeping its rows. */
import {
  type Conversation,
  conversationFormOf,
  needsTokenization3,
  readConversations,
} from '../conversations/conversations.ts';
import type { ReadContext } from '../dataset.ts';
import type { ByteSource } from '../files/byte-source.ts';
import type { DataFile } from '../files/data-file.ts';
import { ClassFolders } from '../images/class-folders.ts';
import { ImageDecoder } from '../images/image-decoder.ts';
import type { ImageSource } from '../images/image-files.ts';
import { imageLayout } from '../images/image-layout.ts';
import { noImages } from '../images/image-table.ts';
import { visitImages } from '../images/images.ts';
import type { ImageHeader } from '../images/picture.ts';
import { hasWebpBesideTables } from '../images/webp-set.ts';
import { classNames } from '../names.ts';
import { readFile, sourceOf } from '../read-file.ts';
import { notData } from '../safe-text.ts';
import type { TableSpec } from '../table-spec.ts';
import { allBut } from '../text/text-columns.ts';
import { UNUSED_CLASS_NAMES } from '../typed/class-labels.ts';
import { countClassRows } from './class-rows.ts';
import { inspectTable } from './inspect-table.ts';
import type { Inspection, InspectOptions } from './inspection.ts';

/** Fewer images beside a table only illustrate it. */
const MIN_IMAGES = 10;
/** Each row of conversations can have notes of its own. */
const MAX_ROW_NOTES = 20;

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
  if (task === 'generation' || (isOpen && (await conversationFormOf(file, notData(name), spec, context)) !== undefined))
    return inspectConversations(readConversations(file, notData(name), spec, context), spec);
  if ((await formatToRead(file, name, options, context)) !== spec.format) {
    const found = await inspectData(file, name, { ...options, spec: { ...spec, format: 'images' } }, context);
    return { ...found, data: { ...found.data, format: 'images' } };
  }
  const found = await readFile<Inspection>(file, name, spec, context, {
    isIgnored: text && allBut([...text, label ?? 'last']),
    table: (table, wanted) => inspectTable(table, wanted, options, context),
    images: (images, labels) => inspectImages(images, labels, spec, context),
    async arrays(read) {
      const table = await read();
      const classRows = countClassRows(table.labels, table.classes);
      table.close();
      const { rows, shape, classes, schema, notes = [] } = table;
      return { kind: 'arrays', ...labelled(classes, schema?.classes), classRows, rows, shape, notes };
    },
  });
  if (options.isSettled === true || spec.classLabels !== undefined || !found.notes.includes(UNUSED_CLASS_NAMES))
    return found;
  const named = await inspectData(file, name, { ...options, spec: { ...spec, classLabels: 'names' } }, context);
  return { ...named, data: { ...named.data, classLabels: 'names' } };
}

async function inspectConversations(conversations: AsyncIterable<Conversation>, spec: TableSpec): Promise<Inspection> {
  let [rows, bad] = [0, 0];
  let data: Inspection['data'] = {};
  const notes = new Set<string>();
  for await (const conversation of conversations) {
    if (conversation.isBad === true) bad++;
    else rows++;
    if (needsTokenization3(conversation)) data = { tokenization: 3 };
    for (const note of conversation.notes ?? []) if (notes.size < MAX_ROW_NOTES) notes.add(note);
  }
  if (bad > 0) notes.add(`Rows that were left out, because they are marked as bad: ${bad}.`);
  if (data.tokenization !== undefined && spec.tokenization !== 3)
    notes.add('The Model gets data.tokenization: 3, which reads tool calls, thoughts and the marks of bad answers.');
  return { kind: 'conversations', task: 'generation', data, rows, classes: [], notes: [...notes] };
}

/** The format of the spec, or `images` for a new Model of WebP images whose tables would be read otherwise. @throws DataError */
export async function formatToRead(
  file: DataFile,
  name: string,
  { spec, isSettled }: InspectOptions,
  context: ReadContext,
): Promise<TableSpec['format']> {
  const records = 'records' in file ? file.records : file;
  const source =
    'folder' in records ? { folder: records.folder, name: notData(name) } : sourceOf(records, notData(name));
  const isOpen = spec.format === 'auto' && spec.text === undefined && isSettled !== true;
  return isOpen && (await hasWebpBesideTables(source, MIN_IMAGES, context)) ? 'images' : spec.format;
}

const labelled = (
  classes: number,
  names: readonly string[] | undefined,
): Pick<Inspection, 'task' | 'classes' | 'data'> => ({
  task: classes === 0 ? 'regression' : 'classification',
  classes: classNames(names, names?.length ?? classes),
  data: {},
});

/** Checks each image as validators do. */
async function inspectImages(
  source: ImageSource,
  labels: ByteSource | undefined,
  spec: TableSpec,
  context: ReadContext,
): Promise<Inspection> {
  const layout = await imageLayout(source, labels, spec, context);
  const folders = new ClassFolders(source.name, spec);
  const decoder = new ImageDecoder(source, context);
  const sizes: Size[] = [];
  const provisional: number[] = [];
  const { left } = await visitImages(folders, layout, source, context, async (entry, label) => {
    const { height, width } = (await decoder.check(entry)).header;
    sizes.push({ height, width });
    provisional.push(label);
    context.onProgress?.({ file: source.name, step: 'reading', rows: sizes.length });
    return undefined;
  });
  const usual = medianOf(sizes);
  if (usual === undefined) throw noImages(source.name, left);
  const { classes, names, relabelled } = layout.table?.labels ?? folders.finish();
  const final = provisional.map((label) => relabelled?.[label] ?? label);
  return {
    kind: 'images',
    ...labelled(classes, names),
    classRows: countClassRows(final, classes),
    rows: sizes.length,
    shape: [usual.height, usual.width],
    notes: [...left, ...(source.embedded?.labels.notes ?? [])],
  };
}

type Size = Pick<ImageHeader, 'height' | 'width'>;

/** The size in the middle, by the longer side. A few icons among photos do not change it. */
function medianOf(sizes: readonly Size[]): Size | undefined {
  const longer = ({ height, width }: Size): number => Math.max(height, width);
  return sizes.toSorted((a, b) => longer(a) - longer(b))[Math.floor(sizes.length / 2)];
}
