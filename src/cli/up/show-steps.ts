/** Runs steps in parallel and shows their progress: a live list on a terminal, else plain lines. */
import { Listr, ListrLogger, ProcessOutput } from 'listr2';
import { duration } from '../../client/numbers.ts';
import { cut } from '../../lib/base/index.ts';
import type { Io } from '../io.ts';

const nameWidth = 10;
const textWidth = 68;
/** Width of the mark, the spaces and the longest duration. */
const aroundText = 30;
const PROGRESS_INTERVAL_MS = 10_000;

/** How a step reports progress. */
export interface Report {
  /** Shows what the step is doing now, in place of the previous line. */
  readonly say: (line: string) => void;
  /** Shows a line that stays, such as how long the first run takes. */
  readonly note: (line: string) => void;
  /** Restarts the step's timer after waiting for other steps, now or at `at` (ms since 1970). */
  readonly begin: (at?: number) => void;
}

/** One step. `run` resolves to the text that is shown when it is done. */
export interface Step {
  readonly name: string;
  readonly run: (report: Report) => Promise<string>;
}

/** ` ✔ cluster    kind "murmuration", 3 nodes        27 s`, without the mark, in at most `columns` characters. Pure. */
export function stepLine(name: string, text: string, milliseconds: number, columns = 100): string {
  const width = Math.max(20, Math.min(textWidth, columns - aroundText));
  return `${name.padEnd(nameWidth)} ${cut(text, columns - aroundText).padEnd(width)} ${duration(milliseconds)}`;
}

/**
 * Starts all steps at once; each waits for the steps that it needs. On the first failure it calls `abort`, so that the other
 * steps end, and then rejects with that failure.
 */
export async function runSteps(steps: readonly Step[], io: Io, abort: (reason: unknown) => void): Promise<void> {
  // listr2 needs stdout to be a terminal too.
  if (io.err.isTTY === true && io.out.isTTY === true) await drawSteps(steps, io, abort);
  else await printSteps(steps, io, abort);
}

async function drawSteps(steps: readonly Step[], io: Io, abort: (reason: unknown) => void): Promise<void> {
  const failures: unknown[] = [];
  const list = new Listr(
    steps.map((step) => ({
      title: step.name,
      task: async (_context: unknown, task: { title: string; output: string }): Promise<void> => {
        let startedAt = io.now();
        const notes: string[] = [];
        const report: Report = {
          begin: (at) => {
            startedAt = at ?? io.now();
          },
          say: (line) => {
            task.output = [...notes, line].join('\n');
          },
          note: (line) => {
            if (!notes.includes(line)) notes.push(line);
            task.output = notes.join('\n');
          },
        };
        try {
          task.title = stepLine(step.name, await step.run(report), io.now() - startedAt, io.err.columns);
        } catch (error) {
          if (failures.length === 0) abort(error);
          failures.push(error);
          task.title = failures.length === 1 ? step.name : `${step.name.padEnd(nameWidth)} not finished`;
          throw error;
        }
      },
    })),
    {
      concurrent: true,
      exitOnError: false,
      // We handle Ctrl-C ourselves: the first one lets the steps end cleanly.
      registerSignalListeners: false,
      rendererOptions: {
        showErrorMessage: false,
        collapseErrors: false,
        formatOutput: 'truncate',
        // Progress goes to stderr, so that the result on stdout can be piped.
        logger: new ListrLogger({ processOutput: new ProcessOutput(process.stderr, process.stdout) }),
      },
    },
  );
  await list.run();
  if (failures.length > 0) throw failures[0];
}

async function printSteps(steps: readonly Step[], io: Io, abort: (reason: unknown) => void): Promise<void> {
  const failures: unknown[] = [];
  await Promise.all(
    steps.map(async (step) => {
      let startedAt = io.now();
      let printedAt = Number.NEGATIVE_INFINITY;
      const notes = new Set<string>();
      const tell = (mark: string, line: string): void => void io.err.write(` ${mark} ${line}\n`);
      const report: Report = {
        begin: (at) => {
          startedAt = at ?? io.now();
        },
        say: (line) => {
          if (io.now() - printedAt < PROGRESS_INTERVAL_MS) return;
          printedAt = io.now();
          tell('·', `${step.name.padEnd(nameWidth)} ${line}`);
        },
        note: (line) => {
          if (notes.has(line)) return;
          notes.add(line);
          tell('·', `${step.name.padEnd(nameWidth)} ${line}`);
        },
      };
      try {
        tell('✔', stepLine(step.name, await step.run(report), io.now() - startedAt, Number.POSITIVE_INFINITY));
      } catch (error) {
        if (failures.length === 0) {
          tell('✖', step.name);
          abort(error);
        }
        failures.push(error);
      }
    }),
  );
  if (failures.length > 0) throw failures[0];
}
