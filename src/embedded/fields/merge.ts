import { isRecord } from '../../lib/base/index.ts';
import type { Fields } from '../json.ts';
import type { Schema } from '../resource.ts';
import { itemsByStep, type ListShape, stepOf } from './list-items.ts';
import { fieldSchema, shapeOf } from './schema/shape.ts';

/**
 * Merges an applied configuration into an object: its values replace those of the object, and fields that it leaves out stay.
 * Lists with keys are merged item by item.
 */
export function merge(schema: Schema, live: unknown, config: unknown): unknown {
  if (config === undefined) return live;
  if (live === undefined || live === null) return config;
  const shape = shapeOf(schema, config);
  if (shape.type !== shapeOf(schema, live).type || shape.type === 'leaf') return config;
  if (shape.type === 'map' && isRecord(live))
    return isRecord(config) ? mergeMap(schema, live, config) : mergeNull(live, config);
  if (shape.type === 'list' && Array.isArray(live)) {
    return Array.isArray(config) ? mergeList(shape, live, config) : mergeNull(live, config);
  }
  return config;
}

/** Null replaces empty values only. */
const mergeNull = (live: Fields | readonly unknown[], config: unknown): unknown =>
  Object.keys(live).length === 0 ? config : live;

function mergeMap(schema: Schema, live: Fields, config: Fields): Fields {
  const names = new Set([...Object.keys(live), ...Object.keys(config)]);
  const merged = [...names].map((name) => [name, merge(fieldSchema(schema, name) ?? {}, live[name], config[name])]);
  return Object.fromEntries(merged.filter(([, value]) => value !== undefined));
}

/**
 * Keeps the order of the configuration. Items that only the object has stay before the next item that both have.
 */
function mergeList(names: ListShape, live: readonly unknown[], config: readonly unknown[]): readonly unknown[] {
  if (live.length === 0) return config;
  const wanted = config.map((item) => [stepOf(names, item), item] as const);
  const isWanted = new Set(wanted.map(([step]) => step));
  const present = itemsByStep(names, live);
  const steps = live.map((item) => stepOf(names, item));
  const result: unknown[] = [];
  let place = 0;
  const othersUntil = (next: string | undefined): void => {
    for (; place < live.length && (next === undefined || steps[place] !== next); place++) {
      if (!isWanted.has(steps[place] ?? '')) result.push(live[place]);
    }
  };
  for (const [index, [step, item]] of wanted.entries()) {
    othersUntil(wanted.slice(index).find(([shared]) => present.has(shared))?.[0]);
    const same = present.get(step) ?? [];
    result.push(same.length === 1 ? merge(names.items, same[0], item) : item);
    if (steps[place] === step) place++;
  }
  othersUntil(undefined);
  return result;
}
