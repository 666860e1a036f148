import { resolve } from 'node:path';
import { parseBlockCid } from '../../chunks/index.ts';
import { toCommandError, withConnection } from '../cluster/connection.ts';
import { failed, usageError } from '../errors.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { inspectFolder } from '../pull/folder.ts';
import { METADATA_FILE } from '../pull/model-files.ts';
import { type Pulled, pullSteps } from '../pull/steps.ts';
import { printJson } from '../render/json.ts';
import { bytes, count } from '../render/numbers.ts';
import { given, quoted } from '../repeated-flags.ts';
import { runSteps } from '../up/show-steps.ts';

/** Flags of `murmur pull`. */
export interface PullFlags extends ClusterFlags, OutputFlags {
  readonly model: string;
  readonly out?: string;
  readonly version?: string;
  readonly authority?: string;
  /** Release of this program. */
  readonly release: string;
}

/** Downloads a certified version, verifies its signatures and chunks, and writes a folder that TensorFlow.js can load. */
export async function pull(flags: PullFlags, io: Io): Promise<void> {
  const { model, version, authority, release } = flags;
  if (version !== undefined && parseBlockCid(version) === undefined) {
    throw usageError(
      `"${version}" is not the CID of a version.`,
      'Get the CID of a version with: murmur search -o wide',
    );
  }
  const shown = flags.out ?? `./${model}`;
  const out = resolve(io.folder, shown);
  const present = await inspectFolder(out, METADATA_FILE);
  if (present.is === 'other') {
    throw usageError(
      `${shown} exists and is not a pulled model: ${present.what}.`,
      'Choose another folder with --out.',
    );
  }
  const pullOptions = { model, version, authority, out, shown, present, release };
  const pulled = await withConnection(flags, io, async (connection) => {
    const abort = new AbortController();
    const run = pullSteps(pullOptions, connection, io, AbortSignal.any([io.signal, abort.signal]));
    try {
      await runSteps(run.steps, io, (reason) => abort.abort(reason));
      return await run.outcome();
    } catch (error) {
      if (!io.signal.aborted) throw toCommandError(error, connection);
      const cid = run.version();
      const resumeFlags = [...given('--version', cid), ...given('--authority', authority), connection.where].join(' ');
      const command = `murmur pull ${model} --out ${quoted(shown)} ${resumeFlags}`;
      throw failed('Interrupted. The chunks downloaded so far are kept.', `Continue with: ${command}`);
    }
  });
  if (flags.output === 'json') printJson(io.out, 'Pulled', pulled);
  else io.out.write(`${pulledText(pulled, shown).join('\n')}\n`);
}

function pulledText({ model, version, signedBy, vouchedFor }: Pulled, shown: string): readonly string[] {
  const names = signedBy.length > 4 ? `${count(signedBy.length)} validators` : signedBy.join(', ');
  const by = vouchedFor ? [names, 'validators that have left'].filter((some) => some !== '').join(' and ') : names;
  return [
    `${model} at ${count(version.updates)} updates, signed by ${by}: ${bytes(version.bytes)} in ${shown}`,
    `version ${version.cid}`,
    `Next:  await tf.loadLayersModel('file://${shown}/model.json')   in TensorFlow.js, with @tensorflow/tfjs-node`,
  ];
}
