/** Remembers which cells of a table were missing and got a fill value, with one bit for each cell. */
import type { Dataset } from '../dataset.ts';

export class FilledCells {
  readonly #bytesPerRow: number;
  #bits = new Uint8Array();
  /** The columns of the present record. */
  #pending: number[] = [];

  constructor(columns: number) {
    this.#bytesPerRow = Math.ceil(columns / 8);
  }

  /** Begins a record. */
  begin(): void {
    if (this.#pending.length > 0) this.#pending = [];
  }

  add(column: number): void {
    this.#pending.push(column);
  }

  /** The present record has become this row. */
  keep(row: number): void {
    if (this.#pending.length === 0) return;
    const end = (row + 1) * this.#bytesPerRow;
    if (end > this.#bits.length) this.#bits = new Uint8Array(this.#bits.buffer.transfer(2 * end));
    for (const column of this.#pending)
      (this.#bits[row * this.#bytesPerRow + (column >> 3)] as number) |= 1 << (column & 7);
  }

  attachTo(table: Dataset): Dataset {
    const [bits, bytesPerRow] = [this.#bits, this.#bytesPerRow];
    if (bits.length === 0) return table;
    return {
      ...table,
      isFilled: (row, column) => (((bits[row * bytesPerRow + (column >> 3)] ?? 0) >> (column & 7)) & 1) === 1,
    };
  }
}
