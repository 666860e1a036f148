/** The steps that `murmur pull` shows. Each waits for the one before. */
import { shortCid } from '../../api/index.ts';
import { bytes as bytesText, count, duration, plural } from '../../client/numbers.ts';
import { signedText } from '../../client/pull/check-certificate.ts';
import { type FetchedChunks, fetchChunks, type OnProgress, type PullContext } from '../../client/pull/fetch-version.ts';
import { hasFormat } from '../../client/pull/formats.ts';
import { pullOutputs } from '../../client/pull/pull-outputs.ts';
import {
  type Chosen,
  choose,
  finishPull,
  type Pulled,
  type PullOptions,
  verifyVersion,
} from '../../client/pull/pull-version.ts';
import type { Manifest } from '../../network/chunks/index.ts';
import { bar } from '../render/bar.ts';
import type { Report, Step } from '../up/show-steps.ts';

const BAR_WIDTH = 20;

/** The steps and their outcome. `version` is known once a certificate was found. */
export interface PullRun {
  readonly steps: readonly Step[];
  readonly outcome: () => Promise<Pulled>;
  readonly version: () => string | undefined;
}

const charterStep = (chosen: () => Promise<Chosen>): Step => ({
  name: 'charter',
  run: async () => {
    const { charter, authority } = await chosen();
    return `number ${charter.seq}, signed by ${shortPeer(authority.peerId)} (${authority.from})`;
  },
});

/** @param isCode whether the Model has code, whose files are fetched too */
export function pullSteps(options: PullOptions, context: PullContext, isCode = false): PullRun {
  let version: string | undefined;
  const chosen = once(() => choose(options, context.connection, context.signal));
  const known = once(async () => {
    const found = await verifyVersion(options, await chosen(), context);
    version = found.version;
    return found;
  });
  const chunks = Promise.withResolvers<FetchedChunks>();
  const outcome = once(async () =>
    finishPull(options, { ...(await chosen()), ...(await known()), ...(await chunks.promise) }, context),
  );
  /** Resolves with whether the folder had the version already. */
  const written = once(async () => {
    const { description } = await known();
    const { folder } = await chunks.promise;
    const isUnchanged =
      folder === undefined && options.own === undefined && (await hasFormat(options.out, options.format, description));
    return (await outcome()).replaced === undefined && isUnchanged;
  });
  const outputs = once(async () => pullOutputs(options.out, await chosen(), context));
  const outputsStep: Step = {
    name: 'outputs',
    run: async (report) => {
      await written();
      report.begin();
      const { files } = await outputs();
      const logs = files.filter((path) => path.startsWith('logs/')).length;
      return `${plural(files.length - logs, 'file')} and ${plural(logs, 'log')} of the code`;
    },
  };
  const steps: readonly Step[] = [
    charterStep(chosen),
    {
      name: 'signatures',
      run: async (report) => {
        const { model } = await chosen();
        report.begin();
        const { version: cid, manifest, certificate, signers, isVouchedFor, namedBy } = await known();
        const { quorum } = model.spec.versions;
        const age = model.spec.code === undefined ? plural(manifest.age, 'update') : `version ${manifest.age}`;
        if (certificate === undefined)
          return `${shortCid(cid)} at ${age}: confirmed by the charter; no validator has its certificate any more`;
        const votes = `${signedText(signers, quorum)}${isVouchedFor ? '; confirmed by the charter' : ''}`;
        const link = namedBy === undefined ? '' : `, the best according to ${shortCid(certificate.version)}`;
        return `${shortCid(cid)} at ${age}${link}: ${votes}`;
      },
    },
    {
      name: 'chunks',
      run: async (report) => {
        const what = await known();
        report.begin();
        chunks.resolve(fetchChunks(options, what, context, showProgress(report)));
        return chunksText(what.manifest, await chunks.promise);
      },
    },
    {
      name: 'folder',
      run: async (report) => {
        await known();
        await chunks.promise;
        report.begin();
        return `${options.shown}, ${(await written()) ? 'unchanged' : 'checked and complete'}`;
      },
    },
    ...(isCode ? [outputsStep] : []),
  ];
  const withOutputs = async (): Promise<Pulled> => {
    const [pulled, { files, warnings }] = [await outcome(), await outputs()];
    return { ...pulled, outputs: files, warnings: [...pulled.warnings, ...warnings] };
  };
  return { steps, outcome: isCode ? withOutputs : outcome, version: () => version };
}

/** For the files of a pretrained model. */
export function baseSteps(options: PullOptions, context: PullContext): PullRun {
  const chosen = once(() => choose(options, context.connection, context.signal));
  const outcome = Promise.withResolvers<Pulled>();
  const files: Step = {
    name: 'files',
    run: async (report) => {
      const from = await chosen();
      const { pullBase } = await import('../../client/pull/pull-base.ts');
      report.begin();
      const { pulled, manifest, pin, got } = await pullBase(options, from, context, showProgress(report));
      outcome.resolve(pulled);
      return `${plural(pin.files.length, 'file')} with the pinned hashes: ${chunksText(manifest, got)}`;
    },
  };
  return { steps: [charterStep(chosen), files], outcome: () => outcome.promise, version: () => undefined };
}

/** Shows a bar, with rate and remaining time. */
export const showProgress =
  (report: Report): OnProgress =>
  ({ manifest, chunks, bytes, elapsedMs }) => {
    const share = chunks / manifest.chunks.length;
    const rate = elapsedMs > 0 ? (bytes * 1000) / elapsedMs : 0;
    const left =
      rate > 0 ? `  ${bytesText(rate)}/s  ${duration(((1 - share) * manifest.bytes * 1000) / rate)} left` : '';
    const whole = `${plural(manifest.chunks.length, 'chunk')}, ${bytesText(manifest.bytes)}`;
    report.say(`${bar(share, BAR_WIDTH)} ${count(chunks)} of ${whole}${left}`);
  };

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
