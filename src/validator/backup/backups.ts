import type { Logger } from 'pino';
import { type BackupReport, MAX_BACKUP_MESSAGE } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import type { Charter, CharterModel } from '../../network/membership/index.ts';
import { type BackUpOptions, backUp, digestOf, type Wanted } from './back-up.ts';
import { type KnownVersions, wantedOf } from './wanted.ts';

const RETRY_MS = 30_000;
/** A good backup is looked at again after this time, to notice an expired key or an emptied bucket. */
const RECHECK_MS = 600_000;
/** For each request, so that a version of any size can be written. */
const DEADLINE_MS = 300_000;

export interface BackupsOptions {
  readonly charter: () => Pick<Charter, 'models' | 'issuedAt'> | undefined;
  readonly stored: KnownVersions;
  readonly read: BackUpOptions['read'];
  readonly open: (url: string) => Promise<BackUpOptions['bucket'] & AsyncDisposable>;
  /** Whether a validator that goes before this one reports a good backup of the model. */
  readonly isDoneByOther: (uid: string) => boolean;
  readonly onNews: () => void;
  readonly monotonic: () => number;
  readonly log: Logger;
}

/** What is to be written, and where. */
interface Task {
  readonly url: string;
  readonly run: string;
  readonly wanted: Wanted | undefined;
}

interface Attempt extends Task {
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

  reportOf(model: CharterModel): BackupReport | undefined {
    const last = this.#last.get(model.uid);
    return last?.run === runOf(model) && last.url === model.spec.backup?.url ? last.report : undefined;
  }

  /** Backs up the models that are due, one at a time. */
  async update(until: AbortSignal): Promise<void> {
    const { charter, stored, isDoneByOther } = this.#options;
    const uids = charter()?.models.map(({ uid }) => uid) ?? [];
    for (const uid of this.#last.keys()) if (!uids.includes(uid)) this.#last.delete(uid);
    for (const uid of uids) {
      // A rollback may have arrived while the model before this one was written.
      const { models = [], issuedAt = 0 } = charter() ?? {};
      const model = models.find((one) => one.uid === uid);
      const url = model?.spec.backup?.url;
      if (model === undefined || url === undefined || isDoneByOther(uid)) {
        this.#last.delete(uid);
        continue;
      }
      const task = { url, run: runOf(model), wanted: wantedOf(model, stored, issuedAt) };
      if (this.#isDue(uid, task)) await this.#attempt(model, task, models, until);
    }
  }

  #isDue(uid: string, { url, run, wanted }: Task): boolean {
    const last = this.#last.get(uid);
    if (last?.url !== url || last.run !== run) return true;
    const { report, endedAt } = last;
    const elapsed = this.#options.monotonic() - endedAt;
    if (report !== undefined && report.state !== 'saved') return elapsed >= RETRY_MS;
    if (versionsOf(wanted) !== versionsOf(last.wanted)) return true;
    // This validator was behind the last writer. Others stand back for it, so it must look again soon.
    const isOpen = wanted !== undefined && report?.sha256 !== digestOf(wanted.cid);
    return elapsed >= (isOpen ? RETRY_MS : RECHECK_MS);
  }

  async #attempt(model: CharterModel, task: Task, all: readonly CharterModel[], until: AbortSignal): Promise<void> {
    const { read, open, onNews, monotonic, log } = this.#options;
    const { url, run, wanted } = task;
    let deadline: AbortSignal | undefined;
    const limited = (signal: AbortSignal): AbortSignal => {
      deadline = AbortSignal.timeout(DEADLINE_MS);
      return AbortSignal.any([signal, deadline]);
    };
    let report: BackupReport | undefined;
    try {
      await using bucket = await open(url);
      report = await backUp({
        bucket: {
          get: (key) => bucket.get(key, limited(until)),
          put: (key, bytes) => bucket.put(key, bytes, limited(until)),
        },
        wanted,
        run,
        liveRuns: all.filter(({ spec }) => spec.backup?.url === url).map(runOf),
        restoredFrom: model.spec.architecture.from?.sha256,
        read,
        signal: until,
      });
    } catch (error) {
      until.throwIfAborted();
      const why = deadline?.aborted
        ? `A request took more than ${DEADLINE_MS / 60_000} minutes. Check the connection to the bucket.`
        : errorMessage(error);
      log.warn({ model: model.name, why }, 'could not back up a version; trying again');
      report = { state: 'failed', message: why.slice(0, MAX_BACKUP_MESSAGE) };
    }
    this.#last.set(model.uid, { ...task, endedAt: monotonic(), report });
    onNews();
  }
}

const versionsOf = (wanted: Wanted | undefined): string => `${wanted?.cid} ${wanted?.best}`;
