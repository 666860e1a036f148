/**
 * The steps of `murmur pull`: check the charter, check signatures, download chunks, write the folder. Each waits for
 * the one before.
 */
import { shortCid } from '../../api/index.ts';
import type { Manifest } from '../../chunks/index.ts';
import type { CharterModel } from '../../membership/index.ts';
import type { Connection } from '../cluster/connection.ts';
import { failed } from '../errors.ts';
import { listFleets } from '../fleet/read.ts';
import type { Io } from '../io.ts';
import { chooseModel, runningFor } from '../predict/choose.ts';
import { bytes as bytesText, count, plural } from '../render/numbers.ts';
import type { Step } from '../up/show-steps.ts';
import { signedText } from './check-certificate.ts';
import {
  type FetchedChunks,
  type FetchedManifest,
  fetchChunks,
  readManifest,
  type Target,
  unwritable,
} from './fetch-version.ts';
import { type Certified, findCertified } from './find-certificate.ts';
import { Shards } from './folder.ts';
import { modelFiles } from './model-files.ts';
import { readVerifiedCharter, type VerifiedCharter } from './read-charter.ts';

const second = 1000;

/** What to pull, where to write it, and which authority to trust. */
export interface PullOptions extends Target {
  /** CID of the version; undefined for the newest. */
  readonly version: string | undefined;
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
  readonly version: {
    readonly cid: string;
    readonly short: string;
    readonly updates: number;
    readonly bytes: number;
    readonly chunks: number;
  };
  /** Names of the validators that signed. */
  readonly signedBy: readonly string[];
  /** Too few of the signers are still validators, but the charter confirms the version. */
  readonly vouchedFor: boolean;
  readonly checkedAgainst: { readonly authority: string; readonly authorityFrom: string; readonly charterSeq: number };
  /**
   * Where the scaling of the input was read: the signed charter, or the answers of validators, of which `agreed` of
   * `asked` agree.
   */
  readonly input: { readonly from: 'charter' | 'validators'; readonly agreed: number; readonly asked: number };
  /** Number of downloaded chunks by pod. */
  readonly fetched: Readonly<Record<string, number>>;
  /** Number of chunks kept from an earlier pull. */
  readonly alreadyHere: number;
}

interface Chosen extends VerifiedCharter {
  readonly model: CharterModel;
  /** Pods by the names of their ValidatorNodes, ready ones first. */
  readonly pods: ReadonlyMap<string, string>;
}

/** Returns the steps and their outcome. `version` is known once a certificate was found. */
export function pullSteps(
  pullOptions: PullOptions,
  connection: Connection,
  io: Io,
  signal: AbortSignal,
): {
  readonly steps: readonly Step[];
  readonly outcome: () => Promise<Pulled>;
  readonly version: () => string | undefined;
} {
  const { shown } = pullOptions;
  const context = { connection, io, signal };
  let version: string | undefined;
  const chosen = once(() => choose(pullOptions, connection, signal));
  const known = once(async () => {
    const from = await chosen();
    const now = Math.floor(io.now() / second);
    const found = await findCertified({ ...connection, ...from, version: pullOptions.version, now, signal });
    version = found.certificate.version;
    return { ...found, ...(await readManifest(found, from, context)) };
  });
  const bytes = Promise.withResolvers<FetchedChunks>();
  bytes.promise.catch(() => undefined); // The step reports the failure.
  const outcome = once(async () => {
    const all = { ...(await chosen()), ...(await known()), ...(await bytes.promise) };
    return finish(pullOptions, connection.namespace, all, io.now());
  });
  const steps: readonly Step[] = [
    {
      name: 'charter',
      run: async () => {
        const { charter, authority } = await chosen();
        return `number ${charter.seq}, signed by ${shortPeer(authority.peerId)} (${authority.from})`;
      },
    },
    {
      name: 'signatures',
      run: async (report) => {
        const { model } = await chosen();
        report.begin();
        const { certificate, signers, isVouchedFor } = await known();
        const { quorum } = model.spec.versions;
        const votes = `${signedText(signers, quorum)}${isVouchedFor ? '; confirmed by the charter' : ''}`;
        return `${shortCid(certificate.version)} at ${plural(certificate.age, 'update')}: ${votes}`;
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
        await outcome();
        return folder === undefined ? `${shown}, unchanged` : `${shown}, checked and complete`;
      },
    },
  ];
  return { steps, outcome, version: () => version };
}

/** Writes the files beside the weights and renames the folder to its final name. @throws CommandError */
async function finish(
  pullOptions: PullOptions,
  namespace: string,
  all: Chosen & Certified & FetchedManifest & FetchedChunks,
  now: number,
): Promise<Pulled> {
  const { charter, authority, model, certificate, signers, input, manifest, folder } = all;
  const { version, age } = certificate;
  if (folder !== undefined) {
    const about = { ...all, namespace, version, charterSeq: charter.seq, release: pullOptions.release, now };
    await folder.finish(modelFiles(about, new Shards(manifest).names)).catch((error: unknown) => {
      throw unwritable(pullOptions.shown, error);
    });
  }
  return {
    namespace,
    network: model.spec.network,
    model: pullOptions.model,
    folder: pullOptions.out,
    version: {
      cid: version,
      short: shortCid(version),
      updates: age,
      bytes: manifest.bytes,
      chunks: manifest.chunks.length,
    },
    signedBy: signers.filter(({ signed }) => signed).map(({ name }) => name),
    vouchedFor: all.isVouchedFor,
    checkedAgainst: { authority: authority.peerId, authorityFrom: authority.from, charterSeq: charter.seq },
    input: { from: input.from, agreed: input.agreed, asked: input.asked },
    fetched: Object.fromEntries([...all.fetched].sort()),
    alreadyHere: all.alreadyHere,
  };
}

async function choose(pullOptions: PullOptions, connection: Connection, signal: AbortSignal): Promise<Chosen> {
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
  const model = trusted.charter.models.find(({ uid }) => uid === chosen.metadata.uid);
  if (model === undefined) {
    throw failed(
      `Model ${pullOptions.model} is not yet in the charter of network ${network} (number ${trusted.charter.seq}).`,
      'The operator adds new models within seconds. Try again, or check its log.',
    );
  }
  return { ...trusted, model, pods: new Map(running.map((one) => [one.node, one.pod])) };
}

function chunksText({ chunks, bytes }: Manifest, { fetched, alreadyHere }: FetchedChunks): string {
  const here = alreadyHere === 0 ? '' : `, ${count(alreadyHere)} already downloaded`;
  const from = fetched.size === 0 ? '' : `, from ${plural(fetched.size, 'validator')}`;
  return `${plural(chunks.length, 'chunk')}, ${bytesText(bytes)}${here}${from}`;
}

/** `12D3KooW…a1b2c3`. */
const shortPeer = (peerId: string): string =>
  peerId.length <= 16 ? peerId : `${peerId.slice(0, 8)}…${peerId.slice(-6)}`;

/** Runs `act` on the first call only and returns the same result to all callers. */
function once<T>(act: () => Promise<T>): () => Promise<T> {
  let done: Promise<T> | undefined;
  return () => {
    done ??= act();
    return done;
  };
}
