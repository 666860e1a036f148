/**
 * The steps of `murmur pull`: check the charter, check signatures, download chunks, write the folder. Each waits for
 * the one before.
 */
import { modelUid, shortCid, type TaskName } from '../../api/index.ts';
import { type Manifest, updatesOf } from '../../chunks/index.ts';
import type { Io } from '../../cli/io.ts';
import { bytes as bytesText, count, plural } from '../../cli/render/numbers.ts';
import type { Step } from '../../cli/up/show-steps.ts';
import type { CharterModel } from '../../membership/index.ts';
import { chooseModel, runningFor } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { listFleets } from '../cluster/list.ts';
import { failed } from '../errors.ts';
import { signedText } from './check-certificate.ts';
import { chooseVersion, type VerifiedVersion, type WantedVersion } from './choose-version.ts';
import { type Described, describeVersion, UNDESCRIBED_WARNING } from './describe-version.ts';
import { type FetchedChunks, fetchChunks, type Target, unwritable } from './fetch-version.ts';
import { addFiles } from './folder.ts';
import { checkFormat, type Format, formatFiles, hasFormat } from './formats.ts';
import { modelFiles, verifiedThrough } from './model-files.ts';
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
}

/** The result, which `-o json` prints. */
export interface Pulled {
  readonly namespace: string;
  readonly network: string;
  readonly model: string;
  readonly folder: string;
  readonly format: Format;
  readonly task: TaskName;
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
  readonly warnings: readonly string[];
}

export interface Chosen extends VerifiedCharter {
  readonly model: CharterModel;
  /** Pods by the names of their ValidatorNodes, ready ones first. */
  readonly pods: ReadonlyMap<string, string>;
}

/** The steps and their outcome. `version` is known once a certificate was found. */
export interface PullRun {
  readonly steps: readonly Step[];
  readonly outcome: () => Promise<Pulled>;
  readonly version: () => string | undefined;
}

export const charterStep = (chosen: () => Promise<Chosen>): Step => ({
  name: 'charter',
  run: async () => {
    const { charter, authority } = await chosen();
    return `number ${charter.seq}, signed by ${shortPeer(authority.peerId)} (${authority.from})`;
  },
});

export function pullSteps(pullOptions: PullOptions, connection: Connection, io: Io, signal: AbortSignal): PullRun {
  const { shown } = pullOptions;
  const context = { connection, io, signal };
  let version: string | undefined;
  const chosen = once(() => choose(pullOptions, connection, signal));
  const known = once(async () => {
    const from = await chosen();
    const now = Math.floor(io.now() / second);
    const found = await chooseVersion(pullOptions.version, { ...connection, ...from, now, signal }, context);
    version = found.version;
    const described = describeVersion(found, from.model);
    checkFormat(pullOptions.format, described.description);
    return { ...found, ...described };
  });
  const bytes = Promise.withResolvers<FetchedChunks>();
  bytes.promise.catch(() => undefined); // The step reports the failure.
  const outcome = once(async () => {
    const all = { ...(await chosen()), ...(await known()), ...(await bytes.promise) };
    return finish(pullOptions, connection.namespace, all, io.now());
  });
  const steps: readonly Step[] = [
    charterStep(chosen),
    {
      name: 'signatures',
      run: async (report) => {
        const { model } = await chosen();
        report.begin();
        const { version: cid, manifest, certificate, signers, isVouchedFor, namedBy } = await known();
        const { quorum } = model.spec.versions;
        const votes = `${signedText(signers, quorum)}${isVouchedFor ? '; confirmed by the charter' : ''}`;
        const link = namedBy === undefined ? '' : `, the best according to ${shortCid(certificate.version)}`;
        return `${shortCid(cid)} at ${plural(manifest.age, 'update')}${link}: ${votes}`;
      },
    },
    {
      name: 'chunks',
      run: async (report) => {
        try {
          const what = await known();
          report.begin();
          const got = await fetchChunks(pullOptions, what, context, report.say);
          bytes.resolve(got);
          return chunksText(what.manifest, got);
        } catch (error) {
          bytes.reject(error);
          throw error;
        }
      },
    },
    {
      name: 'folder',
      run: async (report) => {
        const { folder } = await bytes.promise;
        report.begin();
        const isUnchanged = folder === undefined && (await hasFormat(pullOptions.out, pullOptions.format));
        await outcome();
        return isUnchanged ? `${shown}, unchanged` : `${shown}, checked and complete`;
      },
    },
  ];
  return { steps, outcome, version: () => version };
}

/** Writes the files beside the weights and renames the folder to its final name, or adds a format to it. @throws CommandError */
async function finish(
  pullOptions: PullOptions,
  namespace: string,
  all: Chosen & VerifiedVersion & Described & FetchedChunks,
  now: number,
): Promise<Pulled> {
  const { charter, authority, model, version, signers, input, manifest, folder } = all;
  const { format, out, release } = pullOptions;
  const about = { ...all, namespace, charterSeq: charter.seq, release, now };
  try {
    if (folder !== undefined)
      await folder.finish([...(await formatFiles(format, about, folder.part)), ...modelFiles(about)]);
    else if (!(await hasFormat(out, format))) await addFiles(out, await formatFiles(format, about, out));
  } catch (error) {
    throw unwritable(pullOptions.shown, error);
  }
  return {
    namespace,
    network: model.spec.network,
    model: pullOptions.model,
    folder: pullOptions.out,
    format,
    task: all.description.task,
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
    warnings: manifest.v === 1 ? [UNDESCRIBED_WARNING] : [],
  };
}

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

export function chunksText(
  { chunks, bytes }: Manifest,
  { fetched, alreadyHere }: Omit<FetchedChunks, 'folder'>,
): string {
  const here = alreadyHere === 0 ? '' : `, ${count(alreadyHere)} already downloaded`;
  const from = fetched.size === 0 ? '' : `, from ${plural(fetched.size, 'validator')}`;
  return `${plural(chunks.length, 'chunk')}, ${bytesText(bytes)}${here}${from}`;
}

/** `12D3KooW…a1b2c3`. */
const shortPeer = (peerId: string): string =>
  peerId.length <= 16 ? peerId : `${peerId.slice(0, 8)}…${peerId.slice(-6)}`;

/** Runs `act` on the first call only and returns the same result to all callers. */
export function once<T>(act: () => Promise<T>): () => Promise<T> {
  let done: Promise<T> | undefined;
  return () => {
    done ??= act();
    return done;
  };
}
