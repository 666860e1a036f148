/** The formats in which `murmur predict` prints. Each takes the predictions part after part, and keeps none in memory. */
import { EventEmitter, once } from 'node:events';
import type { Answer } from '../../client/predict/instances.ts';
import { Spool } from '../../client/predict/spool.ts';
import type { Io } from '../io.ts';
import { jsonText } from '../render/json.ts';
import { table } from '../render/table.ts';
import type { View } from './view.ts';

export interface Format {
  /** Prints a file that has only this part. */
  whole(answer: Answer): Promise<void>;
  add(part: Answer): Promise<void>;
  /** @param last has the notes on the whole file */
  end?(last: Answer): Promise<void>;
  /** Frees temporary files. */
  close?(): void;
  /** Whether `add` prints at once. */
  readonly isStreamed: boolean;
}

type Out = Pick<Io, 'out' | 'signal'>;

/** Waits for a slow reader, such as `less`. Otherwise all that it has not read yet would pile up in memory. */
async function write({ out, signal }: Out, data: string | Uint8Array): Promise<void> {
  if (out.write(data) === false && out instanceof EventEmitter) await once(out, 'drain', { signal });
}

/** @param linesOf the header, and a line for each row */
function lineFormat(io: Out, linesOf: (part: Answer) => readonly string[]): Format {
  let hasHeader = false;
  const add = (part: Answer): Promise<void> => {
    const lines = linesOf(part).slice(hasHeader ? 1 : 0);
    hasHeader = true;
    return write(io, `${lines.join('\n')}\n`);
  };
  return { isStreamed: true, add, whole: add };
}

export const csvFormat = <Row>(io: Out, view: View<Row>): Format => lineFormat(io, view.csv);

/** One long cell does not make its column wider than this in later parts. */
const MAX_KEPT_WIDTH = 80;

/** A column is as wide as its cells so far. */
export function textFormat<Row>(io: Out, view: View<Row>): Format {
  let { columns } = view;
  return lineFormat(io, (part) => {
    const rows = view.rows(part);
    const lines = table(columns, rows);
    columns = columns.map(({ head, cell }) => {
      const width = rows.reduce((most, row) => Math.max(most, [...cell(row)].length), 0);
      return { head: head.padEnd(Math.min(width, MAX_KEPT_WIDTH)), cell };
    });
    return lines;
  });
}

/** The document has several lists with an item for each row. They wait in temporary files until the last row is answered. */
export function jsonFormat<Row>(io: Out, view: View<Row>, model: string): Format {
  const lists = new Map<string, Spool>();
  const document = (answer: Answer, fields = {}): string =>
    jsonText('Prediction', { model, ...view.summaryFields(answer), ...fields });
  return {
    isStreamed: false,
    whole: (answer) => write(io, document(answer, view.rowFields(answer))),
    async add(part) {
      for (const [name, items] of Object.entries(view.rowFields(part))) {
        if (items.length === 0) continue;
        const list = lists.get(name) ?? new Spool('the predictions');
        lists.set(name, list);
        const lines = items.map((item) => `\n    ${JSON.stringify(item)}`);
        list.append(Buffer.from(`${list.size === 0 ? '' : ','}${lines.join(',')}`));
      }
    },
    async end(last) {
      await write(io, document(last).slice(0, -'\n}\n'.length));
      for (const [name, list] of lists) {
        await write(io, `,\n  "${name}": [`);
        for (const bytes of list.parts()) await write(io, bytes);
        await write(io, '\n  ]');
      }
      await write(io, '\n}\n');
    },
    close() {
      for (const list of lists.values()) list.close();
    },
  };
}
