import { hasOwnProbe } from '../../../api/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { DataFile } from '../files/data-file.ts';
import { withEnoughRows } from '../own/min-rows.ts';
import { readFile } from '../read-file.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import { fileNameOf } from '../sources/sources.ts';
import { asDeclared, ownSpec, type TableSpec, tableSpecOf } from '../table-spec.ts';
import { type DataInit, firstReading, noOwnData, OWN_DATA, ownReadingBeside } from '../tables.ts';
import { allBut } from '../text/text-columns.ts';
import { readImageExamples } from './image-examples.ts';
import { readTextExamples } from './text-examples.ts';
import type { RawExamples } from './types.ts';

/** The examples of a model: the shared ones and, for partition `own`, the validator's own to train on. */
export interface RawExampleSets {
  readonly shared: RawExamples;
  readonly own?: RawExamples;
}

/**
 * Reads the data files of a learner with a pretrained encoder: texts if the spec has `data.text`, else images.
 * @throws DataError that names the row and the fix
 */
export async function readRawExamples(init: DataInit, context: ReadContext): Promise<RawExampleSets> {
  const { data, task } = init.model.spec;
  const spec = tableSpecOf(data, task, init.schema);
  const first = await firstReading(init, spec, context);
  const read = await readExamples(init.data, init.dataName ?? fileNameOf(data.source), first.spec, context);
  const shared = asDeclared({ ...read, digests: { ...read.digests, ...first.found } }, spec);
  if (data.partition !== 'own' || hasOwnProbe(data)) return { shared };
  try {
    if (init.ownData === undefined) throw noOwnData();
    const wanted = ownSpec({ ...spec, classes: shared.classes }, shared.schema, init.ownReading);
    const own = await ownReadingBeside(init.ownData, wanted, init, shared.digests, context);
    return { shared, own: await readExamples(init.ownData, OWN_DATA, own, context) };
  } catch (error) {
    shared.close();
    throw error;
  }
}

/** Reads the labelled texts or images of one file. @throws DataError that names the row and the fix */
export async function readExamples(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
): Promise<RawExamples> {
  const { text } = spec;
  const refuse = (what: SafeText): never => {
    throw new DataError('DataFormatUnknown', safe`${notData(name)} ${what}`);
  };
  const label = spec.labels === undefined ? [spec.label ?? spec.schema?.label ?? 'last'] : [];
  const examples = await readFile<RawExamples>(file, name, spec, context, {
    isIgnored: text && allBut([...text, ...label]),
    table: (table, wanted) =>
      text === undefined
        ? refuse(
            safe`is a table, but a pretrained model reads texts or images. Set data.text to the columns with text.`,
          )
        : readTextExamples(table, wanted, context),
    images: (source, labels) =>
      text === undefined
        ? readImageExamples(source, labels, spec, context)
        : refuse(safe`has images, but data.text names columns of a table. Remove data.text, or use a table.`),
    arrays: () =>
      refuse(
        safe`has arrays of numbers, but a pretrained model reads texts or images. Use a table, or PNG, JPEG or WebP files.`,
      ),
  });
  return withEnoughRows(examples, notData(name), spec);
}
