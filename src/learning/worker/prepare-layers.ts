import { seedOf } from '../../base/index.ts';
import { ModelError, type Tables } from '../../data/index.ts';
import { checkTokens } from '../model/check-tokens.ts';
import { graphFor } from '../model/graph.ts';
import { checkJobLayers } from '../model/job-size.ts';
import { type Start, startOf } from '../model/start-model.ts';
import { vocabularyOf } from '../model/topology.ts';
import { CompiledModel } from '../runtime/compiled-model.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import { buildModel } from '../runtime/tensorflow/build-model.ts';
import type { ModelInput } from '../types.ts';
import { fitTask } from './fit-task.ts';
import { testSplitOf } from './held-out-rows.ts';
import { closeTables, type EngineOptions, type Prepared, withProgress } from './prepared.ts';

/** Builds a model of layers for tables of numbers. It closes the tables if it fails. @throws DataError, ModelError */
export async function prepareLayers(backend: Backend, given: EngineOptions, tables: Tables): Promise<Prepared> {
  let compiled: CompiledModel | undefined;
  try {
    const { shared } = tables;
    const split = testSplitOf(shared.rows, given.model.spec);
    const task = fitTask(given.model.spec, shared, split.train, given.targetScaling);
    const { init, start } = withStart(given, shared.columns, task.output.scaling);
    const { spec, uid } = init.model;
    const isScaled = spec.data.schema?.columns?.some(({ offset, factor }) => (offset ?? factor) !== undefined);
    if (isScaled === true && vocabularyOf(spec.architecture) !== undefined)
      throw new ModelError(
        'The model takes token ids, which cannot be scaled. Remove offset and factor from data.schema.columns.',
      );
    checkTokens({ ...tables, shared: withProgress(shared, init) }, spec);
    // An existing model defines the shape of its records itself.
    const record = start === undefined ? shared : { columns: shared.columns };
    if (given.maxWeights !== undefined)
      checkJobLayers(
        graphFor(spec.architecture, record, task.output).layers,
        spec.learning.batchSize,
        given.maxWeights,
      );
    const compile = async (): Promise<CompiledModel> => {
      const model = await buildModel(backend, spec.architecture, record, task, seedOf(uid));
      return new CompiledModel(backend, model, spec, shared.columns, task);
    };
    compiled = await compile();
    if (start !== undefined) compiled.write(start.flat(compiled.layout));
    const copy = spec.learning.baseline === true ? await compile() : undefined;
    return { options: init, tables, split, compiled, copy, backend: backend.name };
  } catch (error) {
    compiled?.dispose();
    closeTables(tables);
    throw error;
  }
}

/** Where the architecture is `from`: the spec with the layers of that model, and its weights. */
function withStart(
  init: EngineOptions,
  columns: number,
  target: ModelInput['targetScaling'],
): { readonly init: EngineOptions; readonly start?: Start } {
  const { from } = init.model.spec.architecture;
  if (from === undefined) return { init };
  if (init.start === undefined) throw new ModelError('The model of architecture.from was not loaded. Restart the pod.');
  const start = startOf(init.start, columns, target);
  const architecture = { ...start.architecture, from };
  return { init: { ...init, model: { ...init.model, spec: { ...init.model.spec, architecture } } }, start };
}
