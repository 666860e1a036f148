/** Inspects a file together with the way in which its rows are held out. */
import type { SplitWay, TrainingSpec } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { defined } from '../../lib/base/index.ts';
import {
  DataError,
  type DataFile,
  formatToRead,
  hasGivenSets,
  type Inspection,
  inspectData,
  notData,
  type ReadContext,
  searchRulesOf,
  withFound,
} from '../../ml/data/index.ts';
import { foundIn } from '../data/found-columns.ts';
import { ignoredWithGroup } from '../data/split-flags.ts';
import { type HeldOutFlags, wayOfFlags } from './held-out.ts';

type Options = Parameters<typeof inspectData>[2];
type Found = Inspection & { readonly splitWay?: SplitWay | undefined; readonly isWayFound?: boolean };

const NO_TEST_FILES = 'The test files cannot be used, so rows of the others are held out';

interface OpenFile {
  readonly data: DataFile;
  readonly name: string;
  readonly flags: HeldOutFlags;
  /** The spec of the Model that gets the file, if that exists. */
  readonly earlier?: TrainingSpec | undefined;
}

/**
 * An existing Model keeps its way. A new one gets that of the flags, or else the sets that the data come with, or else the groups or
 * times that are found. @throws DataError, CommandError
 */
export async function inspectSplit(file: OpenFile, options: Options, context: ReadContext): Promise<Found> {
  const { data, name, flags, earlier } = file;
  if (earlier?.data.split.findGroups === true) {
    // Its validators leave out the patients that they find. Times change no column.
    const rules = { ...searchRulesOf(earlier, undefined), ways: ['group'] } as const;
    const { spec } = await withFound(data, name, options.spec, context, rules);
    return inspectStated(file, { ...options, spec }, context);
  }
  const first = await inspectStated(file, options, context);
  if (earlier !== undefined || flags.findGroups === false || (first.kind !== 'table' && first.kind !== 'texts'))
    return first;
  // Whether a column is left out, a category or a text is guessed anew once the patients are known.
  const { label, text, dialect, classLabels } = first.data;
  const ignore = ignoredWithGroup(options.spec, flags.group);
  const stated = {
    ...options.spec,
    ...defined({ label, text, dialect, classLabels, ignore }),
    splitWay: first.splitWay,
  };
  const { spec, isWayFound, notes } = await foundIn(data, name, stated, context);
  if (!isWayFound && spec.ignore === ignore) return { ...first, notes: notes(first.notes) };
  const { splitWay, keep } = spec;
  const again = await inspectData(
    data,
    name,
    { ...options, spec: { ...options.spec, ignore: spec.ignore, keep, splitWay } },
    context,
  );
  const fields = again.kind === 'table' ? defined({ ignore: spec.ignore, keep }) : {};
  return {
    ...again,
    splitWay,
    isWayFound,
    data: { ...fields, ...again.data },
    notes: notes([...first.notes.filter((note) => note.startsWith(NO_TEST_FILES)), ...again.notes]),
  };
}

async function inspectStated(file: OpenFile, options: Options, context: ReadContext): Promise<Found> {
  const { data, name, flags } = file;
  const hasSets = async (): Promise<boolean> =>
    hasGivenSets(
      data,
      notData(name),
      { ...options.spec, format: await formatToRead(data, name, options, context) },
      context,
    );
  if (options.isSettled === true) {
    const { splitWay } = options.spec;
    if (splitWay?.kind === 'given' && !(await hasSets()))
      throw usageError(
        `The Model holds out the rows of a test file or folder, but ${name} comes without one.`,
        'Give a folder with the files for training and testing. For a table, you can also add --test-file FILE.',
      );
    return { ...(await inspectData(data, name, options, context)), splitWay };
  }
  const wanted = wayOfFlags(flags);
  if (wanted !== undefined) return inspectWith(wanted, file, options, context);
  if (flags.givenSets === false || options.spec.task === 'generation') return inspectData(data, name, options, context);
  try {
    if (await hasSets())
      return await inspectWith({ kind: 'given' }, file, { ...options, isSplitGuessed: true }, context);
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    // The test file of a competition has no labels. If the training files are at fault, this throws too.
    const found = await inspectData(data, name, options, context);
    if (found.kind === 'conversations') return found;
    const note = `${NO_TEST_FILES}: ${error.message}`;
    return { ...found, notes: [note, ...found.notes] };
  }
  return inspectData(data, name, options, context);
}

async function inspectWith(
  splitWay: SplitWay,
  { data, name, flags }: OpenFile,
  options: Options,
  context: ReadContext,
): Promise<Found> {
  const { spec } = options;
  const ignore = ignoredWithGroup(spec, flags.group);
  const found = await inspectData(data, name, { ...options, spec: { ...spec, ignore, splitWay } }, context);
  if (found.kind === 'table') return { ...found, splitWay, data: { ...(ignore && { ignore }), ...found.data } };
  if (found.kind === 'texts' || (found.kind === 'images' && splitWay.kind === 'given')) return { ...found, splitWay };
  if (wayOfFlags(flags) === undefined) return inspectData(data, name, options, context);
  const flag = splitWay.kind === 'given' ? '--test-file' : `--${splitWay.kind}`;
  throw usageError(printable(`${flag} is for labelled tables, but ${name} has ${found.kind}.`), 'Leave it out.');
}
