import type { Logger } from 'pino';
import {
  type BackupReport,
  hasOwnProbe,
  hasValidationRows,
  MAX_BACKUP_MESSAGE,
  servingPolicyOf,
} from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import { type BackUpOptions, backUp } from './back-up.ts';

const RETRY_MS = 30_000;
/** A good backup is looked at again after this time, to notice an expired key or an emptied bucket. */
const RECHECK_MS = 600_000;
/** Enough for the largest version at 1 MiB/s. */
const DEADLINE_MS = 300_000;

export interface BackupsOptions {
  readonly stored: Pick<StoredVersions, 'best' | 'newest'>;
  readonly read: BackUpOptions['read'];
  readonly open: (url: string) => Promise<BackUpOptions['bucket'] & AsyncDisposable>;
  /** Whether a validator that goes before this one reports a good backup of the model. */
  readonly isDoneByOther: (uid: string) => boolean;
  readonly onNews: () => void;
  readonly monotonic: () => number;
  readonly log: Logger;
}

interface Attempt {
  readonly url: string;
  readonly version: string | undefined;
  readonly endedAt: number;
  readonly report: BackupReport | undefined;
}

/** A Model whose versions were lost is trained from the start, like another Model. */
const runOf = ({ uid, lostAt }: CharterModel): string => (lostAt === undefined ? uid : `${uid}@${lostAt}`);

/** Decides when this validator backs up each model, and remembers the results. */
export class Backups {
  readonly #options: BackupsOptions;
  /** By uid. */
  readonly #last = new Map<string, Attempt>();

  constructor(options: BackupsOptions) {
    this.#options = options;
  }

  reportOf({ uid, spec }: CharterModel): BackupReport | undefined {
    const last = this.#last.get(uid);
    return last?.url === spec.backup?.url ? last?.report : undefined;
  }

  /** Backs up the models that are due. One at a time, since each is held in memory. */
  async update(models: readonly CharterModel[], until: AbortSignal): Promise<void> {
    for (const uid of this.#last.keys()) if (!models.some((model) => model.uid === uid)) this.#last.delete(uid);
    for (const model of models) {
      const url = model.spec.backup?.url;
      if (url === undefined || this.#options.isDoneByOther(model.uid)) this.#last.delete(model.uid);
      else if (this.#isDue(model, url)) await this.#attempt(model, url, models, until);
    }
  }

  #isDue(model: CharterModel, url: string): boolean {
    const last = this.#last.get(model.uid);
    if (last?.url !== url) return true;
    const elapsed = this.#options.monotonic() - last.endedAt;
    if (last.report !== undefined && last.report.state !== 'saved') return elapsed >= RETRY_MS;
    return elapsed >= RECHECK_MS || last.version !== this.#bestOf(model)?.cid.toString();
  }

  /** Where versions are not compared, the newest counts as the best. With an own probe, the choice only takes a moment. */
  #bestOf({ uid, spec }: CharterModel): BackUpOptions['best'] {
    const { stored } = this.#options;
    const newest = stored.newest(uid);
    const isChoosing = hasOwnProbe(spec.data) && hasValidationRows(spec, servingPolicyOf(spec));
    const best = stored.best(uid) ?? (isChoosing ? undefined : newest);
    return newest && best && { cid: best.cid, height: newest.manifest.age };
  }

  async #attempt(model: CharterModel, url: string, all: readonly CharterModel[], until: AbortSignal): Promise<void> {
    const { read, open, onNews, monotonic, log } = this.#options;
    const best = this.#bestOf(model);
    const deadline = AbortSignal.timeout(DEADLINE_MS);
    let report: BackupReport | undefined;
    try {
      await using bucket = await open(url);
      report = await backUp({
        bucket,
        best,
        run: runOf(model),
        liveRuns: all.filter(({ spec }) => spec.backup?.url === url).map(runOf),
        restoredFrom: model.spec.architecture.from?.sha256,
        read,
        signal: AbortSignal.any([until, deadline]),
      });
    } catch (error) {
      until.throwIfAborted();
      const why = deadline.aborted
        ? `It took more than ${DEADLINE_MS / 60_000} minutes. Check the connection to the bucket.`
        : errorMessage(error);
      log.warn({ model: model.name, why }, 'could not back up the best version; trying again');
      report = { state: 'failed', message: why.slice(0, MAX_BACKUP_MESSAGE) };
    }
    this.#last.set(model.uid, { url, version: best?.cid.toString(), endedAt: monotonic(), report });
    onNews();
  }
}
