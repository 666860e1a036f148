/** Prints the predictions for a file: all or nothing for a short one, and as they arrive for a long one. */
import { count } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { joined } from '../../client/predict/batches.ts';
import type { Answer } from '../../client/predict/instances.ts';
import type { Receiver } from '../../client/predict/predict.ts';
import type { Threshold } from '../../client/predict/threshold.ts';
import type { Io } from '../io.ts';
import { answerNotes, layoutOf } from '../render/answer.ts';
import { codeView } from './code-view.ts';
import { csvFormat, type Format, jsonFormat, textFormat } from './formats.ts';
import { builtInView, type View } from './view.ts';

/** So many rows are held back. If they fail, nothing is printed, and another version can start the file again. */
const HELD_ROWS = 10_000;

export interface PrinterOptions {
  readonly model: string;
  readonly output?: 'json' | 'csv' | undefined;
  readonly threshold?: Threshold | undefined;
}

export class PredictionPrinter implements Receiver {
  readonly #options: PrinterOptions;
  readonly #io: Pick<Io, 'out' | 'err' | 'signal'>;
  #held: Answer[] = [];
  /** Present as soon as the file is known to be long. */
  #format: Format | undefined;
  #counts = { rows: 0, dropped: 0 };
  /** The last row that was added, as the user finds it. */
  #lastPlace = '';

  constructor(options: PrinterOptions, io: Pick<Io, 'out' | 'err' | 'signal'>) {
    this.#options = options;
    this.#io = io;
  }

  get isCommitted(): boolean {
    return this.#format?.isStreamed === true;
  }

  start(): void {
    this.close();
    this.#held = [];
    this.#format = undefined;
    this.#counts = { rows: 0, dropped: 0 };
  }

  /** @throws CommandError if the threshold does not fit the model */
  async add(part: Answer): Promise<void> {
    const counts = this.#counts;
    // A wrong threshold is refused with the first batch.
    if (counts.rows === 0) layoutOf(part, this.#options.threshold);
    // A part that cannot be printed is not counted.
    await this.#format?.add(part);
    counts.rows += part.predictions.length;
    counts.dropped += part.predictions.filter((outputs) => outputs === null).length;
    this.#lastPlace = printable(part.files?.at(-1) ?? `row ${part.rows?.at(-1)}`);
    if (this.#format !== undefined) return;
    this.#held.push(part);
    // Only a prediction shows how many columns the output has.
    if (counts.rows <= HELD_ROWS || counts.dropped === counts.rows) return;
    const first = joined(this.#held.splice(0), part);
    this.#format = this.#formatFor(first);
    await this.#format.add(first);
  }

  /** Prints what is left, and the notes. @param last has the notes on the whole file */
  async end(last: Answer): Promise<void> {
    if (this.#format === undefined) {
      const answer = joined(this.#held, last);
      await this.#formatFor(answer).whole(answer);
    } else await this.#format.end?.(last);
    // JSON names the version itself. Its notes are repeated, since it is seldom read by a person.
    const notes = this.#options.output === 'json' ? (last.notes ?? []) : answerNotes(last, this.#counts);
    for (const note of notes) this.#io.err.write(`${note}\n`);
  }

  /** Says so if a part of the output is printed, and the rest will not be. */
  abandon(): void {
    if (!this.isCommitted) return;
    this.#io.err.write(
      `The output is incomplete: it has ${count(this.#counts.rows)} rows, all from one version, and ends with ${this.#lastPlace}.\n`,
    );
  }

  close(): void {
    this.#format?.close?.();
  }

  #formatFor(first: Answer): Format {
    const { output, threshold, model } = this.#options;
    const formatOf = <Row>(view: View<Row>): Format => {
      if (output === 'json') return jsonFormat(this.#io, view, model);
      return output === 'csv' ? csvFormat(this.#io, view) : textFormat(this.#io, view);
    };
    return first.outputs === undefined ? formatOf(builtInView(layoutOf(first, threshold))) : formatOf(codeView(first));
  }
}
