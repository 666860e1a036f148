/** The process in which `TimedReader` reads files. It answers each message with an outcome. */
import { tmpdir } from 'node:os';
import { DataError } from '../../../src/ml/data/errors.ts';
import { DEFAULT_DATA_LIMITS } from '../../../src/ml/data/files/limits.ts';
import { readTable } from '../../../src/ml/data/tables.ts';
import type { Input, Outcome } from './timed-reader.ts';

async function outcomeOf({ file, labels, spec, limits }: Input): Promise<Outcome> {
  try {
    const table = await readTable(
      labels === undefined ? file : { records: file, labels },
      'data',
      { format: 'auto', ...spec },
      { limits: { ...DEFAULT_DATA_LIMITS, ...limits }, scratch: tmpdir() },
    );
    const { rows, classes } = table;
    const features = table.read(Int32Array.of(0, rows - 1));
    table.close();
    if (!features.every(Number.isFinite)) return { kind: 'failed', text: 'a feature is not finite' };
    if (!table.labels.every((label) => (classes === 0 ? Number.isFinite(label) : label >= 0 && label < classes))) {
      return { kind: 'failed', text: 'a label is neither a class nor a quantity' };
    }
    return { kind: 'read', text: `${rows} rows` };
  } catch (error) {
    if (error instanceof DataError) return { kind: 'refused', text: error.message };
    return { kind: 'failed', text: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

process.on('message', async (input: Input) => process.send?.(await outcomeOf(input)));
// A decoder may have set an exit code.
process.on('disconnect', () => process.exit(0));
