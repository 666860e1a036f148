import { mkdir, readFile, realpath } from 'node:fs/promises';
import path from 'node:path';
import type { Clock } from '../../lib/base/index.ts';
import { ChunkStore } from '../../network/chunks/index.ts';
import { type CharterStore, fileCharterStore } from '../../network/membership/index.ts';
import { EvidenceStore, type ReputationBook } from '../../network/trust/index.ts';
import { reservedBytes } from '../volume/budget.ts';
import { CertificateStore } from '../volume/certificates.ts';
import { CertifiedTimes } from '../volume/certified-times.ts';
import { EmbeddingStore } from '../volume/embedding-store.ts';
import { HistoryStore } from '../volume/history-store.ts';
import { loadReputation } from '../volume/reputation-file.ts';
import { Volume } from '../volume/volume.ts';
import type { World } from '../world.ts';
import type { ValidatorOptions } from './options.ts';
import { step, VOLUME_FIX } from './start-error.ts';

/** What a validator keeps on its volume. */
export interface ValidatorState {
  readonly identity: Uint8Array;
  readonly volume: Volume;
  readonly chunks: ChunkStore;
  readonly embeddings: EmbeddingStore;
  readonly certificates: CertificateStore;
  readonly times: CertifiedTimes;
  readonly history: HistoryStore;
  readonly evidence: EvidenceStore;
  readonly charters: CharterStore;
  readonly reputation: ReputationBook;
  readonly reputationFile: string;
  /** Folder of a model's checkpoints. */
  readonly checkpoints: (uid: string) => string;
  /** File of a model's learning curve. */
  readonly curve: (uid: string) => string;
}

function clockOf({ now, monotonic, sleep }: World): Clock {
  return {
    now,
    monotonic,
    after(ms, run) {
      const timer = new AbortController();
      sleep(ms, timer.signal).then(run, () => undefined);
      return () => timer.abort();
    },
  };
}

/**
 * Creates the state folder, and returns its real path. Converted weights are named after the path of their base, and each pod of the
 * embedded cluster has another link to its volume.
 * @throws StartError
 */
export function makeStateFolder(stateDir: string): Promise<string> {
  return step(`open the state folder ${stateDir}`, VOLUME_FIX, async () => {
    await mkdir(stateDir, { recursive: true });
    return realpath(stateDir);
  });
}

/** Reads the identity key and opens the state folder. What has to be closed is left in `opened`. @throws StartError */
export async function openState(
  { identity, stateDir, log }: Pick<ValidatorOptions, 'identity' | 'stateDir' | 'log'>,
  world: World,
  opened: AsyncDisposableStack,
): Promise<ValidatorState> {
  const key = await step(
    `read the identity key ${identity}`,
    'check that the Secret of the identity exists and is mounted',
    () => readFile(identity),
  );
  const onUnreadable = (file: string, error: unknown) =>
    log.warn({ file, err: error }, 'cannot be read and is ignored');
  const reputationFile = path.join(stateDir, 'reputation.json');
  return step(`open the state folder ${stateDir}`, VOLUME_FIX, async () => {
    const { totalBytes } = await world.disk.space(stateDir);
    const chunks = await ChunkStore.open(path.join(stateDir, 'chunks'), {
      fs: world.disk,
      secret: key,
      clock: clockOf(world),
      minFreeBytes: reservedBytes(totalBytes),
    });
    opened.defer(() => chunks.close());
    const volume = await Volume.open(stateDir, world.disk, chunks);
    const embeddings = await EmbeddingStore.open(path.join(stateDir, 'embeddings'), world.disk, chunks);
    opened.defer(() => embeddings.close());
    return {
      identity: key,
      volume,
      chunks,
      embeddings,
      certificates: await CertificateStore.open(path.join(stateDir, 'certificates'), onUnreadable),
      times: await CertifiedTimes.open(path.join(stateDir, 'certified-at.json'), onUnreadable),
      history: await HistoryStore.open(path.join(stateDir, 'models'), chunks, onUnreadable),
      evidence: await EvidenceStore.open(path.join(stateDir, 'evidence')),
      charters: fileCharterStore(path.join(stateDir, 'charter.bin')),
      reputation: await loadReputation(reputationFile, world.monotonic, log),
      reputationFile,
      checkpoints: (uid) => path.join(stateDir, 'models', path.basename(uid)),
      curve: (uid) => path.join(stateDir, 'models', path.basename(uid), 'curve.json'),
    };
  });
}
