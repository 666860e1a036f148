/** What `train` does if a cluster does not know `data.columnEncoding`. */
import type { Model, ValidatorNode } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { Io } from '../io.ts';
import { type FileInspection, type InspectFlags, inspectFile } from './inspect.ts';
import { detail } from './steps.ts';

const LOSS = 'empty cells are filled, a date is one number, and codes cannot be used';

/**
 * How a new Model reads its file. Older validators would refuse the extended encoding, so for them the file is inspected again.
 * @param old a validator of its network that runs a release up to 0.4
 * @throws CommandError
 */
export async function readableBy(
  old: ValidatorNode | undefined,
  found: FileInspection,
  flags: InspectFlags,
  io: Io,
): Promise<FileInspection> {
  if (old === undefined || found.data.columnEncoding === undefined) return found;
  const why = printable(
    `${old.metadata.name} runs release ${old.status?.version}, which has only the basic encoding of columns`,
  );
  if (flags.columnEncoding === 'extended')
    throw usageError(`${why}.`, 'Upgrade the validators, or leave out --column-encoding.');
  detail('note', `${why}: ${LOSS}.`, io);
  const basic = await inspectFile({ ...flags, columnEncoding: 'basic' }, io);
  for (const note of basic.notes) if (!found.notes.includes(note)) detail('note', note, io);
  return basic;
}

/** The API server drops a field that its CRDs do not have. */
export const whyEncodingIsGone = (found: FileInspection, { spec }: Model): string | undefined =>
  found.data.columnEncoding === spec.data?.columnEncoding
    ? undefined
    : `The CRDs of this cluster have only the basic encoding of columns: ${LOSS}. If the file is refused, train a new Model with --column-encoding basic.`;
