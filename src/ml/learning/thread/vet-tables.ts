/** Decides what is taken out of a model's tables, since its versions must tell nothing about few people. See ADR 151. */
import { isTabular } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import {
  coarseTargetScaling,
  type Dataset,
  type InputScaling,
  needsEffects,
  type Rows,
  type Tables,
  usualScaling,
  usualTargetScaling,
  vetClasses,
  vetColumns,
} from '../../data/index.ts';
import { vocabularyOf } from '../model/topology.ts';
import { describesPrivateRows } from '../spec.ts';
import type { TargetScaling } from '../types.ts';
import { type EngineOptions, withProgress } from './prepared.ts';

export const isVetting = ({ model, isPublic }: EngineOptions): boolean =>
  isPublic !== true && describesPrivateRows(model.spec);

export interface VettedTables {
  readonly tables: Tables;
  /** Whether the description differs from that of public rows. */
  readonly isVetted: boolean;
}

/** Without rare categories and classes. A schema that is given stays, since it has left its owner already. @throws DataError */
export function vetNames(options: EngineOptions, tables: Tables): VettedTables {
  if (!isVetting(options) || options.schema !== undefined) return { tables, isVetted: false };
  const { architecture, data, learning } = options.model.spec;
  const { layers, keras, from, pretrained } = architecture;
  const keepsPlaces = (layers ?? keras ?? from ?? pretrained?.lora ?? data.shape) !== undefined;
  const { table, alike } = vetColumns(tables.shared, keepsPlaces, withProgress(tables.shared, options));
  // The classes of images are folders, which their owner has named.
  const areStated =
    data.classes !== undefined ||
    (pretrained === undefined ? table.schema?.image !== undefined : data.text === undefined);
  const named = Object.keys(learning.classWeights?.byClass ?? {});
  const merged = (one: Dataset): Dataset =>
    areStated ? one : vetClasses(one, { named, keepsPlaces, mayBeFewShot: pretrained !== undefined }, table);
  const shared = merged(table);
  return {
    tables: { ...tables, shared, ...(tables.own && { own: merged(alike(tables.own)) }) },
    isVetted: !deepEqual(shared.schema, tables.shared.schema) || table.schema?.columns.some(needsEffects) === true,
  };
}

export interface VettedNumbers extends VettedTables {
  readonly scaling?: InputScaling | undefined;
  readonly targetScaling?: TargetScaling | undefined;
}

/** The scaling of features and labels that no single person's value shows in. Preset tabular scales its features with its bins. */
export function vetNumbers(options: EngineOptions, tables: Tables, fitted: Rows): VettedNumbers {
  const { architecture, task } = options.model.spec;
  if (!isVetting(options) || architecture.pretrained !== undefined) return { tables, isVetted: false };
  const hasBins = isTabular(options.model.spec);
  const isStandardised = !hasBins && tables.scale === undefined && vocabularyOf(architecture) === undefined;
  const features = isStandardised
    ? usualScaling(tables.shared, fitted, withProgress(tables.shared, options))
    : undefined;
  const table = features?.table ?? tables.shared;
  const targetOf = () =>
    hasBins ? { table, scaling: coarseTargetScaling(table, fitted) } : usualTargetScaling(table, fitted);
  const target = task === 'regression' ? targetOf() : undefined;
  return {
    tables: { ...tables, shared: target?.table ?? table },
    scaling: features?.scaling,
    targetScaling: target?.scaling,
    isVetted: options.scaling === undefined && (hasBins || (features ?? target) !== undefined),
  };
}
