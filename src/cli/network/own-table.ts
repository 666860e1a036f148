/** Derives a joint Model from an owner's table, and checks a table against one. Nothing leaves this machine. */
import {
  hasCommonRounds,
  hasOwnProbe,
  isJudgedLocally,
  type OwnReading,
  TrainingSpec,
  withValue,
} from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { defined } from '../../lib/base/index.ts';
import {
  asOwn,
  DataError,
  misfitsOf,
  newCategories,
  ownSpec,
  readTable,
  splitNotes,
  suggestSchema,
  tableSpecOf,
} from '../../ml/data/index.ts';
import { type AgreedModel, printable } from '../../network/joint/index.ts';
import { type ReadingFlags, specOf, withFile } from '../data/read-file.ts';
import type { Io } from '../io.ts';
import { splitFieldsOf } from '../train/held-out.ts';
import { type InspectFlags, inspectFile, taskText } from '../train/inspect.ts';
import { earlyStoppingOf } from '../train/new-model.ts';

/** An owner's file, and how it is written. */
export type OwnFileFlags = Pick<ReadingFlags, 'file' | 'label' | 'dialect'>;

/** @throws CommandError if the flags are not valid */
export function readingOf(own: OwnFileFlags): OwnReading {
  const { label, dialect } = specOf(own);
  return defined({ label, dialect });
}

/** The spec of a Model for tables like this one. @throws CommandError */
export async function suggestSpec(flags: InspectFlags, io: Io) {
  const found = await inspectFile({ ...flags, givenSets: false }, io, { isForInvitation: true });
  if (found.kind !== 'table') {
    throw usageError(
      `A Model is suggested only for a table of numbers and categories, which ${flags.file} is not.`,
      'Write one with the fields that `murmur data FILE --schema` prints, and pass it with --model.',
    );
  }
  const { task, data, splitWay } = found;
  const spec = { format: 'auto', ...data, task, splitWay } as const;
  const table = await withFile({ file: flags.file, spec }, io, readTable);
  try {
    // Codes can be those of customers or patients, so an invitation lists them only if its Model does.
    const { schema, architecture, warnings } = suggestSchema(table, false, 0);
    io.note(`${flags.file}: ${taskText(found)}`);
    for (const note of [...found.notes, ...warnings]) io.note(`! ${printable(note)}`);
    const { label, missing, missingValues, columnEncoding, classLabels } = data;
    const split = splitWay && splitFieldsOf(splitWay);
    return {
      ...defined({ task, architecture }),
      data: defined({ partition: 'own', label, missing, missingValues, columnEncoding, classLabels, split, schema }),
      learning: { pace: 'adaptive', earlyStopping: earlyStoppingOf(found) },
    };
  } finally {
    table.close();
  }
}

/** Adds the frequent categories that only our table has. The schema of a private Model must not depend on private rows. */
export async function withOwnCategories(model: AgreedModel, own: OwnFileFlags, io: Io): Promise<AgreedModel> {
  const { data, architecture, learning } = TrainingSpec.parse(model.spec);
  const columns = data.schema?.columns;
  const hasFixedInput = (architecture.layers ?? architecture.keras ?? architecture.from) !== undefined;
  if (columns === undefined || learning.privacy !== undefined || hasFixedInput) return model;
  const added = await readAs(model, own, newCategories, io);
  const wider = columns.map((column, at) => {
    const more = added[at] ?? [];
    if (more.length === 0) return column;
    io.note(printable(`! ${own.file} adds these categories to ${column.name}: ${more.join(', ')}.`));
    return { ...column, categories: [...(column.categories ?? []), ...more] };
  });
  return { ...model, spec: withValue(model.spec, 'data.schema.columns', wider) };
}

/** Adds the classes that only our table has. They must be named, since a label in another spelling is no further class. @throws CommandError */
export function withOwnClasses(model: AgreedModel, added: readonly string[] | undefined, io: Io): AgreedModel {
  if (added === undefined) return model;
  if (!canAddClasses(model))
    throw usageError(
      `Model ${model.name} cannot get further classes: that needs a list of classes, a preset and common rounds.`,
      'Leave out --add-classes, or ask for an invitation with another Model.',
    );
  const { classes = [] } = TrainingSpec.parse(model.spec).data.schema ?? {};
  const more = [...new Set(added)].filter((name) => !classes.some((one) => one.toLowerCase() === name.toLowerCase()));
  if (more.length > 0)
    io.note(printable(`! You add these classes, and the other owner will see them: ${more.join(', ')}.`));
  return { ...model, spec: withValue(model.spec, 'data.schema.classes', [...classes, ...more]) };
}

function canAddClasses(model: AgreedModel): boolean {
  const spec = TrainingSpec.parse(model.spec);
  const { layers, keras, from } = spec.architecture;
  const isFixed = (layers ?? keras ?? from ?? spec.data?.classes) !== undefined;
  return spec.data?.schema?.classes !== undefined && hasCommonRounds(spec) && !isFixed;
}

/** Reads a table as our validator will. Of other files, it only checks that they can be opened. @throws CommandError */
export async function checkOwnFile(model: AgreedModel, own: OwnFileFlags, io: Io): Promise<void> {
  const spec = TrainingSpec.parse(model.spec);
  const { data, task } = spec;
  const { schema } = data;
  if (data.partition !== 'own') {
    throw usageError(
      `Model ${model.name} would not learn from ${own.file}.`,
      'Set its data.partition to own. For shared data, use `murmur network propose`, `sign` and `join`.',
    );
  }
  if (schema?.columns === undefined) return readAs(model, own, async () => undefined, io);
  const table = await readAs(model, own, hasOwnProbe(data) ? readToSplit : readTable, io);
  try {
    const absent = (schema.classes ?? []).filter((_, label) => !table.labels.includes(label));
    const lack = printable(`${own.file} has no row of these classes: ${absent.join(', ')}.`);
    if (absent.length > 0 && isJudgedLocally(spec)) {
      throw failed(
        lack,
        'Add some, or agree on a Model with learning.commonRounds, in which an owner may lack classes.',
      );
    }
    io.note(`${own.file} has ${plural(table.rows, 'row')} for model ${model.name}.`);
    if (absent.length > 0 && hasOwnProbe(data))
      io.note(`! ${lack} The model learns them from other owners, and your figures say nothing about them.`);
    const misfits = misfitsOf({ own: table, schema, hasQuantities: true, isRegression: task === 'regression' });
    for (const misfit of misfits) io.note(`! ${printable(misfit)}`);
  } finally {
    table.close();
  }
}

/** Reads a table from which our validator will hold out rows. @throws DataError if it has too few groups or times for that */
async function readToSplit(...opened: Parameters<typeof readTable>): ReturnType<typeof readTable> {
  const table = await readTable(...opened);
  try {
    splitNotes(table, { rows: table.rows });
    return table;
  } catch (error) {
    table.close();
    throw error;
  }
}

function readAs<T>(model: AgreedModel, own: OwnFileFlags, read: Parameters<typeof withFile<T>>[2], io: Io): Promise<T> {
  const { data, task, learning } = TrainingSpec.parse(model.spec);
  return withFile({ file: own.file, spec: { format: data.format } }, io, async (file, name, _, context) => {
    try {
      const spec = { ...tableSpecOf(data, task), isPrivate: learning.privacy !== undefined };
      const reading = readingOf(own);
      return await read(
        file,
        name,
        hasOwnProbe(data) ? asOwn(spec, reading) : ownSpec(spec, undefined, reading),
        context,
      );
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      throw failed(
        `${own.file} does not fit model ${model.name}. ${printable(error.message)}`,
        error.reason === 'LabelOutOfRange' && canAddClasses(model)
          ? 'Correct the label. Or, if only you have this class, name it when you accept an invitation: --add-classes NAME'
          : 'Correct the file, describe it with --label and --dialect, or agree on another Model.',
      );
    }
  });
}
