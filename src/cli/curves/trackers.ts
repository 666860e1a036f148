/** Gives learning curves to TensorBoard and MLflow. Their Python libraries write them. */
import { commonFigureName, type ModelSpec, rankOf } from '../../api/index.ts';
import { pythonPackageFolder } from '../../client/code/index.ts';
import { failed } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { Io } from '../io.ts';
import { tryTool } from '../up/run-program.ts';

export type Tracker = 'tensorboard' | 'mlflow';

export interface Point {
  /** The round, or the number of updates. */
  readonly step: number;
  readonly metrics: Readonly<Record<string, number>>;
}

export interface NamedCurves {
  /** Of the Model. */
  readonly name: string;
  /** The folder with the weights. */
  readonly out: string;
  /** By the name of their site, or `common`. */
  readonly curves: Readonly<Record<string, readonly Point[]>>;
}

interface CommonPoints {
  readonly firstAge: number;
  readonly steps: number;
  readonly common: readonly (readonly [round: number, rank: number])[];
}

/** The figure on the validation rows of all, by which the best version is chosen. Empty without common rounds. */
export function commonCurveOf({ firstAge, steps, common }: CommonPoints, spec: ModelSpec): NamedCurves['curves'] {
  const points = common.map(([round, rank]) => ({
    step: spec.code === undefined ? firstAge + round * steps : round,
    metrics: { [commonFigureName(spec)]: rankOf(spec.code?.best, rank) },
  }));
  return points.length === 0 ? {} : { common: points };
}

/** Lets a missing library stop a command before its work. @throws CommandError */
export async function checkTrackers(python: string, trackers: readonly Tracker[] = [], io: Io): Promise<void> {
  if (trackers.length > 0) await callPython(python, ['--check', ...trackers], '', io);
}

/** @returns for each tracker, a line that says where the curves are @throws CommandError */
export async function writeCurves(
  python: string,
  trackers: readonly Tracker[] = [],
  curves: NamedCurves,
  io: Io,
): Promise<readonly string[]> {
  if (trackers.length === 0) return [];
  return (await callPython(python, trackers, JSON.stringify(curves), io))
    .split('\n')
    .slice(-trackers.length)
    .map(printable);
}

async function callPython(python: string, words: readonly string[], input: string, io: Io): Promise<string> {
  const env = { ...io.env, PYTHONPATH: pythonPackageFolder(), PYTHONDONTWRITEBYTECODE: '1' };
  const { code, result, stderr } = await tryTool([python, '-m', 'murmuration.curves', ...words], {
    ...{ env, input },
    ...{ folder: io.folder, signal: io.signal },
  });
  if (code === 0) return result;
  throw failed(
    printable(`The curves cannot be written: ${stderr.at(-1) ?? `${python} has ended with exit code ${code}.`}`),
    `They are written with ${python}; --python names another one.`,
  );
}
