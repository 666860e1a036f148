/** Counts the rows of a labelled file that cannot be scored, and says why. Pure. */
import { listed } from '../../ml/data/index.ts';
import { count } from '../numbers.ts';
import { printable } from '../pod/exchange.ts';
import type { InputRecord } from '../predict/instances.ts';

export type LeftOutCounts = Readonly<Record<'withoutLabel' | 'unknownLabel' | 'withoutPrediction', number>>;
type Reason = keyof LeftOutCounts;

export class LeftOutRows {
  readonly #counts: Record<Reason, number> = { withoutLabel: 0, unknownLabel: 0, withoutPrediction: 0 };
  readonly #examples = new Map<Reason, string>();

  get counts(): LeftOutCounts {
    return this.#counts;
  }

  /** @param label the text of an unknown label */
  add(reason: Reason, { row, file }: Pick<InputRecord, 'row' | 'file'>, label?: string): void {
    if (this.#counts[reason]++ > 0) return;
    const place = file ?? `row ${row}`;
    this.#examples.set(reason, printable(label === undefined ? place : `"${label.slice(0, 40)}" in ${place}`));
  }

  /** @param classes the names of the model's outputs. A regression has one. */
  sentences(classes: readonly string[]): readonly string[] {
    const wrong =
      classes.length === 1 ? "not a number in the model's unit" : `none of the model's classes (${listed(classes)})`;
    const kinds: Readonly<Record<Reason, string>> = {
      withoutLabel: 'without a label',
      unknownLabel: `whose label is ${wrong}`,
      withoutPrediction: 'without a prediction',
    };
    return [...this.#examples].map(
      ([reason, example]) => `Rows ${kinds[reason]} are left out: ${count(this.#counts[reason])}, such as ${example}.`,
    );
  }
}
