/** All that `train` does with its file before it sends anything. */
import { resolve } from 'node:path';
import type { TrainingSpec } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { bytes, plural } from '../../client/numbers.ts';
import { openLocalData } from '../../client/upload/local-data.ts';
import { type PackedUpload, packUpload } from '../../client/upload/pack.ts';
import type { OnDataProgress } from '../../ml/data/index.ts';
import { textNotes } from '../data/texts/notes.ts';
import type { Io } from '../io.ts';
import type { Report } from '../up/show-steps.ts';
import { pointToScript } from './code/source.ts';
import { heldOutText } from './held-out.ts';
import { type FileInspection, type InspectFlags, inspectFile, taskText } from './inspect.ts';
import { baseOf, checkName, modelNameOf } from './new-model.ts';
import { byteProgress, detail, runStep } from './steps.ts';

export interface Prepared {
  readonly found: FileInspection;
  readonly packed: PackedUpload;
  readonly isPretrained: boolean;
}

/** The checks that take no time. @returns the name of the Model @throws CommandError */
export async function checkArguments(
  { file, name }: { readonly file: string; readonly name?: string },
  io: Io,
): Promise<string> {
  if (/^[a-z][a-z0-9]{1,8}:\/\//.test(file))
    throw usageError(
      'train takes a file of this machine, not a URL.',
      'Download it, or apply a Model that has the URL in data.source.url.',
    );
  checkName(name);
  const { path } = await openLocalData(resolve(io.folder, file)).catch((error: unknown) =>
    pointToScript(error, file, io.folder),
  );
  return name ?? modelNameOf(path);
}

/** Reads and hashes the file, and says what it takes the task to be. @throws CommandError */
export async function prepare(flags: InspectFlags, earlier: TrainingSpec | undefined, io: Io): Promise<Prepared> {
  const read = async (report: Report) => {
    const show = byteProgress(report, io);
    const onProgress: OnDataProgress = ({ bytes: done, of }) =>
      done !== undefined && of !== undefined && show(done, of);
    const found = await inspectFile(flags, io, { earlier, onProgress }).catch((error: unknown) =>
      pointToScript(error, flags.file, io.folder),
    );
    return { found, packed: await packUpload(resolve(io.folder, flags.file), { signal: io.signal, onProgress: show }) };
  };
  const { found, packed } = await runStep(
    'data',
    io,
    read,
    ({ found: { rows, kind }, packed: { source, bytes: size } }) =>
      `${source.file}: ${plural(rows, kind === 'images' ? 'image' : 'row')}, ${bytes(size)}`,
  );
  const pretrained = earlier === undefined ? baseOf(found, flags.base) : earlier.architecture.pretrained?.hub;
  detail('task', taskText({ ...found, data: { label: earlier?.data.label, ...found.data } }), io);
  if (found.splitWay !== undefined) detail('split', `holds out ${heldOutText(found.splitWay)}`, io);
  if (pretrained !== undefined) detail('base', pretrained, io);
  for (const note of found.notes) detail('note', note, io);
  if (found.texts !== undefined) {
    const base = earlier?.architecture.pretrained ?? { hub: pretrained };
    const isDefault = earlier === undefined && flags.base === undefined;
    const stepTo = (hub: string): string => `${earlier ? 'choose a new --name, and ' : ''}set --base to ${hub}`;
    const notes = await textNotes({ texts: found.texts, rows: found.rows, base, isDefault, stepTo }, io);
    for (const note of notes) detail('note', note, io);
  }
  return { found, packed, isPretrained: pretrained !== undefined };
}
