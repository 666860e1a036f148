import { isRecord } from '../../lib/base/index.ts';
import { asRecord } from '../json.ts';
import type { Schema } from '../resource.ts';
import { StatusError } from '../status-error.ts';
import { itemKey } from './item-key.ts';
import { fieldStep, itemStep, stepText } from './owners/fields-v1.ts';
import { fieldSchema, shapeOf } from './schema/shape.ts';

/** Type names in the messages of the API server. */
const TYPE_NAMES: Readonly<Record<string, string>> = {
  array: 'list',
  boolean: 'boolean',
  integer: 'numeric (int or float)',
  number: 'numeric (int or float)',
  object: 'map',
  string: 'string',
};

/**
 * Checks an applied configuration. Since it defines ownership, all its fields must be in the schema, and all items of a list need
 * unique keys. @throws StatusError with the message of the Kubernetes API server
 */
export function checkConfiguration(schema: Schema, config: unknown): void {
  const problems = [...problemsOf(schema, config)];
  if (problems.length === 0) return;
  const { apiVersion = '', kind = '', metadata = {} } = asRecord(config);
  const { namespace = '', name = '' } = asRecord(metadata);
  const version = String(apiVersion).includes('/') ? apiVersion : `/${apiVersion}`;
  const [first = '', ...more] = problems;
  const message = more.length === 0 ? first : ['errors:', ...problems.map((problem) => `  ${problem}`)].join('\n');
  const what = `${namespace}/${name}; ${version}, Kind=${kind}`;
  throw new StatusError(500, '', `failed to create typed patch object (${what}): ${message}`);
}

function* problemsOf(schema: Schema, value: unknown, path = ''): Generator<string> {
  if (value === null || value === undefined) return;
  const given = Array.isArray(value) ? 'array' : typeof value;
  const wanted = schema.type === 'integer' ? 'number' : schema.type;
  if (wanted !== undefined && wanted !== given) {
    const shown = typeof value === 'object' ? JSON.stringify(value) : String(value);
    yield `${path}: expected ${TYPE_NAMES[wanted]}, got ${wanted === 'number' ? given : `&{${shown}}`}`;
    return;
  }
  if (Array.isArray(value)) yield* itemProblems(schema, value, path);
  if (!isRecord(value)) return;
  for (const [name, field] of Object.entries(value)) {
    const at = path + stepText(fieldStep(name));
    const known = fieldSchema(schema, name);
    if (known === undefined) yield `${at}: field not declared in schema`;
    else yield* problemsOf(known, field, at);
  }
}

function* itemProblems(schema: Schema, value: readonly unknown[], path: string): Generator<string> {
  const shape = shapeOf(schema, value);
  const seen = new Set<string>();
  for (const [index, item] of value.entries()) {
    if (shape.type !== 'list') {
      yield* problemsOf(schema.items ?? {}, item, `${path}[${index}]`);
      continue;
    }
    const key = itemKey(item, shape.keys, shape.items);
    if (shape.keys !== undefined && isRecord(key) && Object.keys(key).length === 0) {
      const keys = shape.keys.map((name) => JSON.stringify(name)).join(' ');
      const why = `omits all key fields [${keys}] (and doesn't have default values for any key fields)`;
      yield `${path}: element ${index}: associative list with keys has an element that ${why}`;
      return;
    }
    const step = itemStep(key, shape.keys === undefined);
    if (seen.has(step)) yield `${path}: duplicate entries for key ${stepText(step)}`;
    seen.add(step);
    yield* problemsOf(shape.items, item, path + stepText(step));
  }
}
