/** Derives a joint Model from an owner's script or Flower app, and checks code against one. Nothing leaves this machine. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { API_VERSION, type ModelCode, ModelSpec, tensorsDifference, weightsIn } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { defined } from '../../lib/base/index.ts';
import { CodeFailedError } from '../../ml/learning/index.ts';
import { type AgreedModel, fromAgreed, printable } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { localSpecOf, localVariables } from '../train/code/local-run.ts';
import { type CodeFlags, codeNameOf, learningOf, withScoreAsBest } from '../train/code/new-model.ts';
import { firstSiteConfig } from '../train/code/node-config.ts';
import { flagOfPrivacy, roundsOfBudget } from '../train/code/privacy.ts';
import { withRoot } from '../train/code/project-root.ts';
import { findPython } from '../train/code/python.ts';
import { type CodeSource, findCode } from '../train/code/source.ts';
import { runStep } from '../train/steps.ts';
import type { ManifestObject } from '../up/manifest.ts';
import { tryTool } from '../up/run-program.ts';

const SHOWN_LINES = 20;

/** The flags of `network` commands for code. */
export type OwnCodeFlags = Omit<CodeFlags, 'scriptArguments'>;

/** The Model that owners can agree on. It has nothing of the code but its tensors. @throws CommandError */
export async function modelOfCode(
  source: CodeSource,
  given: OwnCodeFlags & { readonly name?: string; readonly minRows?: number },
  io: Io,
): Promise<ManifestObject> {
  const flags = withScoreAsBest(given);
  const countsRounds = (flags.rounds ?? roundsOfBudget(flags)) === undefined;
  const { tensors, rounds = roundsOfBudget(flags) } = await startHere(source, flags, io, { countsRounds });
  if (rounds === undefined)
    throw usageError(`${source.file} does not say how many rounds it trains.`, 'Name a number with --rounds.');
  const learning = learningOf(flags);
  return {
    apiVersion: API_VERSION,
    kind: 'Model',
    metadata: { name: flags.name ?? codeNameOf(source) },
    spec: {
      code: defined({ rounds, best: flags.best, tensors }),
      ...(given.minRows !== undefined && { data: { partition: 'own', minRows: given.minRows } }),
      ...(Object.keys(learning).length > 0 && { learning }),
    },
  };
}

/** @returns undefined if the model learns from a file of rows @throws CommandError if the path is not what the model needs */
export async function codeFor(model: AgreedModel, path: string, io: Io): Promise<CodeSource | undefined> {
  const source = await findCode(path, io.folder);
  const hasCode = model.spec.code !== undefined;
  if (hasCode === (source !== undefined)) return source;
  throw hasCode
    ? usageError(`Model ${model.name} is trained by code, which ${path} is not.`, 'Name your script or Flower app.')
    : usageError(`Model ${model.name} learns from a file of rows, and ${path} is code.`, 'Name your file.');
}

/** Starts the code as our validator will. @throws CommandError */
export async function checkOwnCode(model: AgreedModel, source: CodeSource, flags: OwnCodeFlags, io: Io): Promise<void> {
  if (flags.privacy !== undefined)
    throw usageError('--privacy cannot be used with --model.', 'Leave it out, and set learning.privacy in that file.');
  const { code, learning } = ModelSpec.parse(fromAgreed(model.spec));
  const privacy = learning.privacy && flagOfPrivacy(learning.privacy);
  const agreed = defined({ rounds: code?.rounds, best: code?.best, localSteps: learning.localSteps, privacy });
  const secureSum = learning.secureSum === true;
  const { tensors } = await startHere(source, { ...withScoreAsBest(flags), ...agreed, secureSum }, io, {
    agreed: code?.tensors,
  });
  const difference = code?.tensors && tensorsDifference(code.tensors, tensors);
  if (difference === undefined) return;
  throw failed(
    `${source.file} does not fit model ${model.name}: ${printable(difference)}.`,
    'Correct the code or its --config, or agree on another Model.',
  );
}

interface Start {
  /** Whether a script that names no rounds goes on to its loop, whose length gives them. */
  readonly countsRounds?: boolean;
  readonly agreed?: ModelCode['tensors'];
}

/** Runs the code on this machine until it has its first weights. */
async function startHere(found: CodeSource, flags: CodeFlags, io: Io, { countsRounds, agreed }: Start) {
  const source = await withRoot(found, { given: flags.root, workingFolder: io.folder });
  const python = await findPython(flags.python, io);
  const { startOnce } = await import('../../validator/index.ts');
  const nodeConfig = flags.nodeConfig && [{ config: firstSiteConfig(flags.nodeConfig) }];
  const spec = localSpecOf({ ...flags, nodeConfig }, agreed);
  const folder = await mkdtemp(join(tmpdir(), 'murmuration-'));
  const output: string[] = [];
  const run: Parameters<typeof startOnce>[1] = async (access, signal) => {
    const end = await tryTool([python, '-m', 'murmuration', 'run', source.entry], {
      folder: source.folder,
      env: {
        ...io.env,
        ...(await localVariables(folder, access)),
        ...(countsRounds && { MURMURATION_COUNTS_ROUNDS: '1' }),
        PYTHONDONTWRITEBYTECODE: '1',
      },
      signal: AbortSignal.any([signal, io.signal]),
      say: (line) => output.splice(0, output.push(line) - SHOWN_LINES),
    });
    throw new CodeFailedError(`It has ended with exit code ${end.code} before it had its first weights.`);
  };
  try {
    const started = await runStep(
      'code',
      io,
      () => startOnce(spec, run),
      ({ tensors }) =>
        `${source.file} has ${plural(Object.keys(tensors.shapes).length, 'tensor')} with ${plural(weightsIn(tensors), 'weight')}`,
    );
    for (const warning of started.warnings) io.note(printable(`! ${warning}`));
    return started;
  } catch (error) {
    if (!(error instanceof CodeFailedError)) throw error;
    throw failed(
      [`${source.file} cannot be started: ${error.message}`, ...output].map(printable).join('\n  '),
      `Correct that, and run this again. It was started with ${python}; --python names another one.`,
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
