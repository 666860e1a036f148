/** Makes a Model continue a pulled version: with its architecture, columns, classes and scaling; see docs/adr/0040. */

import type { Lora } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import {
  DataError,
  declaredEncoding,
  declaredFeatures,
  type InputScaling,
  indexOfName,
  isExtended,
  ModelError,
  safe,
  type TableSchema,
  type Tables,
  withoutEffects,
} from '../../data/index.ts';
import type { ModelDescription } from '../model/description.ts';
import { isNear, isSameScaling } from '../model/feature-scaling.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { PulledModel } from '../types.ts';
import type { EngineOptions } from './prepared.ts';

export const pulledOf = ({ start }: Pick<EngineOptions, 'start'>): PulledModel | undefined =>
  start !== undefined && 'description' in start ? start : undefined;

/** Whether `serving.version` is the CID that the pulled version had in its former Model. */
export const pinsPulled = (options: EngineOptions): boolean =>
  options.model.spec.serving?.version === (pulledOf(options)?.version ?? null);

/** The options with which the data are read as those of the pulled version were. @throws ModelError if the spec contradicts it */
export function restoring(given: EngineOptions, pulled: PulledModel): EngineOptions {
  const { spec } = given.model;
  const { description } = pulled;
  const { classes, scaling, encoding, targetScaling } = description;
  checkSpec(spec, description);
  const { from, pretrained } = spec.architecture;
  const architecture = pretrained === undefined ? { ...description.architecture, from } : spec.architecture;
  const columnEncoding = columnEncodingOf(description);
  const data = {
    ...spec.data,
    ...(classes !== 0 && { classes }),
    ...(columnEncoding === 'extended' && { columnEncoding }),
  };
  const model = { ...given.model, spec: { ...spec, architecture, data } };
  return { ...given, model, schema: withoutEffects(schemaOf(description, spec)), scaling, encoding, targetScaling };
}

const columnEncodingOf = ({ schema }: ModelDescription): 'basic' | 'extended' =>
  schema?.columns.some(isExtended) ? 'extended' : 'basic';

/** Readers speak of "the model's data", which here are those that the version was trained on. */
export function explained(error: unknown): unknown {
  if (!(error instanceof DataError) || !/model's data|model needs|must be one of/.test(error.message)) return error;
  return new DataError(
    error.reason,
    safe`Columns, categories and classes are fixed by architecture.from; others need a Model without it. ${error.message}`,
  );
}

/** @throws ModelError if the records, or what the spec says about them, are not those of the version */
export function checkTables(tables: Tables, spec: LearnableModelSpec, description: ModelDescription): void {
  const { shape } = tables.shared;
  const wanted = description.shape ?? [description.columns];
  // Layers that came from a model.json reshape flat rows themselves.
  const isFlat = description.shape === undefined && tables.shared.columns === description.columns;
  if (!isFlat && !deepEqual(shape, wanted)) {
    throw new ModelError(
      `The model of architecture.from takes records of shape ${shown(wanted)}, but those of the data have ${shown(shape)}. ` +
        'Use data of this shape, or set data.shape to it.',
    );
  }
  checkDeclaredSchema(tables, spec, description);
  checkScaling(tables, spec, description.scaling);
  const declared = spec.data.schema?.columns ?? [];
  if (
    declared.some(({ bins }) => bins !== undefined) &&
    JSON.stringify(declaredEncoding(declaredFeatures(spec.data))) !== JSON.stringify(description.encoding)
  )
    throw new ModelError(
      'The model of architecture.from was not trained with these bins. Remove bins from data.schema.columns.',
    );
}

/** @throws ModelError if `data.schema` has other classes or columns than the version, or has them in another order */
export function checkDeclaredSchema(tables: Tables, spec: LearnableModelSpec, description: ModelDescription): void {
  if (spec.data.schema === undefined) return;
  const { schema, classes } = tables.shared;
  const numbers = (length: number): string[] => Array.from({ length }, (_, label) => String(label));
  const names = description.schema?.classes ?? numbers(description.classes);
  same('data.schema.classes', schema?.classes ?? numbers(classes), names);
  for (const [i, column] of (description.schema?.columns ?? []).entries()) {
    if (column.name === undefined) continue;
    for (const key of ['name', 'kind', 'categories', 'unit'] as const)
      same(`data.schema.columns[${i}].${key}`, schema?.columns[i]?.[key], column[key]);
  }
}

/** @throws ModelError if the spec states another scaling than that of the pulled model. It may state that it adds none */
export function checkScaling(tables: Tables, { data }: LearnableModelSpec, pulled: InputScaling): void {
  const stated = tables.scaling ?? (data.scale === undefined ? undefined : { factor: 1 / Number(data.scale) });
  const { columns } = tables.shared;
  if (stated === undefined || [pulled, { factor: 1 }].some((one) => isSameScaling(stated, one, columns))) return;
  const field = tables.scaling === undefined ? 'data.scale' : 'offset and factor from data.schema.columns';
  throw new ModelError(
    `The model of architecture.from keeps the scaling that it was trained with, but the spec has another. Remove ${field}.`,
  );
}

/** @throws ModelError unless the Model has the pretrained base and the LoRA settings of the version */
export function checkBase({ model, base }: EngineOptions, pulled: PulledModel): void {
  const [given, wanted] = [model.spec.architecture.pretrained, pulled.description.architecture.pretrained];
  if (wanted === undefined) {
    if (given !== undefined) throw notForPretrained(given.lora);
    return;
  }
  const kind = wanted.lora === undefined ? 'a head' : 'a LoRA adapter';
  if (given === undefined || base?.cid !== pulled.base || given.quantize !== wanted.quantize) {
    const { adapter, lora, chatTemplate, ...files } = wanted;
    const revision = `, and with the revision in ${lora === undefined ? 'head' : 'adapter'}_config.json, or in latest.json of its backup`;
    throw new ModelError(
      `architecture.from is ${kind}, and needs the very pretrained model that it was trained on. Create a new Model with ` +
        `architecture.pretrained ${shown({ ...files, lora })}${wanted.hub === undefined ? '' : revision}.`,
    );
  }
  if (wanted.lora === undefined) {
    if (given.lora === undefined) return;
    throw new ModelError('architecture.from is a head. Create a new Model without architecture.pretrained.lora.');
  }
  if (given.chatTemplate !== wanted.chatTemplate) {
    const fix = wanted.chatTemplate === undefined ? 'without' : 'with its chat_template.jinja in';
    throw new ModelError(
      `architecture.from was trained with another chat template. Create a new Model ${fix} architecture.pretrained.chatTemplate.`,
    );
  }
  const [ours, theirs] = [given.lora && meaningOf(given.lora), meaningOf(wanted.lora)];
  const other = Object.keys(theirs).find((name) => !deepEqual(ours?.[name], theirs[name]));
  if (other === undefined) return;
  throw new ModelError(
    `architecture.from is ${kind}${ours === undefined ? '' : ` with another lora.${other}`}. ` +
      `Create a new Model with architecture.pretrained.lora ${JSON.stringify(wanted.lora)}.`,
  );
}

/** The settings that give the weights of an adapter their meaning. `maxLength` is not one of them. */
const meaningOf = ({
  rank,
  alpha = 2 * rank,
  targetModules,
  quantizedBase = false,
}: Lora): Record<string, unknown> => ({
  rank,
  alpha,
  targetModules: targetModules && [...new Set(targetModules)].sort(),
  quantizedBase,
});

export const notForPretrained = (lora: Lora | undefined): ModelError =>
  new ModelError(
    `architecture.from is not the manifest.cbor of a pulled ${lora === undefined ? 'head' : 'adapter'}. ` +
      'Create a new Model without architecture.pretrained.',
  );

function checkSpec({ task = 'classification', data, learning }: LearnableModelSpec, pulled: ModelDescription): void {
  same('task', task, pulled.task);
  // A language model reads any text, whatever its key in the file.
  if (task !== 'generation') same('data.text', data.text, pulled.text);
  same('data.classes', data.classes ?? pulled.classes, pulled.classes);
  same('data.columnEncoding', data.columnEncoding ?? columnEncodingOf(pulled), columnEncodingOf(pulled));
  const target = data.schema?.target;
  if (target !== undefined && pulled.targetScaling !== undefined && !isNear(target, pulled.targetScaling))
    throw differs('data.schema.target', target, pulled.targetScaling);
  for (const { name, kind } of pulled.schema?.columns ?? []) {
    if (kind !== 'category' && name !== undefined && data.categories?.includes(name) === true)
      throw new ModelError(
        `The model of architecture.from takes "${name}" as a ${kind}. Remove it from data.categories.`,
      );
  }
  const columns = pulled.schema?.columns ?? [];
  const names = columns.map(({ name = '' }) => name);
  const hasWords = columns.some(({ kind }) => kind === 'text');
  for (const name of data.words ?? []) {
    // A column that the spec names by its number is not found.
    const column = columns[indexOfName(names, name)];
    if (column === undefined ? !hasWords : column.kind !== 'text')
      throw new ModelError(
        `The model of architecture.from does not take the words of "${name}". Remove it from data.words.`,
      );
  }
  if (pulled.architecture.preset === 'pegasos' && learning.optimizer.weightDecay !== undefined)
    throw new ModelError(
      'The model of architecture.from has the preset pegasos. Remove learning.optimizer.weightDecay.',
    );
}

/** The schema of the version. Only how dates are written is up to the new file. */
function schemaOf({ schema, shape }: ModelDescription, { data }: LearnableModelSpec): TableSchema {
  // Images whose classes have no names are described without a schema.
  if (schema === undefined) return { columns: [], ...(shape?.length === 3 && { image: shape }) };
  const dates = data.dialect?.dates;
  if (dates === undefined) return schema;
  return { ...schema, columns: schema.columns.map((one) => (one.kind === 'date' ? { ...one, dates } : one)) };
}

function same(field: string, given: unknown, pulled: unknown): void {
  if (!deepEqual(given, pulled)) throw differs(field, given, pulled);
}

const differs = (field: string, given: unknown, pulled: unknown): ModelError =>
  new ModelError(
    `${field} is ${shown(given)}, but for the model of architecture.from it was ${shown(pulled)}. Change it back.`,
  );

const shown = (value: unknown): string => JSON.stringify(value)?.slice(0, 180) ?? 'not set';
