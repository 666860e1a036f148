/** Prints embeddings. No vector is kept, so a file of any size fits into memory. */

import { plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { InputRecord } from '../../client/predict/instances.ts';
import { cut } from '../../lib/base/index.ts';
import type { Io } from '../io.ts';
import { jsonText } from '../render/json.ts';
import { table } from '../render/table.ts';

export interface Printer {
  /** @param vector null for an unreadable image */
  add(record: InputRecord, vector: readonly number[] | null): void;
  end(): void;
}

const SHOWN_VALUES = 4;
const TEXT_WIDTH = 40;

/** A table with the first values of each vector. */
export function tablePrinter({ out, err }: Pick<Io, 'out' | 'err'>, modality: string): Printer {
  const rows: { readonly row: number; readonly input: string; readonly values: string }[] = [];
  let [embeddings, dimensions] = [0, 0];
  return {
    add({ row, file, instance }, vector) {
      const input = file ?? cut(String(instance).slice(0, 2 * TEXT_WIDTH + 1), TEXT_WIDTH);
      if (vector === null) return void rows.push({ row, input: printable(input), values: '-' });
      embeddings++;
      dimensions = vector.length;
      const values = vector.slice(0, SHOWN_VALUES).map((value) => value.toFixed(4).padStart(7));
      rows.push({
        row,
        input: printable(input),
        values: `${values.join(' ')}${dimensions > SHOWN_VALUES ? ' …' : ''}`,
      });
    },
    end() {
      const lines = table(
        [
          { head: 'ROW', cell: ({ row }) => String(row) },
          { head: modality === 'image' ? 'FILE' : 'TEXT', cell: ({ input }) => input },
          { head: 'EMBEDDING', cell: ({ values }) => values },
        ],
        rows,
      );
      out.write(`${lines.join('\n')}\n`);
      err.write(
        `${plural(embeddings, 'embedding')} of ${plural(dimensions, 'dimension')}. For all values, add -o json.\n`,
      );
    },
  };
}

/** One document, with a line for each vector. Nothing is printed before the first one. */
export function jsonPrinter({ out }: Pick<Io, 'out'>, fields: object): Printer {
  let before = `${jsonText('Embeddings', fields).replace(/\n}\n$/, '')},\n  "embeddings": [\n`;
  return {
    add({ row, file }, vector) {
      // Nine digits identify a float32.
      const embedding = vector?.map((value) => Number(value.toPrecision(9))) ?? null;
      out.write(`${before}    ${JSON.stringify({ row, file, embedding })}`);
      before = ',\n';
    },
    end: () => void out.write('\n  ]\n}\n'),
  };
}
