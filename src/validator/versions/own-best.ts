import type { Logger } from 'pino';
import { hasCommonRounds, hasValidationRows, isBestChosen, servingPolicyOf } from '../../api/index.ts';
import { parseBlockCid } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { type ModelReport, reportLimits } from '../../network/overlay/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { isComparable, type TrainingRun } from '../learn/run/training-run.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import { type Ballot, type Candidate, chooseBest, type Election, incumbentOf } from './choose-best.ts';

/** This many of the newest versions are compared with the best. Validators measure them at slightly different times. */
const CHALLENGERS = reportLimits.losses - 2;
/** The loss of weights that overflow. A report cannot carry infinity. */
const MAX_LOSS = 1e12;

export interface OwnBestOptions {
  readonly stored: Pick<StoredVersions, 'certified' | 'earlier' | 'best' | 'choose' | 'isLost' | 'manifest' | 'read'>;
  readonly task: (uid: string) => Pick<ModelTask, 'learner' | 'run' | 'isResuming' | 'origin' | 'ownData'> | undefined;
  readonly hasStopped?: (uid: string) => boolean;
  /** What each other validator of the same owner has lately reported of a model. Other owners have no say. */
  readonly colleagues: (uid: string) => readonly (ModelReport | undefined)[];
  readonly log: Logger;
}

/** Validation losses by CID; undefined for a version that cannot be compared with the local model. */
type Losses = Map<string, number | undefined>;

/** For `data.probe: own`: measures certified versions on this validator's validation rows, and chooses the best with its colleagues. */
export class OwnBest {
  readonly #options: OwnBestOptions;
  /** A new run may have other rows. */
  readonly #losses = new WeakMap<TrainingRun, Losses>();

  constructor(options: OwnBestOptions) {
    this.#options = options;
  }

  /** What this validator has measured, for its report. */
  losses(uid: string): Ballot['losses'] {
    const run = this.#options.task(uid)?.run;
    const measured = [...((run && this.#losses.get(run)) ?? [])];
    return measured.flatMap(([cid, loss]) => (loss === undefined ? [] : [{ cid, loss }])).slice(-reportLimits.losses);
  }

  /** The loss of the best version on this validator's validation rows, once it is measured. */
  lossOfBest(uid: string): number | undefined {
    const best = this.#options.stored.best(uid)?.cid.toString();
    return this.losses(uid).find(({ cid }) => cid === best)?.loss;
  }

  /** Whether the choice stays as it is until another version is certified: all that can measure the newest have done so, and were heard. */
  hasChosen(model: CharterModel): boolean {
    const { uid, spec } = model;
    if (hasCommonRounds(spec) || !hasValidationRows(spec, servingPolicyOf(spec))) return true;
    const { stored, task, colleagues } = this.#options;
    const run = task(uid)?.run;
    const losses = run && this.#losses.get(run);
    const newest = stored.certified(uid)[0]?.cid.toString();
    if (newest === undefined || losses?.has(newest) !== true) return false;
    const isAwaited = (report: ModelReport | undefined): boolean =>
      report !== undefined &&
      (report.problem ?? report.hasEnded ?? report.losses?.find(({ cid }) => cid === newest)) === undefined;
    const chosen = chooseBest(this.#election(model, losses), spec.learning.earlyStopping?.minDelta);
    return !colleagues(uid).some(isAwaited) && chosen?.cid === stored.best(uid)?.cid.toString();
  }

  /** Measures what is new, and chooses again. Never rejects; what fails is tried again in the next call. */
  async update(model: CharterModel, signal: AbortSignal): Promise<void> {
    const { uid, spec } = model;
    const { stored, task, log } = this.#options;
    if (!isBestChosen(spec, servingPolicyOf(spec))) {
      stored.choose(uid, undefined);
      return;
    }
    const { learner, run, ownData } = task(uid) ?? {};
    const losses: Losses = (run && this.#losses.get(run)) ?? new Map();
    // Also without a learner, so that the best version is served and kept while the data are read.
    const choose = () =>
      stored.choose(uid, chooseBest(this.#election(model, losses), spec.learning.earlyStopping?.minDelta));
    choose();
    if (learner === undefined || run === undefined) return;
    this.#losses.set(run, losses);
    const election = this.#election(model, losses);
    // Versions from before these rows would replace the served one without passing the gate, even if only wrong labels favour them.
    const rowsFrom = (spec.serving?.gate && ownData?.findings.age) ?? 0;
    const challengers = election.certified.slice(0, CHALLENGERS).filter(({ age }) => age > rowsFrom);
    const wanted = [incumbentOf(election), election.ballots[0]?.best, ...challengers];
    for (const text of new Set(wanted.flatMap((version) => version?.cid ?? []))) {
      const cid = parseBlockCid(text);
      if (cid === undefined || losses.has(text) || stored.isLost(cid)) continue;
      try {
        const manifest = await stored.manifest(cid, signal);
        const isMeasurable = manifest.v === 2 && manifest.model === uid && isComparable(manifest, run);
        const { tensors, stream } = isMeasurable ? await stored.read(cid, signal) : {};
        const loss = tensors && (await learner.validate({ age: manifest.age, tensors, stream }));
        losses.set(text, loss === undefined || loss < MAX_LOSS ? loss : MAX_LOSS);
      } catch (error) {
        log.debug({ err: error, version: text }, 'a version cannot be validated yet');
      }
    }
    // What cannot be compared is remembered while anyone names it, or it would be chosen again.
    const named = [election.chartered, ...election.certified, ...election.ballots.map(({ best }) => best)];
    for (const [cid, loss] of losses) {
      const known = loss === undefined ? named : wanted;
      if (!known.some((version) => version?.cid === cid)) losses.delete(cid);
    }
    choose();
  }

  #election({ uid, best }: CharterModel, losses: Losses): Election {
    const { stored, colleagues, task, hasStopped } = this.#options;
    const others = colleagues(uid);
    const own = stored.best(uid);
    const plain = ({ cid, age }: { readonly cid: unknown; readonly age: number }): Candidate => ({
      cid: String(cid),
      age,
    });
    const heard = others.flatMap((report) =>
      report?.losses === undefined ? [] : [{ best: report.best, losses: report.losses }],
    );
    // Earlier versions are the oldest that are kept, but were replaced long ago.
    const replaced = stored.earlier(uid).filter((cid) => !cid.equals(own?.cid));
    const certified = stored.certified(uid).filter(({ cid }) => !replaced.some((one) => one.equals(cid)));
    const isNewcomer =
      task(uid)?.isResuming !== false && own === undefined && certified.length <= 1 && others.length > 0;
    // Without rows of its own it follows the trainers, and keeps its choice while they are away.
    const follows = isNewcomer || (task(uid) === undefined && heard.length > 0);
    // A follower counts the choices of the others, and not their losses. Example: A and B chose 100, although 200 is better on A's rows.
    // While B starts again, A's losses alone would elect 200. A validator without rows has no losses, and still passes its choice on.
    const choices = others.flatMap((report) =>
      (report?.best ?? report?.losses) === undefined ? [] : [{ best: report?.best, losses: [] }],
    );
    return {
      ballots: follows ? choices : [{ best: own && plain(own), losses: this.losses(uid) }, ...heard],
      validators: others.length + (follows ? 0 : 1),
      isAtRest: task(uid)?.isResuming === true || hasStopped?.(uid) === true,
      resumedAt: task(uid)?.origin?.age,
      isNewcomer,
      own: own && plain(own),
      chartered: best && { cid: best.version, age: best.age },
      certified: certified.map(plain),
      isUsable(text) {
        const cid = parseBlockCid(text);
        return cid !== undefined && !stored.isLost(cid) && (!losses.has(text) || losses.get(text) !== undefined);
      },
    };
  }
}
