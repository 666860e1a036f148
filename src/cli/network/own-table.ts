/** Derives a joint Model from an owner's table, and checks a table against one. Nothing leaves this machine. */
import {
  hasCommonRounds,
  hasOwnProbe,
  hasSecureSum,
  isJudgedLocally,
  type OwnReading,
  splitWayOf,
  TrainingSpec,
} from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { defined } from '../../lib/base/index.ts';
import {
  asOwn,
  DataError,
  type Dataset,
  MIN_PROFILED_ROWS,
  mappingFlags,
  misfitsOf,
  newCategories,
  ownSpec,
  type Profile,
  profileOf,
  readTable,
  reservedSchema,
  searchRulesOf,
  spelledOut,
  splitNotes,
  surveyDialect,
  tableSpecOf,
  withFound,
} from '../../ml/data/index.ts';
import { type AgreedModel, printable } from '../../network/joint/index.ts';
import { type MappingFlags, mappingOf } from '../data/mapping.ts';
import { type ReadingFlags, specOf, withFile } from '../data/read-file.ts';
import { suggestionFor } from '../data/suggestion.ts';
import type { Io } from '../io.ts';
import { heldOutText, splitFieldsOf } from '../train/held-out.ts';
import { type InspectFlags, inspectFile, taskText } from '../train/inspect.ts';
import { fewestPrivateRows } from './study/min-rows.ts';

/** An owner's file, and how it is written. */
export type OwnFileFlags = Pick<ReadingFlags, 'file' | 'label' | 'dialect'> & MappingFlags;

export interface OwnFile {
  readonly file: string;
  readonly reading: OwnReading;
}

/** @param earlier what an earlier command was told. Flags add to it. @throws CommandError if they are not valid */
export function ownFileOf(flags: OwnFileFlags, earlier: OwnReading = {}): OwnFile {
  const { label = earlier.label, dialect: given } = specOf({
    file: flags.file,
    ...defined({ label: flags.label, dialect: flags.dialect }),
  });
  const dialect = (given ?? earlier.dialect) && { ...earlier.dialect, ...given };
  return { file: flags.file, reading: defined({ label, dialect, mapping: mappingOf(flags, earlier.mapping) }) };
}

type SuggestFlags = InspectFlags & { readonly minRows?: number; readonly isReserved?: boolean };

/** The spec of a Model for tables like this one. @throws CommandError */
export async function suggestSpec(flags: SuggestFlags, io: Io) {
  const found = await inspectFile({ ...flags, givenSets: false }, io, { isForInvitation: true });
  if (found.kind !== 'table') {
    throw usageError(
      `A Model is suggested only for a table of numbers and categories, which ${flags.file} is not.`,
      'Write one with the fields that `murmur data FILE --schema` prints, and pass it with --model.',
    );
  }
  const { task, data, splitWay } = found;
  const spec = { format: 'auto', ...data, task, splitWay, mapping: flags.ownMapping } as const;
  const table = await withFile({ file: flags.file, spec }, io, byPatients(readTable));
  try {
    // Codes can be those of customers or patients, so an invitation lists them only if its Model does.
    const suggested = suggestionFor(table, { maxCodes: 0, keepsClasses: flags.classes !== undefined });
    const { schema: full, architecture, warnings } = suggested;
    const schema = flags.isReserved ? reservedSchema(full) : full;
    io.note(`${flags.file}: ${taskText(found)}`);
    for (const note of [...found.notes, ...warnings]) io.note(`! ${printable(note)}`);
    const { label, missing, missingValues, columnEncoding, classLabels } = data;
    // Each site finds the column of its own patients, whatever it is called there.
    const split = splitWay && !found.isWayFound ? splitFieldsOf(splitWay) : undefined;
    return {
      ...defined({ task, architecture }),
      data: defined({
        partition: 'own',
        minRows: flags.minRows,
        label,
        keep: flags.keep,
        missing,
        missingValues,
        columnEncoding,
        classLabels,
        split,
        schema,
      }),
    };
  } finally {
    table.close();
  }
}

/** The schema of a private Model must not depend on private rows. */
export function canAddCategories(model: AgreedModel): boolean {
  const { data, architecture, learning } = TrainingSpec.parse(model.spec);
  const hasFixedInput = (architecture.layers ?? architecture.keras ?? architecture.from) !== undefined;
  return data.schema?.columns !== undefined && learning.privacy === undefined && !hasFixedInput;
}

/** For each column, the frequent categories that only our table has. @param isKeptBack whether they are only shown here */
export async function ownCategories(
  model: AgreedModel,
  own: OwnFile,
  isKeptBack: boolean,
  io: Io,
): Promise<string[][]> {
  if (!canAddCategories(model)) return [];
  const added = await readAs(model, own, byPatients(newCategories), io);
  return (TrainingSpec.parse(model.spec).data.schema?.columns ?? []).map((column, at) => {
    const more = [...(added[at] ?? [])];
    const advice = more.flatMap((name) => {
      const known = spelledOut(name, column.categories ?? []);
      return known === undefined ? [] : mappingFlags.map(column.name, [name], known);
    });
    const instead = advice.length === 0 ? '' : ` For other spellings of the Model's, add ${advice.join(' ')}`;
    const said = isKeptBack
      ? `${own.file} has further categories of ${column.name}, which count as none of the Model's: ${more.join(', ')}. To add them, and so tell the other owners, add --statistics.`
      : `${own.file} adds these categories to ${column.name}: ${more.join(', ')}.`;
    if (more.length > 0) io.note(printable(`! ${said}${instead}`));
    return isKeptBack ? [] : more;
  });
}

/** The classes that only our table has. They must be named, since a label in another spelling is no further class. @throws CommandError */
export function ownClasses(model: AgreedModel, added: readonly string[] | undefined, io: Io): string[] {
  if (added === undefined) return [];
  if (!canAddClasses(model))
    throw usageError(
      `Model ${model.name} cannot get further classes: that needs a list of classes, a preset and common rounds.`,
      'Leave out --add-classes, or ask for an invitation with another Model.',
    );
  const { classes = [] } = TrainingSpec.parse(model.spec).data.schema ?? {};
  const more = [...new Set(added)].filter((name) => !classes.some((one) => one.toLowerCase() === name.toLowerCase()));
  if (more.length > 0)
    io.note(printable(`! You add these classes, and the other owners will see them: ${more.join(', ')}.`));
  return more;
}

export function canAddClasses(model: AgreedModel): boolean {
  const spec = TrainingSpec.parse(model.spec);
  const { layers, keras, from } = spec.architecture;
  const isFixed = (layers ?? keras ?? from ?? spec.data?.classes) !== undefined;
  return spec.data?.schema?.classes !== undefined && hasCommonRounds(spec) && !isFixed;
}

/** Reads a table as our validator will. Of other files, it only checks that they can be opened. @throws CommandError */
export async function checkOwnFile(
  model: AgreedModel,
  own: OwnFile,
  io: Io,
): Promise<{ readonly profile?: Profile; readonly misfits: readonly string[] }> {
  const spec = TrainingSpec.parse(model.spec);
  const { data, task } = spec;
  const { schema } = data;
  if (data.partition !== 'own') {
    throw usageError(
      `Model ${model.name} would not learn from ${own.file}.`,
      'Set its data.partition to own. For shared data, use `murmur network propose`, `sign` and `join`.',
    );
  }
  if (schema?.columns === undefined) return readAs(model, own, async () => ({ misfits: [] }), io);
  const table = await readAs(model, own, hasOwnProbe(data) ? readToSplit(spec) : byPatients(readTable), io);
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
    const found = splitWayOf(table.found);
    if (found !== undefined && splitWayOf(data.split) === undefined)
      io.note(`Your site holds out ${heldOutText(found)}.`);
    if (table.rows < MIN_PROFILED_ROWS && spec.learning.privacy === undefined)
      io.note(
        hasSecureSum(spec)
          ? '! With so few rows, your part of each sum describes single people, and only the parts of the others hide it.'
          : '! With so few rows, the weights and figures that other owners get in training describe single people.',
      );
    const fewest = spec.learning.privacy === undefined ? 0 : fewestPrivateRows(spec.learning.privacy);
    if (table.rows < fewest)
      io.note(
        `! With this learning.privacy, what a site learns from fewer than about ${plural(fewest, 'row')} is mostly noise. All owners count the same, so this can ruin the model of all. Use more rows, or agree on an invitation with a higher epsilon or without this site.`,
      );
    if (absent.length > 0 && hasOwnProbe(data))
      io.note(`! ${lack} The model learns them from other owners, and your figures say nothing about them.`);
    const misfits = misfitsOf({ own: table, schema, hasQuantities: true, isRegression: task === 'regression' });
    return { profile: profileOf(table), misfits: misfits.map(printable) };
  } finally {
    table.close();
  }
}

type Reader<T> = Parameters<typeof withFile<T>>[2];

/** Finds the column of the patients first, so that what is said about the file counts them, and not their rows. */
const byPatients =
  <T>(read: Reader<T>): Reader<T> =>
  async (file, name, given, context) => {
    const { spec } = await withFound(file, name, given, context, {
      isApplied: false,
      ways: [],
      isSecret: given.isPrivate === true,
    });
    return read(file, name, spec, context);
  };

/** Reads a table from which our validator will hold out rows. @throws DataError if it has too few groups or times for that */
const readToSplit =
  (model: TrainingSpec): Reader<Dataset> =>
  async (file, name, given, context) => {
    const { spec, found } = await withFound(file, name, given, context, searchRulesOf(model, undefined));
    const table = await readTable(file, name, spec, context);
    try {
      splitNotes(table, { rows: table.rows });
      return { ...table, ...found };
    } catch (error) {
      table.close();
      throw error;
    }
  };

function readAs<T>(model: AgreedModel, own: OwnFile, read: Reader<T>, io: Io): Promise<T> {
  const { data, task, learning } = TrainingSpec.parse(model.spec);
  return withFile({ file: own.file, spec: { format: data.format } }, io, async (file, name, _, context) => {
    try {
      const spec = { ...tableSpecOf(data, task), isPrivate: learning.privacy !== undefined };
      // `network train` will write these fields.
      const { usual } = spec.isPrivate ? await surveyDialect(file, name, asOwn(spec, own.reading), context) : {};
      const reading = { ...own.reading, ...(usual && { dialect: { ...usual, ...own.reading.dialect } }) };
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
