/** Pulls a certified version in four steps: `choose`, `verifyVersion`, `fetchChunks` and `finishPull`. */

import { resolve } from 'node:path';
import { modelUid, shortCid, type TaskName } from '../../api/index.ts';
import { updatesOf } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { chooseModel, runningFor } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { listFleets } from '../cluster/list.ts';
import type { OwnMapping } from '../cluster/own-mapping.ts';
import { failed, usageError } from '../errors.ts';
import { chooseVersion, type VerifiedVersion, type WantedVersion } from './choose-version.ts';
import { adapterOf } from './code-adapter.ts';
import { type Described, describeVersion, isOfCode, UNDESCRIBED_WARNING } from './describe-version.ts';
import { type FetchedChunks, type PullContext, type Target, unwritable } from './fetch-version.ts';
import { addFiles, inspectFolder, type PulledFile, type ReplacedFile, replacedText, restoreFiles } from './folder.ts';
import { checkFormat, type Exported, type Format, formatFiles } from './formats.ts';
import { METADATA_FILE, modelFiles, verifiedThrough } from './model-files.ts';
import { ownFiles, type PulledMapping, removeOutdated } from './own-files.ts';
import { readVerifiedCharter, type VerifiedCharter } from './read-charter.ts';

const second = 1000;

/** What to pull, where to write it, and which authority to trust. */
export interface PullOptions extends Target {
  /** Undefined for the version that answers predictions. */
  readonly version: WantedVersion | undefined;
  readonly format: Format;
  /** Peer id of the authority, if given with --authority. */
  readonly authority: string | undefined;
  /** Release of this program. */
  readonly release: string;
  readonly own?: OwnMapping | undefined;
}

/** The result, which `-o json` prints. */
export interface Pulled {
  readonly namespace: string;
  readonly network: string;
  readonly model: string;
  readonly folder: string;
  readonly format: Format;
  /** The folder has the base, to whose weights the adapter of `version` was added. */
  readonly merged?: true;
  /** Absent for a Model with code. */
  readonly task?: TaskName;
  /** The folder also has the weights of code as an adapter of peft. */
  readonly adapter?: true;
  /** The owner's mapping, if the folder has it. `file` takes and gives its units, if they are not those of the Model. */
  readonly ownMapping?: PulledMapping;
  /** For a Model with code: the paths of its logs and output files in the folder. */
  readonly outputs?: readonly string[];
  readonly version: {
    readonly cid: string;
    readonly short: string;
    /** The number of the version: the age of the model when it was proposed. */
    readonly updates: number;
    /** Training updates in the weights. Below `updates` if earlier weights were better. */
    readonly trainedUpdates: number;
    readonly bytes: number;
    readonly chunks: number;
  };
  /** Names of the validators that signed. */
  readonly signedBy: readonly string[];
  /** Too few of the signers are still validators, but the charter confirms the version. */
  readonly vouchedFor: boolean;
  /** CID of the version that was signed, if that is a later one that names this one as the best. */
  readonly verifiedThrough: string | undefined;
  readonly checkedAgainst: { readonly authority: string; readonly authorityFrom: string; readonly charterSeq: number };
  /**
   * Where the scaling of the input was read: the signed manifest, the signed charter, or the answers of validators, of
   * which `agreed` of `asked` agree.
   */
  readonly input: { readonly from: Described['input']['from']; readonly agreed: number; readonly asked: number };
  /** Number of downloaded chunks by pod. */
  readonly fetched: Readonly<Record<string, number>>;
  /** Number of chunks kept from an earlier pull. */
  readonly alreadyHere: number;
  /** The files of an earlier pull that had another content. */
  readonly replaced?: readonly ReplacedFile[];
  readonly warnings: readonly string[];
}

export interface Chosen extends VerifiedCharter {
  readonly model: CharterModel;
  /** Pods by the names of their ValidatorNodes, ready ones first. */
  readonly pods: ReadonlyMap<string, string>;
}

/** Finds the wanted version, and checks its certificate and that the format can hold it. @throws CommandError */
export async function verifyVersion(
  options: PullOptions,
  from: Chosen,
  context: PullContext,
): Promise<VerifiedVersion & Described> {
  const { connection, io, signal } = context;
  const now = Math.floor(io.now() / second);
  const found = await chooseVersion(options.version, { ...connection, ...from, now, signal }, context);
  const described = describeVersion(found, from.model);
  checkFormat(options.format, described.description);
  return { ...found, ...described };
}

/** Looks at the folder to pull into. @param shown relative to `folder` @throws CommandError if it holds something else */
export async function targetFolder(shown: string, folder: string): Promise<Omit<Target, 'model'>> {
  const out = resolve(folder, shown);
  const present = await inspectFolder(out, METADATA_FILE);
  if (present.is !== 'other') return { out, shown, present };
  throw usageError(`${shown} exists and is not a pulled model: ${present.what}.`, 'Choose another folder with --out.');
}

/**
 * Writes the files beside the weights and renames the folder to its final name, or adds or repairs a format in it.
 * @returns as `file` that for the owner's units, if they differ
 * @throws CommandError
 */
export async function writeFolder(
  { format, out, shown, own }: Pick<PullOptions, 'format' | 'out' | 'shown' | 'own'>,
  about: Exported & FetchedChunks,
  otherFiles: () => readonly PulledFile[],
): Promise<{ readonly file: string | undefined; readonly replaced: readonly ReplacedFile[] }> {
  const { folder } = about;
  try {
    const mapped = await ownFiles(format, about, own, folder?.part ?? out);
    if (folder !== undefined) {
      await folder.finish([...(await formatFiles(format, about, folder.part)), ...mapped.files, ...otherFiles()]);
      return { file: mapped.main, replaced: [] };
    }
    await removeOutdated(out, mapped);
    const replaced = await restoreFiles(out, () => formatFiles(format, about, out));
    if (mapped.files.length > 0) await addFiles(out, mapped.files);
    return { file: mapped.main, replaced };
  } catch (error) {
    throw unwritable(shown, error);
  }
}

/** Completes the folder of a version whose chunks are here. @throws CommandError */
export async function finishPull(
  pullOptions: PullOptions,
  all: Chosen & VerifiedVersion & Described & FetchedChunks,
  { connection: { namespace }, io }: PullContext,
): Promise<Pulled> {
  const { charter, authority, model, version, signers, input, manifest } = all;
  const { format, release, own } = pullOptions;
  const about = { ...all, namespace, charterSeq: charter.seq, release, now: io.now() };
  const { file, replaced } = await writeFolder(pullOptions, about, () => modelFiles(about));
  return {
    namespace,
    network: model.spec.network,
    model: pullOptions.model,
    folder: pullOptions.out,
    format,
    ...(isOfCode(all.description) ? adapterOf(all.description) && { adapter: true } : { task: all.description.task }),
    ...(own && { ownMapping: { validator: own.validator, mapping: own.mapping, file } }),
    version: {
      cid: version,
      short: shortCid(version),
      updates: manifest.age,
      trainedUpdates: updatesOf(manifest),
      bytes: manifest.bytes,
      chunks: manifest.chunks.length,
    },
    signedBy: signers.filter(({ signed }) => signed).map(({ name }) => name),
    vouchedFor: all.isVouchedFor,
    verifiedThrough: verifiedThrough(all),
    checkedAgainst: { authority: authority.peerId, authorityFrom: authority.from, charterSeq: charter.seq },
    input: { from: input.from, agreed: input.agreed, asked: input.asked },
    fetched: Object.fromEntries([...all.fetched].sort()),
    alreadyHere: all.alreadyHere,
    ...(replaced.length > 0 && { replaced }),
    warnings: [...(manifest.v === 1 ? [UNDESCRIBED_WARNING] : []), ...replaced.map(replacedText)],
  };
}

/** Finds a Model and its validators, and verifies the charter that names it. @throws CommandError */
export async function choose(
  pullOptions: Pick<PullOptions, 'model' | 'authority'>,
  connection: Connection,
  signal: AbortSignal,
): Promise<Chosen> {
  const { client, namespace } = connection;
  const listed = await listFleets(client, namespace, signal);
  const chosen = chooseModel(listed, pullOptions.model, connection);
  const running = runningFor(chosen, listed, connection);
  const pod = running[0]?.pod ?? '';
  const { network } = chosen.spec;
  const trusted = await readVerifiedCharter({
    client,
    namespace,
    network,
    pod,
    authority: pullOptions.authority,
    signal,
  });
  const model = trusted.charter.models.find(({ uid }) => uid === modelUid(chosen));
  if (model === undefined) {
    throw failed(
      `Model ${pullOptions.model} is not yet in the charter of network ${network} (number ${trusted.charter.seq}).`,
      'The operator adds new models within seconds. Try again, or check its log.',
    );
  }
  return { ...trusted, model, pods: new Map(running.map((one) => [one.node, one.pod])) };
}
