import { deadline, systemClock } from '../../../lib/base/index.ts';
import { ModelError } from '../../../ml/data/index.ts';
import { isSameTraining, type Learner, type TaskSetup } from '../../../ml/learning/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import type { ValidatorContext } from '../../context/context.ts';
import type { Bases } from '../../pretrained/bases.ts';
import { NoMemoryError, startReplayer } from '../prepare.ts';
import { maxEvidenceBytes, type WorkEvidence } from './evidence.ts';
import { examine, type Finding } from './examine.ts';

/** An examination may take one period, or this long. */
const MIN_EXAMINE_SECONDS = 3600;
/** In this time, a host closes its thread for replays. */
const MAKE_ROOM_MS = 5000;
const MAX_SETUPS = 4;

export interface ExaminerComponents
  extends Pick<ValidatorContext, 'options' | 'world' | 'log' | 'backend' | 'charter'> {
  readonly bases: Bases;
}

interface Trained {
  readonly model: CharterModel;
  readonly setup: TaskSetup;
}

/** Replays evidence under a setup that this validator has trained with. It keeps the last few, so that a change of spec or data pardons nobody. */
export class Examiner {
  /** Whether hosts must do without their copy of the model for now. */
  needsMemory = false;
  readonly #components: ExaminerComponents;
  /** By uid, newest first. */
  readonly #trained = new Map<string, readonly Trained[]>();

  constructor(components: ExaminerComponents) {
    this.#components = components;
  }

  async remember(model: CharterModel, learner: Pick<Learner, 'taskSetup'>): Promise<void> {
    const setup = await learner.taskSetup().catch((error: unknown) => {
      // Workers cannot train it. Its host says why.
      if (!(error instanceof ModelError)) throw error;
    });
    if (setup === undefined) return;
    const others = this.#of(model.uid).filter((one) => !isSameTraining(one.setup.bytes, setup.bytes));
    this.#trained.set(model.uid, [{ model, setup }, ...others].slice(0, MAX_SETUPS));
  }

  keepOnly(models: readonly CharterModel[]): void {
    for (const uid of this.#trained.keys()) if (!models.some((one) => one.uid === uid)) this.#trained.delete(uid);
  }

  knows(uid: string): boolean {
    return this.#trained.has(uid);
  }

  /** The size of the largest evidence about a model. */
  maxBytes(uid: string): number {
    return Math.max(0, ...this.#of(uid).map(({ setup }) => maxEvidenceBytes(setup)));
  }

  /** Calls must not overlap. @throws as {@link examine} */
  examine(evidence: WorkEvidence, until: AbortSignal): Promise<Finding> {
    const seconds = Math.max(MIN_EXAMINE_SECONDS, this.#components.charter()?.chain?.periodSeconds ?? 0);
    const { signal, done } = deadline(systemClock, [until], Math.min(1000 * seconds, 2 ** 31 - 1));
    return this.#replay(evidence, signal).finally(() => {
      this.needsMemory = false;
      done();
    });
  }

  #of(uid: string): readonly Trained[] {
    return this.#trained.get(uid) ?? [];
  }

  async #replay(evidence: WorkEvidence, signal: AbortSignal): Promise<Finding> {
    const { bases, world, options } = this.#components;
    const trained = this.#of(evidence.model).find(({ setup }) => isSameTraining(setup.bytes, evidence.setup.bytes));
    if (trained === undefined) return 'incomparable';
    const { model, setup } = trained;
    const base = setup.needsBase ? await bases.ready(model, signal) : undefined;
    const start = (bytes: Uint8Array) =>
      startReplayer(this.#components, { model, bytes, base }, signal).catch(async (error: unknown) => {
        if (!(error instanceof NoMemoryError)) throw error;
        this.needsMemory = true;
        await world.sleep(MAKE_ROOM_MS, signal);
        return startReplayer(this.#components, { model, bytes, base }, signal);
      });
    return examine(evidence, { own: { bytes: setup.bytes, base, release: options.release }, start, signal });
  }
}
