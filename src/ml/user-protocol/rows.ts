import { z } from 'zod';
import type { TaskName } from '../../api/index.ts';
import { bytesUpTo, decodeChecked, encode, littleEndian, MalformedError } from '../../lib/codec/index.ts';
import type { LentRows } from '../learning/index.ts';
import { MAX_USER_PAYLOAD_BYTES } from './protocol.ts';

const bytes = bytesUpTo(MAX_USER_PAYLOAD_BYTES);
const common = { v: z.literal(1), columns: z.int().min(1).max(1_000_000), features: bytes };
/** Content of a sealed box: rows as little-endian float32, and their labels as unsigned 16-bit numbers. */
const classRows = z.strictObject({ ...common, labels: bytes });
/** The same for regression, with labels as float32. */
const quantityRows = z.strictObject({ ...common, quantities: bytes });
const LIMIT = { what: 'a table of rows', maxBytes: MAX_USER_PAYLOAD_BYTES };

const CLASS_BYTES = 2;
const FLOAT_BYTES = 4;
/** Keys, lengths and the seal's tag. */
const OVERHEAD_BYTES = 256;

/** Rows that fit into one sealed box; at least one. A row that is too long for a box fails when it is sealed. */
export function rowsPerBox(columns: number, task: TaskName = 'classification'): number {
  const rowBytes = columns * FLOAT_BYTES + (task === 'regression' ? FLOAT_BYTES : CLASS_BYTES);
  return Math.max(1, Math.floor((MAX_USER_PAYLOAD_BYTES - OVERHEAD_BYTES) / rowBytes));
}

/** Encodes rows: at least one, and at most {@link rowsPerBox}. */
export function encodeRows({ features, labels }: LentRows): Uint8Array {
  const packed = { v: 1, columns: features.length / labels.length, features: littleEndian(features) };
  if (labels instanceof Float32Array) return encode({ ...packed, quantities: littleEndian(labels) });
  const view = new DataView(new ArrayBuffer(labels.length * CLASS_BYTES));
  for (const [row, label] of labels.entries()) view.setUint16(row * CLASS_BYTES, label, true);
  return encode({ ...packed, labels: new Uint8Array(view.buffer) });
}

/**
 * Decodes rows with classes from an untrusted sender. Checks lengths, number of columns, finite numbers and the range of labels.
 * @throws MalformedError
 */
export function decodeRows(
  encoded: Uint8Array,
  expected: { readonly columns: number; readonly classes: number },
): LentRows & { readonly labels: Int32Array } {
  const packed = decodeChecked(encoded, classRows, LIMIT);
  const rows = packed.labels.byteLength / CLASS_BYTES;
  checkSizes(packed, rows, expected.columns);
  const view = viewOf(packed.labels);
  const labels = new Int32Array(rows);
  for (let row = 0; row < rows; row++) {
    const label = view.getUint16(row * CLASS_BYTES, true);
    if (label >= expected.classes)
      throw refuse(`row ${row + 1} has label ${label}, the model has classes 0 to ${expected.classes - 1}`);
    labels[row] = label;
  }
  return { features: finiteFloats(packed.features, packed.columns), labels };
}

/** The same for the rows of a regression. @throws MalformedError */
export function decodeRegressionRows(encoded: Uint8Array, expected: { readonly columns: number }): LentRows {
  const packed = decodeChecked(encoded, quantityRows, LIMIT);
  checkSizes(packed, packed.quantities.byteLength / FLOAT_BYTES, expected.columns);
  return { features: finiteFloats(packed.features, packed.columns), labels: finiteFloats(packed.quantities, 1) };
}

function checkSizes(
  { columns, features }: { readonly columns: number; readonly features: Uint8Array },
  rows: number,
  expectedColumns: number,
): void {
  if (columns !== expectedColumns) throw refuse(`it has ${columns} columns, the model takes ${expectedColumns}`);
  if (!Number.isInteger(rows) || rows === 0 || features.byteLength !== rows * columns * FLOAT_BYTES)
    throw refuse('it has no rows, or features and labels of different numbers of rows');
}

function finiteFloats(packed: Uint8Array, perRow: number): Float32Array {
  const values = new Float32Array(packed.byteLength / FLOAT_BYTES);
  const view = viewOf(packed);
  for (let i = 0; i < values.length; i++) {
    const value = view.getFloat32(i * FLOAT_BYTES, true);
    if (!Number.isFinite(value)) throw refuse(`row ${Math.floor(i / perRow) + 1} holds a number that is not finite`);
    values[i] = value;
  }
  return values;
}

const refuse = (why: string): MalformedError => new MalformedError(LIMIT.what, why);

const viewOf = ({ buffer, byteOffset, byteLength }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, byteLength);
