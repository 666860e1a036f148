/** The steps of `murmur pull --merge`: those of the adapter, and one for the base. */
import { rm } from 'node:fs/promises';
import type { ModelSpec } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import type { PullContext } from '../../client/pull/fetch-version.ts';
import { mergePulled } from '../../client/pull/merge.ts';
import { pullBase } from '../../client/pull/pull-base.ts';
import { choose, type PullOptions, targetFolder } from '../../client/pull/pull-version.ts';
import type { Step } from '../up/show-steps.ts';
import { chunksText, type PullRun, pullSteps, showProgress } from './steps.ts';

/** @throws CommandError */
export async function mergeSteps(spec: ModelSpec, options: PullOptions, context: PullContext): Promise<PullRun> {
  const { model, out, shown, present } = options;
  const { connection, signal } = context;
  if (spec.architecture.pretrained?.lora === undefined)
    throw usageError(`Model ${model} trains no LoRA adapter that could be merged.`, 'Leave out --merge.');
  if (present.is !== 'nothing') throw usageError(`${shown} exists.`, 'Choose another folder with --out.');
  // What an interrupted merge has left there may be an earlier version.
  const scratch = `${out}.adapter.part`;
  await rm(scratch, { recursive: true, force: true });
  const adapter = pullSteps({ ...options, ...(await targetFolder(scratch, out)), format: 'peft' }, context);
  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(message);
  const merge: Step = {
    name: 'merge',
    async run(report) {
      const pulled = await adapter.outcome();
      report.begin();
      const onProgress = (done: number, of: number): void => report.say(`${done} of ${of} matrices`);
      const edit = (folder: string) => mergePulled(pulled, folder, { signal, onProgress, warn });
      const from = await choose(options, connection, signal);
      const { manifest, got } = await pullBase(
        { ...options, version: undefined, edit },
        from,
        context,
        showProgress(report),
      );
      await rm(scratch, { recursive: true });
      return `into the base with the pinned hashes: ${chunksText(manifest, got)}`;
    },
  };
  return {
    steps: [...adapter.steps.filter(({ name }) => name !== 'folder'), merge],
    version: adapter.version,
    async outcome() {
      const pulled = await adapter.outcome();
      return {
        ...pulled,
        folder: out,
        format: 'transformers',
        merged: true,
        warnings: [...pulled.warnings, ...warnings],
      };
    },
  };
}
