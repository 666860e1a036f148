import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { selectable, trains, versionsOfModel } from '../../api/index.ts';
import { chooseModel, runningFor } from '../../client/cluster/choose.ts';
import { withConnection } from '../../client/cluster/connection.ts';
import { listFleets } from '../../client/cluster/list.ts';
import { whyStopped } from '../../client/cluster/stopped.ts';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { compareNames, defined } from '../../lib/base/index.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { chooseMetrics, valueAt } from '../plot/choose-metrics.ts';
import { askCurves, MAX_VALIDATORS } from '../plot/fetch-curves.ts';
import { plotFormats } from '../plot/formats.ts';
import { plot as draw } from '../plot/svg.ts';
import { jsonText } from '../render/json.ts';

/** Flags of `murmur plot`. */
export interface PlotFlags extends ClusterFlags {
  readonly model: string;
  /** Default: by the file's extension, else svg. */
  readonly output?: (typeof plotFormats)[number];
  /** `-` for standard output. */
  readonly file?: string;
  /** Names of the metrics to draw, separated by commas. */
  readonly metric?: string;
  /** Pixels. */
  readonly width: number;
  readonly height: number;
}

/** Smallest and largest width and height, pixels. */
const SIZE_LIMITS = { min: 200, max: 10_000 };

/** Draws the learning curves of a model, from the history that its validators keep. */
export async function plot(flags: PlotFlags, io: Io): Promise<void> {
  const { model, width, height } = flags;
  const output = flags.output ?? plotFormats.find((format) => flags.file?.endsWith(`.${format}`)) ?? 'svg';
  if ([width, height].some((side) => side < SIZE_LIMITS.min || side > SIZE_LIMITS.max)) {
    throw usageError(
      `The size ${width} x ${height} is out of range.`,
      `Set --width and --height to values from ${SIZE_LIMITS.min} to ${SIZE_LIMITS.max}.`,
    );
  }
  const { curves, metrics, classes, target, marked, namespace, network } = await withConnection(
    flags,
    io,
    async (connection) => {
      const { client, transport, namespace, where } = connection;
      const listed = await listFleets(client, namespace, io.signal);
      const found = chooseModel(listed, model, connection);
      // A wrong name is refused before any validator is asked. Those of code are known only from the curves.
      if (found.spec.code === undefined) chooseMetrics(found, flags.metric);
      const running = runningFor(found, listed, connection);
      const made = Date.parse(found.metadata.creationTimestamp ?? '');
      const between = { from: Number.isFinite(made) ? made : 0, to: io.now() };
      const asked = running.slice(0, MAX_VALIDATORS);
      const { curves, refusals } = await askCurves({ transport, namespace }, model, asked, between, io.signal);
      if (curves.length === 0) {
        const trainers = listed.nodes.filter(
          (node) => node.spec.network === found.spec.network && trains(selectable(node), found.spec),
        );
        throw (
          whyStopped(trainers, listed, where) ??
          failed(
            `No validator has a learning history of model ${model}. ${refusals.map((one) => `${one}. `).join('')}`.trim(),
            `Try again after a few seconds of training, or check the fleet: murmur status ${where}`,
          )
        );
      }
      const metrics = chooseMetrics(found, flags.metric, curves);
      const missing = metrics.filter((metric) =>
        curves.every(({ points }) => points.every((point) => valueAt(point, metric) === undefined)),
      );
      if (flags.metric !== undefined && missing.length > 0) {
        throw failed(
          `No validator has measured ${missing.join(' or ')} of model ${model}.`,
          'Choose another --metric. auc needs two classes, divergence needs two validators, and validators up to release 0.2.0 measure only accuracy, loss and divergence.',
        );
      }
      for (const refusal of refusals) io.err.write(`One curve is missing: ${refusal}.\n`);
      if (running.length > asked.length)
        io.err.write(`The plot shows ${asked.length} of ${running.length} validators.\n`);
      const { target } = found.spec.learning;
      const { servedVersion, heldBack } = versionsOfModel(found);
      return {
        marked: defined({ servedVersion, heldBack }),
        curves: curves.toSorted((a, b) => compareNames(a.validator, b.validator)),
        metrics,
        classes: found.status?.classes,
        target: target && { metric: target.metric, value: Number(target.value) },
        namespace,
        network: found.spec.network,
      };
    },
  );
  let written: string | Uint8Array =
    output === 'json'
      ? jsonText('LearningCurves', { namespace, network, model, target, ...marked, curves })
      : draw(curves, { model, metrics, classes, target, ...marked, width, height });
  if (output === 'png') written = await (await import('../plot/png.ts')).toPng(written);
  const file = flags.file ?? (output !== 'json' && io.out.isTTY === true ? `${model}.${output}` : '-');
  if (file === '-') {
    io.out.write(written);
    return;
  }
  try {
    await writeFile(resolve(io.folder, file), written);
  } catch (error) {
    throw failed(
      `The file ${file} cannot be written: ${fileReason(error)}.`,
      'Choose another --file, or - for standard output.',
    );
  }
  const points = curves.reduce((sum, curve) => sum + curve.points.length, 0);
  io.err.write(`Wrote ${file}: ${plural(points, 'point')} from ${plural(curves.length, 'validator')}.\n`);
}
