/** Measures which columns matter: how much worse a version predicts if the cells of one column are shuffled among the rows. */
import { seeded, shuffled } from '../../lib/base/index.ts';
import { type Cell, valuesIn } from '../../ml/data/index.ts';
import { type Differences, differencesOf, resamplingAt, rowsAt, type ScoredRows } from '../../ml/learning/index.ts';
import { usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';
import { batchesOf } from '../predict/batches.ts';
import type { Description } from '../predict/describe.ts';
import type { InputRecord } from '../predict/instances.ts';
import { inOwnUnit } from '../predict/own-units.ts';
import { RowsBuilder } from './rows-builder.ts';
import type { Observer, ScoredFile } from './score-file.ts';

const SHUFFLES = 3;
const MAX_COLUMNS = 200;
/** A sample has at most so many rows and cells. The validators predict `SHUFFLES` rows for each cell. */
const MAX_SAMPLE = { rows: 2000, cells: 50_000 } as const;
const SEED = 1;

export interface Importance {
  /** The size of the sample. */
  readonly rows: number;
  /** The error by which the columns are sorted. The log loss also shows changes that turn no decision. */
  readonly metric: 'logLoss' | 'rmse';
  /** The most important one first. A change is the metric with the shuffled column minus that without. */
  readonly columns: readonly { readonly name: string; readonly changes: Differences }[];
}

interface Sampled {
  /** Its place among the scored rows. */
  readonly index: number;
  readonly row: number;
  readonly cells: readonly Cell[];
}

/** Draws a uniform sample of the scored rows while they pass (reservoir sampling), and shuffles its columns afterwards. */
export class ImportanceSample implements Observer {
  #names: readonly string[] = [];
  #sample: Sampled[] = [];
  #seen = 0;
  #random = seeded(SEED);

  /** @throws CommandError if the model has no columns, or too many */
  start({ inputs }: Description): void {
    const fix = 'Leave out --importance.';
    if (inputs === undefined || inputs.schema?.image !== undefined)
      throw usageError('--importance needs a model of a table, and this one takes texts or images.', fix);
    const length = valuesIn(inputs);
    if (length > MAX_COLUMNS)
      throw usageError(`--importance takes up to ${MAX_COLUMNS} columns, and the model has ${length}.`, fix);
    this.#names = Array.from({ length }, (_, at) => printable(inputs.schema?.columns[at]?.name ?? String(at + 1)));
    [this.#sample, this.#seen, this.#random] = [[], 0, seeded(SEED)];
  }

  add({ row, instance }: InputRecord): void {
    const size = Math.min(MAX_SAMPLE.rows, Math.floor(MAX_SAMPLE.cells / this.#names.length));
    const index = this.#seen++;
    const place = index < size ? index : Math.floor(this.#random() * this.#seen);
    if (place < size && Array.isArray(instance)) this.#sample[place] = { index, row, cells: instance };
  }

  /** @param onColumn is called before each column, with the number of those that are done. @throws CommandError */
  async measure(scored: ScoredFile, onColumn: (done: number, all: number) => void): Promise<Importance> {
    const indexes = Array.from({ length: SHUFFLES }, () => this.#sample.map(({ index }) => index)).flat();
    const original = rowsAt(scored.rows, indexes);
    // The shuffles of one row are not independent of each other.
    const resampling = resamplingAt(scored.resampling, indexes);
    const columns: Importance['columns'][number][] = [];
    for (const [at, name] of this.#names.entries()) {
      onColumn(at, this.#names.length);
      const changed = await this.#predictShuffled(at, scored, original);
      columns.push({ name, changes: differencesOf(changed, original, resampling) });
    }
    const metric = original.task === 'regression' ? 'rmse' : 'logLoss';
    columns.sort((a, b) => (b.changes[metric]?.value ?? 0) - (a.changes[metric]?.value ?? 0));
    return { rows: this.#sample.length, metric, columns };
  }

  async #predictShuffled(
    at: number,
    { version, outputs, labelFactor }: ScoredFile,
    { actual }: ScoredRows,
  ): Promise<ScoredRows> {
    const column = this.#sample.map(({ cells }) => cells[at] ?? '');
    const records = Array.from({ length: SHUFFLES }, () => {
      const others = shuffled(column, this.#random);
      return this.#sample.map(({ row, cells }, i) => {
        const changed = cells.with(at, others[i] ?? '');
        // A row without any value gets no answer.
        return { row, instance: changed.some((cell) => cell !== '' && cell !== null) ? changed : cells };
      });
    }).flat();
    const builder = new RowsBuilder(outputs);
    let next = 0;
    for await (const batch of batchesOf(records, version.maxRows)) {
      const { predictions } = inOwnUnit(await version.predict(batch), labelFactor);
      for (const prediction of predictions) builder.add(prediction ?? [], actual[next++] as number);
    }
    return builder.rows;
  }
}
