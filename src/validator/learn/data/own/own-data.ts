import type { Logger } from 'pino';
import { REASONS } from '../../../../api/index.ts';
import { errorCode, isVolumeFull } from '../../../../lib/disk/index.ts';
import { DataError, ModelError } from '../../../../ml/data/index.ts';
import type { ProblemReport } from '../../../../network/overlay/index.ts';
import type { World } from '../../../world.ts';
import type { LoadedData } from '../../learner/start-learner.ts';
import { nextPollMs, POLL_MS } from '../data-watch.ts';
import { contentOf, type OwnFiles, type OwnHistory } from './own-files.ts';

/** Stands for an error that describes own rows, wherever others than their owner can read it. */
export const CONCEALED_ERROR =
  'The data cannot be used. The cause describes private rows, so it is in the log of the validator: see murmur logs.';

const FALLBACK =
  'data.ownFiles no longer names the file that was sent, so that of the ValidatorNode is used. Send it again with murmur own-data, ' +
  'or restart the validator to clear this warning.';

export interface OwnDataOptions extends Pick<World, 'sleep' | 'monotonic'> {
  /** Absent: the files are read only at the start. */
  readonly files: OwnFiles | undefined;
  readonly log: Logger;
}

/** What is known about a validator's own data. The texts describe private rows; see report/own-data-report.ts for who gets them. */
export interface OwnFindings {
  /** Why the last learner could not start. */
  readonly error?: string | undefined;
  /** Why changed files are not in use. */
  readonly refusal?: string | undefined;
  readonly misfits: readonly string[];
  /** See ModelReport.ownDataAge. */
  readonly age?: number | undefined;
}

/** The own data of one model with `data.partition: own`: notices new files, and keeps what only their owner may know. */
export class OwnData {
  readonly #options: OwnDataOptions;
  /** The mark of the files that were last read or tried. */
  #mark = '';
  #content: string | undefined;
  #findings: OwnFindings = { misfits: [] };

  constructor(options: OwnDataOptions) {
    this.#options = options;
  }

  get findings(): OwnFindings {
    return this.#findings;
  }

  /** To be called before the files are loaded. */
  async begin(): Promise<void> {
    this.#mark = (await this.#options.files?.mark()) ?? '';
  }

  /** A learner has read the files, and starts at this age. */
  async take(loaded: LoadedData, found: readonly string[], age: number): Promise<void> {
    const { files, log } = this.#options;
    this.#content = contentOf(loaded, this.#mark);
    const history = await files?.record(this.#content, age).catch((error: unknown): OwnHistory => {
      if (!isVolumeFull(error) && errorCode(error) === undefined) throw error;
      log.warn({ err: error }, 'could not record the own data; they count as new after a restart');
      return { firstAge: age };
    });
    const misfits = history?.isFallback ? [FALLBACK, ...found] : found;
    for (const misfit of misfits) log.warn({ reason: REASONS.OwnDataMismatch }, `Own data: ${misfit}`);
    this.#findings = { misfits, age: history?.firstAge };
  }

  /** The problem as anyone may see it, such as a client whose request fails. */
  conceal({ reason, message }: DataError): ProblemReport {
    if (reason === REASONS.DataUnreachable || reason === REASONS.DataChanged) return { reason, message };
    if (this.#findings.error !== message) this.#options.log.error({ reason }, message);
    this.#findings = { error: message, misfits: [], age: this.#findings.age };
    return { reason, message: CONCEALED_ERROR };
  }

  /**
   * Resolves when the files have new content that can be used, or when aborted. They must stay the same from one poll until they have
   * been tried in the next, so that no half-written file is taken.
   */
  async untilReplaced(signal: AbortSignal): Promise<void> {
    const { files, sleep, monotonic, log } = this.#options;
    for (let last = this.#mark, wait = POLL_MS; ; ) {
      await sleep(wait, signal).catch(() => undefined);
      if (signal.aborted) return;
      if (files === undefined) continue;
      const started = monotonic();
      const mark = await files.mark();
      wait = nextPollMs(monotonic() - started);
      const isDue = mark === last && mark !== this.#mark;
      if (isDue && (await this.#isNew(files, mark, signal)) && (await files.mark()) === mark) break;
      last = mark;
    }
    log.info('the own data were changed; reading them again');
  }

  async #isNew(files: OwnFiles, mark: string, signal: AbortSignal): Promise<boolean> {
    let loaded: LoadedData | undefined;
    try {
      loaded = await files.load(signal);
      const isNew = contentOf(loaded, mark) !== this.#content;
      if (isNew) await files.check(loaded, signal);
      else this.#mark = mark;
      this.#findings = { ...this.#findings, refusal: undefined };
      return isNew;
    } catch (error) {
      if (signal.aborted) return false;
      if (!(error instanceof DataError || error instanceof ModelError)) throw error;
      // A download, a permission or a full scratch folder can recover while the mark stays the same.
      this.#mark = error instanceof DataError && error.reason === REASONS.DataUnreachable ? '' : mark;
      if (this.#findings.refusal !== error.message)
        this.#options.log.warn({ reason: REASONS.OwnDataOutdated }, `Changed own data are not used: ${error.message}`);
      this.#findings = { ...this.#findings, refusal: error.message };
      return false;
    } finally {
      await loaded?.release?.();
    }
  }
}
