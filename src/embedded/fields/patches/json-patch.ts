import { deepEqual, isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import { badRequest, StatusError } from '../../status-error.ts';

const MAX_OPERATIONS = 10_000;

interface Operation {
  readonly op: string;
  readonly path: readonly string[];
  readonly from: readonly string[];
  readonly value: unknown;
}

/** JSON Patch, RFC 6902. @throws StatusError if the patch is malformed, does not match the value, or its test fails */
export function jsonPatch(value: unknown, operations: unknown): unknown {
  if (!Array.isArray(operations)) throw badRequest('error decoding patch: a JSON patch must be a list of operations');
  if (operations.length > MAX_OPERATIONS) {
    const limit = `The allowed maximum operations in a JSON patch is ${MAX_OPERATIONS}`;
    throw new StatusError(413, 'RequestEntityTooLarge', `${limit}, got ${operations.length}`);
  }
  return operations.map(operationOf).reduce(applyOperation, value);
}

function applyOperation(value: unknown, { op, path, from, value: given }: Operation): unknown {
  switch (op) {
    case 'add':
      return added(value, path, given);
    case 'remove':
      return removed(value, path, op);
    case 'replace':
      valueAt(value, path, op);
      return path.length === 0 ? given : changedAt(value, path, op, (at, key) => put(at, key, given));
    case 'move':
      return added(removed(value, from, op), path, valueAt(value, from, op));
    case 'copy':
      return added(value, path, valueAt(value, from, op));
    case 'test':
      if (deepEqual(valueAt(value, path, op) ?? null, given ?? null)) return value;
      throw invalidPatch(`testing value ${text(path)} failed: test failed`);
    default:
      throw invalidPatch(`Unexpected kind: ${op}`);
  }
}

function operationOf(operation: unknown): Operation {
  if (!isRecord(operation) || typeof operation.op !== 'string' || typeof operation.path !== 'string') {
    throw badRequest('error decoding patch: an operation needs the strings "op" and "path"');
  }
  const { op, path, from, value } = operation;
  if (from !== undefined && typeof from !== 'string') throw badRequest('error decoding patch: "from" must be a string');
  if ((op === 'move' || op === 'copy') && from === undefined) {
    throw badRequest(`error decoding patch: operation "${op}" needs "from"`);
  }
  return { op, path: stepsOf(path), from: stepsOf(from ?? ''), value };
}

/** Parses a JSON Pointer, RFC 6901. */
function stepsOf(pointer: string): readonly string[] {
  if (pointer === '') return [];
  if (!pointer.startsWith('/')) throw badRequest(`error decoding patch: path "${pointer}" must begin with "/"`);
  const steps = pointer.slice(1).split('/');
  return steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}

const text = (path: readonly string[]): string =>
  path.map((step) => `/${step.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');

function invalidPatch(why: string): StatusError {
  // Kubernetes does not include the reason
  return new StatusError(422, 'Invalid', `the server rejected our request due to an error in our request: ${why}`, {});
}

const missing = (op: string, path: readonly string[]): StatusError =>
  invalidPatch(`${op} operation does not apply: doc is missing path: ${text(path)}: missing value`);

function valueAt(value: unknown, path: readonly string[], op: string): unknown {
  return path.reduce((at, step) => {
    const next = Array.isArray(at) ? at[indexOf(step, at.length - 1)] : isRecord(at) ? own(at, step) : undefined;
    if (next === undefined) throw missing(op, path);
    return next;
  }, value);
}

const own = (at: Fields, name: string): unknown => (Object.hasOwn(at, name) ? at[name] : undefined);

/** @param last largest allowed index */
function indexOf(step: string, last: number): number {
  const index = /^(0|[1-9][0-9]{0,8})$/.test(step) ? Number(step) : -1;
  if (index < 0 || index > last)
    throw invalidPatch(`Unable to access invalid index: ${step}: invalid index referenced`);
  return index;
}

type Container = Fields | readonly unknown[];

/** Copies the value, and applies a change to the parent of the path's last step. */
function changedAt(
  value: unknown,
  path: readonly string[],
  op: string,
  change: (at: Container, key: string) => Container,
): unknown {
  const [step, ...rest] = path;
  if (step === undefined || !(Array.isArray(value) || isRecord(value))) throw missing(op, path);
  if (rest.length === 0) return change(value, step);
  return put(value, step, changedAt(valueAt(value, [step], op), rest, op, change));
}

const put = (at: Container, key: string, value: unknown): Container =>
  Array.isArray(at)
    ? at.with(indexOf(key, at.length - 1), value)
    : Object.fromEntries([...Object.entries(at), [key, value]]);

function added(value: unknown, path: readonly string[], given: unknown): unknown {
  if (path.length === 0) return given;
  return changedAt(value, path, 'add', (at, key) =>
    Array.isArray(at) ? at.toSpliced(key === '-' ? at.length : indexOf(key, at.length), 0, given) : put(at, key, given),
  );
}

function removed(value: unknown, path: readonly string[], op: string): unknown {
  valueAt(value, path, op);
  return changedAt(value, path, op, (at, key) =>
    Array.isArray(at)
      ? at.toSpliced(indexOf(key, at.length - 1), 1)
      : Object.fromEntries(Object.entries(at).filter(([name]) => name !== key)),
  );
}
