/**
 * Redraws a block of lines in place on a terminal.
 *
 * `log-update` does not fit. It cuts the top off a block that is too tall, where the models and the table's header are. It rewrites
 * only changed lines, which garbles the table after other output. And it draws nothing on a terminal that reports a size of 0.
 */

const csi = '\u001b[';

/** The part of `process.stdout` that is used. */
export interface Terminal {
  write(text: string): unknown;
  readonly columns?: number;
  readonly rows?: number;
}

/** Draws over the lines it drew before. If the window is too short, leaves out lines and says how many. */
export class LiveBlock {
  readonly #terminal: Terminal;
  #drawn = 0;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  /** Replaces the block by `lines`, in one write to avoid flicker. */
  draw(lines: readonly string[]): void {
    // Terminals report 0 if they do not know their height.
    const rows = this.#terminal.rows === 0 ? undefined : this.#terminal.rows;
    this.#replace(withinRows(rowsOf(lines, this.#terminal.columns || undefined), (rows ?? 24) - 1));
  }

  /** Draws all of `lines`, even if they exceed the window, and ends the block: later output goes below. */
  finish(lines: readonly string[]): void {
    this.#replace(lines);
    this.#drawn = 0;
  }

  #replace(lines: readonly string[]): void {
    const up = this.#drawn > 0 ? `${csi}${this.#drawn}A` : '';
    const body = lines.map((line) => `${csi}2K${line}\n`).join('');
    this.#terminal.write(`${up}\r${body}${csi}0J`);
    this.#drawn = lines.length;
  }
}

/** A long message takes several rows, and the next drawing has to go up by all of them. */
function rowsOf(lines: readonly string[], columns: number | undefined): readonly string[] {
  const row = new RegExp(`.{1,${columns ?? ''}}`, 'gu');
  return lines.flatMap((line) => line.match(row) ?? '');
}

function withinRows(lines: readonly string[], rows: number): readonly string[] {
  if (lines.length <= rows) return lines;
  const kept = Math.max(1, rows - 1);
  return [...lines.slice(0, kept), `… ${lines.length - kept} more lines; enlarge the window to see them`];
}
