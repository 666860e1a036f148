import { glob } from 'node:fs/promises';
import { join } from 'node:path';
import { isTrue, type Model, type ModelStatus, roundOfVersion, specOf } from '../../api/index.ts';
import { chooseModel } from '../../client/cluster/choose.ts';
import { toCommandError, withConnection } from '../../client/cluster/connection.ts';
import { listFleets } from '../../client/cluster/list.ts';
import { checkNotLost } from '../../client/cluster/lost-version.ts';
import { type MappingChoice, mappingNote, ownMappingOf } from '../../client/cluster/own-mapping.ts';
import { wake } from '../../client/cluster/wake.ts';
import { failed, usageError } from '../../client/errors.ts';
import { bytes, count } from '../../client/numbers.ts';
import { signersText } from '../../client/pull/check-certificate.ts';
import { parseVersion } from '../../client/pull/choose-version.ts';
import { chooseFormat, type Format, mainFileOf } from '../../client/pull/formats.ts';
import { MAPPING_FILE } from '../../client/pull/own-files.ts';
import { type Pulled, targetFolder } from '../../client/pull/pull-version.ts';
import { given, quoted } from '../../client/repeated-flags.ts';
import { pullCurves } from '../curves/pull-curves.ts';
import { checkTrackers, type Tracker, writeCurves } from '../curves/trackers.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { baseSteps, pullSteps } from '../pull/steps.ts';
import { printJson } from '../render/json.ts';
import { findPython } from '../train/code/python.ts';
import { runSteps } from '../up/show-steps.ts';
import { candidateOf } from '../versions/stored.ts';

/** Flags of `murmur pull`. */
export interface PullFlags extends ClusterFlags, OutputFlags, MappingChoice {
  readonly model: string;
  readonly out?: string;
  readonly version?: string;
  /** Default: by the kind of the model. */
  readonly format?: Format;
  readonly merge?: boolean;
  readonly authority?: string;
  readonly curves?: readonly Tracker[];
  readonly python?: string;
  /** Release of this program. */
  readonly release: string;
}

/** A Model with code is named after the folder of that code, so its weights go beside it. */
export async function defaultFolder(model: string, cwd: string): Promise<string> {
  const code = await Array.fromAsync(glob(['*.py', 'pyproject.toml'], { cwd: join(cwd, model) }));
  return code.length === 0 ? `./${model}` : `./${model}-weights`;
}

/** Downloads a certified version, verifies its signatures and chunks, and writes a folder with the model in the chosen format. */
export async function pull(flags: PullFlags, io: Io): Promise<void> {
  const { model, authority, release } = flags;
  const version = flags.version === undefined ? undefined : parseVersion(flags.version);
  const shown = flags.out ?? (await defaultFolder(model, io.folder));
  const target = await targetFolder(shown, io.folder);
  if (flags.python !== undefined && flags.curves === undefined)
    throw usageError('--python is only for --curves.', 'Leave it out.');
  const python = flags.curves && (await findPython(flags.python, io));
  if (python !== undefined) await checkTrackers(python, flags.curves, io);
  const { pulled, code, measured } = await withConnection(flags, io, async (connection) => {
    const listed = await listFleets(connection.client, connection.namespace, io.signal);
    const chosen = chooseModel(listed, model, connection);
    const [spec, { status }] = [specOf(chosen), chosen];
    const format = chooseFormat(model, spec, flags.format);
    const isOnlyBase = format === 'transformers' && flags.merge !== true;
    if (!isOnlyBase && status?.version === undefined) checkNotLost(chosen, 'Replicated');
    const own =
      format === 'transformers' || flags.merge === true ? undefined : ownMappingOf(chosen, listed.nodes, flags);
    // Servers have only the version that they serve, and no curves.
    const isServedOne = flags.version === undefined && flags.curves === undefined && isTrue(chosen, 'Serving');
    const awake = isServedOne ? chosen : await wake(connection, chosen, 'all', io);
    const pullOptions = { ...target, model, version, format, authority, release, own };
    const stepsOf: typeof pullSteps = format === 'transformers' ? baseSteps : pullSteps;
    const abort = new AbortController();
    const context = { connection, io, signal: AbortSignal.any([io.signal, abort.signal]) };
    const run = flags.merge
      ? await (await import('../pull/merge-steps.ts')).mergeSteps(spec, pullOptions, context)
      : stepsOf(pullOptions, context, spec.code !== undefined);
    try {
      await runSteps(run.steps, io, (reason) => abort.abort(reason));
      return {
        pulled: withOutputsWarning(await run.outcome(), awake),
        code: spec.code && (status?.code ?? {}),
        measured: flags.curves && (await pullCurves(connection, awake, io)),
      };
    } catch (error) {
      if (!io.signal.aborted && !isOnlyBase && version === undefined) checkNotLost(awake, 'Replicated');
      if (!io.signal.aborted) throw toCommandError(error, connection);
      const cid = run.version() ?? flags.version;
      const resumeFlags = [
        ...given('--version', cid),
        ...given('--format', format === 'tfjs' ? undefined : flags.format),
        ...(flags.merge ? ['--merge'] : []),
        ...(flags.mapping === false ? ['--no-mapping'] : given('--mapping', flags.mapping)),
        ...given('--authority', authority),
        connection.where,
      ].join(' ');
      const command = `murmur pull ${model} --out ${quoted(shown)} ${resumeFlags}`;
      throw failed('Interrupted. The chunks downloaded so far are kept.', `Continue with: ${command}`);
    }
  });
  for (const warning of [...pulled.warnings, ...(measured?.warnings ?? [])]) io.err.write(`Warning: ${warning}\n`);
  const curves = { name: model, out: target.out, curves: measured?.curves ?? {} };
  for (const line of python === undefined ? [] : await writeCurves(python, flags.curves, curves, io)) io.note(line);
  if (flags.output === 'json') printJson(io.out, 'Pulled', pulled);
  else io.out.write(`${pulledText(pulled, shown, code).join('\n')}\n`);
}

/** Validators keep one set of files for a Model. */
function withOutputsWarning(pulled: Pulled, model: Model): Pulled {
  if (!pulled.outputs?.some((path) => path.startsWith('outputs/'))) return pulled;
  const warning =
    model.status?.code?.finished === undefined
      ? 'The run has not ended, so the files in outputs may still change.'
      : candidateOf(model)?.cid === pulled.version.cid
        ? undefined
        : 'The files in outputs are those of the last run, whose result is another version.';
  return warning === undefined ? pulled : { ...pulled, warnings: [...pulled.warnings, warning] };
}

function pulledText(
  { model, format, adapter, merged, version, signedBy, vouchedFor, verifiedThrough, ownMapping }: Pulled,
  shown: string,
  code: ModelStatus['code'],
): readonly string[] {
  const { file, usage } = mainFileOf(adapter ? 'peft' : format, code !== undefined);
  const next = `Next:  ${usage(`${shown}/${ownMapping?.file ?? file}`)}`;
  if (format === 'transformers' && !merged)
    return [
      `The pretrained model of ${model}, as the charter pins it: ${bytes(version.bytes)} in ${shown}`,
      `version ${version.cid}`,
      next,
    ];
  const by = signersText(signedBy, vouchedFor);
  const how = verifiedThrough === undefined ? 'signed' : 'named as the best in a later version that was signed';
  const round = roundOfVersion(code, version.updates, version.trainedUpdates);
  const isCount = code === undefined && version.trainedUpdates === version.updates;
  const numbered = `version ${version.updates}${round === undefined ? '' : ` (certified after round ${round})`}`;
  return [
    `${model} at ${isCount ? `${count(version.updates)} updates` : numbered}, ${how} by ${by}: ${merged ? 'merged into its base' : bytes(version.bytes)} in ${shown}`,
    `version ${version.cid}`,
    ...(ownMapping === undefined
      ? []
      : [mappingNote(ownMapping, `${MAPPING_FILE} lets TableModel of the Python package read rows`)]),
    ...(ownMapping?.file === undefined
      ? []
      : [
          `${ownMapping.file} takes and gives your units, and ${ownMapping.file.replace('own-', '')} those of the Model.`,
        ]),
    next,
  ];
}
