import { seedOf } from '../../../lib/base/index.ts';
import { fitCodes, ModelError, type Tables } from '../../data/index.ts';
import { checkTokens } from '../model/check-tokens.ts';
import { graphFor } from '../model/graph.ts';
import { checkJobSize, sizeOf } from '../model/job-size.ts';
import { vocabularyOf } from '../model/topology.ts';
import { CompiledModel } from '../runtime/compiled-model.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import { buildModel } from '../runtime/tensorflow/build-model.ts';
import { fitTask, targetNotes } from './fit-task.ts';
import { heldOutRows } from './held-out-rows.ts';
import { prepareStart } from './prepare-start.ts';
import { prepareTabular } from './prepare-tabular.ts';
import { closeTables, type EngineOptions, type Prepared, withProgress } from './prepared.ts';
import { pulledOf } from './restore.ts';
import { isVetting, vetNames, vetNumbers } from './vet-tables.ts';

/** Builds a model of layers for tables of numbers. It closes the tables if it fails. @throws DataError, ModelError */
export async function prepareLayers(backend: Backend, given: EngineOptions, read: Tables): Promise<Prepared> {
  let compiled: CompiledModel | undefined;
  try {
    const split = heldOutRows(withProgress(read.shared, given), given);
    const stored = pulledOf(given)?.description.schema;
    const names = vetNames(given, read);
    const { train, summary } = split;
    const coded = fitCodes(names.tables, {
      train,
      hasRepeats: summary.hasRepeats,
      stored,
      isPublic: !isVetting(given),
    });
    const { tables, ...numbers } = vetNumbers(given, coded, split.fitted);
    const { shared } = tables;
    const task = fitTask(given.model.spec, shared, split.fitted, given.targetScaling, numbers.targetScaling);
    const notes = targetNotes(given.model.spec, task, given.targetScaling);
    const noted = notes.length === 0 ? shared : { ...shared, notes: [...notes, ...(shared.notes ?? [])] };
    const start = prepareStart(given, { ...tables, shared: noted }, task.output.scaling);
    const init = prepareTabular({ ...start.options, scaling: start.options.scaling ?? numbers.scaling }, tables, train);
    const record = { ...start.record, encoding: init.encoding };
    const { spec, uid } = init.model;
    const isScaled = spec.data.schema?.columns?.some(({ offset, factor }) => (offset ?? factor) !== undefined);
    if (isScaled === true && vocabularyOf(spec.architecture) !== undefined)
      throw new ModelError(
        'The model takes token ids, which cannot be scaled. Remove offset and factor from data.schema.columns.',
      );
    checkTokens({ ...tables, shared: withProgress(shared, init) }, spec);
    const size = sizeOf(graphFor(spec.architecture, record, task.output).layers, spec.learning.batchSize);
    if (given.maxWeights !== undefined) checkJobSize(size, given.maxWeights);
    given.onSize?.(size);
    const compile = async (): Promise<CompiledModel> => {
      const model = await buildModel(backend, spec.architecture, record, task, seedOf(uid));
      return new CompiledModel(backend, model, spec, shared.columns, task);
    };
    compiled = await compile();
    if (start.flat !== undefined) compiled.write(start.flat(compiled.layout));
    const copy = spec.learning.baseline === true ? await compile() : undefined;
    const blueprint = { spec, shape: record.shape, encoding: record.encoding };
    const isVetted = names.isVetted || numbers.isVetted;
    return { options: init, tables: start.tables, split, compiled, copy, blueprint, isVetted, backend: backend.name };
  } catch (error) {
    compiled?.dispose();
    closeTables(read);
    throw error;
  }
}
