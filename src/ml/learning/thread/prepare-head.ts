import { randomInt } from 'node:crypto';
import { hasOwnProbe } from '../../../api/index.ts';
import { fileNameOf, identitiesOf, notData, readRawExamples } from '../../data/index.ts';
import { openCheckpoint, openEncoder } from '../../pretrained/index.ts';
import { embedExamples } from '../head/embed-examples.ts';
import { Embedder } from '../head/embedder.ts';
import { headSettings } from '../head/head-settings.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import { checkModality } from './check-modality.ts';
import { fitTask } from './fit-task.ts';
import { heldOutRows } from './held-out-rows.ts';
import { inheritedTokensNotes, tokenizationFor } from './inherited-tokens.ts';
import { prepareLayers } from './prepare-layers.ts';
import type { EngineOptions, Prepared, PretrainedContext } from './prepared.ts';

const RANDOM_STEPS = 2 ** 32;

/**
 * Embeds the texts or images of a model, and builds a linear layer for these embeddings. The encoder is unloaded before it returns.
 * @throws DataError, ModelError, PretrainedError
 */
export async function prepareHead(
  backend: Backend,
  given: EngineOptions,
  context: PretrainedContext,
): Promise<Prepared> {
  const encoder = await openEncoder(await openCheckpoint(context.base.folder));
  checkModality(encoder, given.model.spec.data.text);
  const examples = await readRawExamples(given, context);
  const { shared, own } = examples;
  let embedder: Embedder | undefined;
  try {
    const { spec, scale, notes } = headSettings(given.model.spec, shared.rows);
    // With the shape and identities of the embeddings, the digests get the same split as those will.
    const standIn = { ...shared.digests, shape: [encoder.dimensions], identities: identitiesOf(shared.digests) };
    // These throw if the spec does not fit the data, which should be known before the long work.
    const { fitted, summary } = heldOutRows(standIn, { ...given, model: { ...given.model, spec } });
    fitTask(spec, shared.digests, fitted);
    const model = encoder.withTokenization(tokenizationFor(given.split && summary.record));
    embedder = new Embedder(model, context, () => randomInt(RANDOM_STEPS) / RANDOM_STEPS);
    const tokenNotes = await inheritedTokensNotes(model, shared);
    const file = notData(given.dataName ?? fileNameOf(spec.data.source));
    const tables = await embedExamples(
      { ...examples, shared: { ...shared, notes: [...notes, ...tokenNotes, ...(shared.notes ?? [])] } },
      { ...context, file, embedder, keeper: given.embeddings, isPrivate: hasOwnProbe(spec.data) },
    );
    embedder.dispose();
    const prepared = await prepareLayers(backend, { ...given, model: { ...given.model, spec } }, { ...tables, scale });
    // One layer needs no random start, which would remain as noise in the directions that few rows have.
    if (given.start === undefined) prepared.compiled.write(new Float32Array(prepared.compiled.layout.size));
    return prepared;
  } finally {
    embedder?.dispose();
    shared.close();
    own?.close();
  }
}
