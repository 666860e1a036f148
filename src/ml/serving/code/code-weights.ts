import type { ModelDescription } from '../../learning/index.ts';
import type { LoadedVersion, ReadVersion } from '../loaded-versions.ts';
import type { ModelWeights } from '../model-weights.ts';

/** The serving pods of this validator. */
export interface CodePods {
  /** Whether a pod of the model has joined. */
  hasPod(uid: string): boolean;
  /** Gives a version to the pod with the code that has trained it, and waits for that pod if it is still starting. */
  load(uid: string, version: ReadVersion, signal: AbortSignal): Promise<LoadedVersion>;
}

/** The versions of a model whose own code computes the answers. The weights in training never answer. */
export class CodeWeights implements ModelWeights {
  readonly #uid: string;
  readonly #pods: CodePods;

  constructor(uid: string, pods: CodePods) {
    this.#uid = uid;
    this.#pods = pods;
  }

  get isUnchecked(): boolean {
    return !this.#pods.hasPod(this.#uid);
  }

  readonly loadInPod = (version: ReadVersion, signal: AbortSignal): Promise<LoadedVersion> =>
    this.#pods.load(this.#uid, version, signal);

  load(): never {
    throw new RangeError('Validators do not compute the model of code.');
  }

  readonly fits = (): boolean => true;
  readonly servable = (): undefined => undefined;
  readonly whyNone = (): string => 'The code has no certified version yet. Try again later.';
  readonly description = (): ModelDescription | undefined => undefined;
  readonly refresh = async (): Promise<void> => undefined;
  readonly unload = (): void => undefined;
}
