import { decodeSignedCharter } from '../../membership/index.ts';
import type { Evidence } from '../evidence/build-evidence.ts';
import type { Serving } from '../http/build-serving.ts';
import type { SeatMailbox } from '../joint/seat-mailbox.ts';
import type { Learning } from '../learn/build-learning.ts';
import type { Pipelines } from '../pipeline/build-pipelines.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { DhtAnnouncer } from '../replicas/dht-announcer.ts';
import { challengeRandomPeer } from '../replicas/storage-challenges.ts';
import type { Reporter } from '../report/reporter.ts';
import type { DepositWatch } from '../settlement/deposit-watch.ts';
import type { UserRequests } from '../users/build-users.ts';
import type { Versions } from '../versions/versions.ts';
import { watchVolume } from '../volume/watch-volume.ts';
import { followFile } from './charter-file.ts';
import type { ValidatorContext } from './context.ts';
import { repeat } from './repeat.ts';

const second = 1000;
const CHARTER_FILE_MS = 2 * second;
const VERSIONS_MS = 1 * second;
const REPLICAS_MS = 1 * second;
const BASES_MS = second / 2;
const VOLUME_MS = 2 * second;
const CHALLENGE_MS = 5 * second;
const ANNOUNCE_MS = 5 * second;
const MAIL_MS = 1 * second;
const EVIDENCE_MS = 1 * second;
const USERS_MS = 1 * second;
const SERVING_MS = 1 * second;
const REPUTATION_MS = 30 * second;
const RETIRED_MS = 10 * second;
const AUDITS_MS = 30 * second;
/** As often as models are evaluated. */
const CURVES_MS = 2 * second;
const SAVE_CURVES_MS = 30 * second;

export interface LoopsOptions {
  readonly chunks: Chunks;
  readonly bases: Pick<Bases, 'sync'>;
  readonly pipelines: Pick<Pipelines, 'sync'>;
  readonly learning: Learning;
  readonly versions: Versions;
  readonly reporter: Reporter;
  readonly mailbox: Pick<SeatMailbox, 'deliver'>;
  readonly deposit: Pick<DepositWatch, 'look'>;
  readonly announcer: DhtAnnouncer;
  readonly userRequests: UserRequests;
  readonly serving: Pick<Serving, 'refresh' | 'checkAnswers'>;
  readonly evidence: Pick<Evidence, 'checkNext'>;
  readonly save: Readonly<Record<'reputation' | 'curves' | 'audits' | 'retired', () => Promise<unknown>>>;
}

/** Runs a validator's periodic work, besides training, until aborted. Resolves when all of it has ended. */
export async function runLoops(context: ValidatorContext, parts: LoopsOptions, until: AbortSignal): Promise<void> {
  const { options, overlay, roster, neighbours, state, world, log } = context;
  const { chunks, bases, learning, versions, reporter, mailbox, announcer, userRequests, serving, save } = parts;
  const { replicas, baseReplicas, holdings } = chunks;
  const { curves, pause } = learning;
  const { sleep, random, nonce } = world;
  const again = (milliseconds: number, what: string, act: () => Promise<unknown> | unknown): Promise<void> => {
    const onError = (error: unknown) => log.error({ err: error }, `could not ${what}; trying again`);
    return repeat(milliseconds, async () => void (await act()), { sleep, onError }, until);
  };
  const { chunks: store, reputation } = state;
  const challenged = { overlay, store, holdings, neighbours, peers: roster.peers, reputation, random, nonce };
  const mountedCharter = {
    everyMilliseconds: CHARTER_FILE_MS,
    sleep,
    onBytes: async (bytes: Uint8Array) => void (await overlay.adopt(decodeSignedCharter(bytes))),
    onError: (error: unknown) => log.error({ err: error }, 'the mounted charter cannot be used'),
  };
  await Promise.allSettled([
    reporter.run(until),
    serving.checkAnswers(until),
    followFile(options.charter, mountedCharter, until),
    again(VERSIONS_MS, 'continue votes on versions', () => versions.tick()),
    again(VERSIONS_MS, 'measure versions', () => versions.reports.measure(overlay.charter?.models ?? [], until)),
    again(VERSIONS_MS, 'ask the signer about the deposit', () => parts.deposit.look()),
    again(REPLICAS_MS, 'fetch or delete chunks as the charter places them', () => replicas.sync(until)),
    again(BASES_MS, 'follow the pretrained models of the charter', () => bases.sync()),
    again(REPLICAS_MS, 'hold the chunks of pretrained models', () => baseReplicas.sync(until)),
    again(REPLICAS_MS, 'keep the results of jobs', () =>
      context.problems.writing('results', () => chunks.results.sync(until)),
    ),
    again(BASES_MS, 'load the stages that the charter places here', () => parts.pipelines.sync()),
    again(VOLUME_MS, 'measure the volume', watchVolume(context)),
    again(SERVING_MS, 'load the served versions', () => serving.refresh()),
    again(ANNOUNCE_MS, 'announce in the DHT what is here', () => announcer.sync()),
    again(MAIL_MS, 'send agreements to other owners', () => mailbox.deliver(until)),
    again(EVIDENCE_MS, 'check the accusations of others', () => parts.evidence.checkNext(until)),
    again(USERS_MS, 'delete expired rows of users', () => userRequests.sweep()),
    again(CHALLENGE_MS, 'challenge the storage of a neighbour', () => challengeRandomPeer(challenged, until)),
    again(CURVES_MS, 'update learning curves', () => curves.look()),
    again(CURVES_MS, 'decide whether to pause training', () => pause.look()),
    again(VERSIONS_MS, 'finish the versions of jobs', () => learning.jobs.look()),
    again(SAVE_CURVES_MS, 'save learning curves', save.curves),
    again(REPUTATION_MS, 'save reputation', save.reputation),
    again(RETIRED_MS, 'save which versions are kept as proof', save.retired),
    again(AUDITS_MS, 'save the results of audits', save.audits),
  ]);
}
