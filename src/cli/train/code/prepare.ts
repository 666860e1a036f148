/** All that `train` does with code before it sends anything. */
import { posix } from 'node:path';
import { packCode } from '../../../client/code/index.ts';
import { usageError } from '../../../client/errors.ts';
import { bytes, plural } from '../../../client/numbers.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { type PackedUpload, packBytes } from '../../../client/upload/pack.ts';
import type { Io } from '../../io.ts';
import { detail, runStep } from '../steps.ts';
import type { CodeFlags } from './new-model.ts';
import { type CheckedCode, checkCode } from './python.ts';
import type { CodeSource } from './source.ts';

/** The name of the only file in the upload of code. */
const ARCHIVE = 'code.zip';
const MAX_SHOWN_PATHS = 8;

export interface PreparedCode {
  readonly packed: PackedUpload;
  /** How many the code exchanges. That of a script is known only once it runs. */
  readonly weights: number | undefined;
}

/**
 * Packs and checks the code, and says what of it has no effect.
 * @param python undefined if the code runs in an image, whose packages this machine need not have
 * @throws CommandError
 */
export async function prepareCode(
  source: CodeSource,
  python: string | undefined,
  flags: CodeFlags,
  io: Io,
): Promise<PreparedCode> {
  const archive = await packFolder(source, io);
  let weights: number | undefined;
  if (python !== undefined) {
    const checked = await runStep(
      'code',
      io,
      () => checkCode(python, source, flags, io),
      (found) => checkedText(source, { ...found, rounds: flags.rounds ?? found.rounds }),
    );
    weights = checked.weights ?? undefined;
    detail('python', python, io);
    for (const part of checked.ignored) detail('no effect', printable(part), io);
  } else if (source.kind === 'flower') {
    detail('note', 'Client sampling has no effect: all validators take part in each round.', io);
    detail('note', 'The app was not checked. If this machine has its packages, add --python python3.', io);
  }
  return { packed: await packBytes(ARCHIVE, archive.bytes, source.file), weights };
}

/** Says what it leaves out. @throws CommandError */
export async function packFolder(source: CodeSource, io: Io): ReturnType<typeof packCode> {
  const archive = await runStep(
    'folder',
    io,
    () => packCode(source.folder),
    (packed) => `${plural(packed.files.length, 'file')}, ${bytes(packed.bytes.length)}, from ${source.folder}`,
  );
  for (const { path, why } of archive.leftOut.slice(0, MAX_SHOWN_PATHS))
    detail('left out', printable(`${path}: ${why}`), io);
  if (archive.leftOut.length > MAX_SHOWN_PATHS)
    detail('left out', plural(archive.leftOut.length - MAX_SHOWN_PATHS, 'more path'), io);
  if (source.kind === 'script' && !archive.files.includes(posix.normalize(source.entry)))
    throw usageError(
      `${source.file} is itself left out of what is sent.`,
      'Copy it to an ordinary file that is neither hidden nor ignored.',
    );
  return archive;
}

/** `Flower app: 20 rounds, 4 tensors, 2 410 weights, loss from val_loss` */
function checkedText({ kind, file }: CodeSource, { rounds, tensors, weights, loss }: CheckedCode): string {
  if (kind === 'script') return `${file} compiles`;
  const facts = [
    rounds && plural(rounds, 'round'),
    tensors && plural(tensors, 'tensor'),
    weights && plural(weights, 'weight'),
    loss && `loss from ${printable(loss)}`,
  ];
  return `Flower app: ${facts.filter(Boolean).join(', ')}`;
}
