import { concat, ModelError, type Tables } from '../../data/index.ts';
import { isSameScaling } from '../model/feature-scaling.ts';
import type { RecordShape } from '../model/input-shape.ts';
import { selfScalingOf } from '../model/scaling-layer.ts';
import { type Start, startOf } from '../model/start-model.ts';
import { vocabularyOf } from '../model/topology.ts';
import { fromTensors } from '../model/weight-layout.ts';
import type { TargetScaling } from '../types.ts';
import type { EngineOptions } from './prepared.ts';
import { checkScaling, checkTables } from './restore.ts';

const UNNAMED = concat(
  'The model.json of architecture.from has no names of columns, categories and classes, so they must be in the order of its ',
  'training. With manifest.cbor instead, they are matched by name.',
);
const SCALED_TWICE = concat(
  'The model of architecture.from scales its input itself, so it is scaled twice. Set data.scale to "1", or create a new Model ',
  'from the manifest.cbor beside it.',
);

export interface PreparedStart {
  /** With the architecture and the scaling that are in effect. */
  readonly options: EngineOptions;
  /** With notes on the start, and the shape of records that the layers take. */
  readonly tables: Tables;
  readonly record: RecordShape;
  /** The first weights; absent without `architecture.from`. */
  readonly flat?: Start['flat'];
}

/** Fits the model of `architecture.from` to the data. @throws ModelError */
export function prepareStart(given: EngineOptions, tables: Tables, target: TargetScaling | undefined): PreparedStart {
  const { start, model } = given;
  const { shared } = tables;
  const { from } = model.spec.architecture;
  if (start !== undefined && 'description' in start) {
    checkTables(tables, model.spec, start.description);
    const record = { ...shared, shape: start.description.shape ?? [shared.columns] };
    return {
      options: given,
      tables: { ...tables, shared: record },
      record,
      flat: (layout) => fromTensors(start.tensors, layout),
    };
  }
  if (from === undefined) return { options: given, tables, record: shared };
  if (start === undefined) throw new ModelError('The model of architecture.from was not loaded. Restart the pod.');
  const pulled = selfScalingOf(start);
  const { architecture, flat } = startOf(pulled?.files ?? start, shared.columns, target);
  const notes = pulled !== undefined && hasNames(tables) ? [UNNAMED] : [];
  if (pulled?.scaling !== undefined) checkScaling(tables, model.spec, pulled.scaling);
  else if (pulled !== undefined && vocabularyOf(architecture) === undefined && isScaled(tables)) {
    if (given.isUntrained === true) throw new ModelError(SCALED_TWICE);
    // Release 0.3.0 accepted this, and the weights have adapted to it.
    notes.unshift(SCALED_TWICE);
  }
  const spec = { ...model.spec, architecture: { ...architecture, from } };
  return {
    options: { ...given, model: { ...model, spec }, scaling: given.scaling ?? pulled?.scaling },
    tables: { ...tables, shared: { ...shared, notes: [...notes, ...(shared.notes ?? [])] } },
    // The layers define the shape of their records themselves.
    record: { columns: shared.columns },
    flat,
  };
}

const isScaled = ({ scale, scaling, shared }: Tables): boolean =>
  scaling === undefined ? scale !== 1 : !isSameScaling(scaling, { factor: 1 }, shared.columns);

const hasNames = ({ shared: { schema } }: Tables): boolean =>
  schema?.classes !== undefined || (schema?.columns ?? []).some((one) => (one.name ?? one.categories) !== undefined);
