/** Inspects a file together with the way in which its rows are held out. */
import type { SplitWay } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import {
  DataError,
  type DataFile,
  formatToRead,
  hasGivenSets,
  type Inspection,
  inspectData,
  notData,
  type ReadContext,
} from '../../ml/data/index.ts';
import { ignoredWithGroup } from '../data/split-flags.ts';
import { type HeldOutFlags, wayOfFlags } from './held-out.ts';

type Options = Parameters<typeof inspectData>[2];
type Found = Inspection & { readonly splitWay?: SplitWay | undefined };

interface OpenFile {
  readonly data: DataFile;
  readonly name: string;
  readonly flags: HeldOutFlags;
}

/** An existing Model keeps its way. A new one gets that of the flags, or else the sets that the data come with. @throws DataError, CommandError */
export async function inspectSplit(file: OpenFile, options: Options, context: ReadContext): Promise<Found> {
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
    const note = `Random rows are held out, since the test files cannot be used: ${error.message}`;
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
  const { spec, keep } = options;
  const ignore = ignoredWithGroup(spec, flags.group, keep);
  const found = await inspectData(data, name, { ...options, spec: { ...spec, ignore, splitWay } }, context);
  if (found.kind === 'table') return { ...found, splitWay, data: { ...(ignore && { ignore }), ...found.data } };
  if (found.kind === 'texts' || (found.kind === 'images' && splitWay.kind === 'given')) return { ...found, splitWay };
  if (wayOfFlags(flags) === undefined) return inspectData(data, name, options, context);
  const flag = splitWay.kind === 'given' ? '--test-file' : `--${splitWay.kind}`;
  throw usageError(printable(`${flag} is for labelled tables, but ${name} has ${found.kind}.`), 'Leave it out.');
}
