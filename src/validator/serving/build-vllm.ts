import { join } from 'node:path';
import { systemClock } from '../../lib/base/index.ts';
import { readIfThere, replaceFile } from '../../lib/disk/index.ts';
import {
  type BaseUse,
  type Engine,
  type PretrainedCache,
  type QueueState,
  Sidecar,
  type SidecarOptions,
  VllmEngine,
  weightsOf,
} from '../../ml/inference/index.ts';
import { useOf } from '../../ml/serving/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { isForVllm, whyElsewhere } from '../duties.ts';
import { steadyBases } from '../pretrained/steady-bases.ts';
import type { BaseSource } from '../pretrained/types.ts';
import type { Service } from '../service.ts';

/** On the volume: the uid of the Model that chooses the base, so that no newer one takes its place after a restart. */
const HOLDER_FILE = 'vllm-model';

export interface Vllm extends Service {
  /** Undefined for a Model that is not for vLLM. */
  engineOf(model: CharterModel, cache: PretrainedCache): Engine | undefined;
  queue(): QueueState | undefined;
}

export interface VllmOptions extends SidecarOptions {
  readonly stateDir: string;
  readonly bases: Pick<BaseSource, 'state'>;
  /** Undefined without a charter. */
  readonly models: () => readonly CharterModel[] | undefined;
  readonly isServedHere: (model: CharterModel) => boolean;
  readonly isJob: (uid: string) => boolean;
}

export interface VllmComponents
  extends Pick<ValidatorContext, 'options' | 'world' | 'log' | 'charter' | 'roster' | 'limitsOf'> {
  readonly bases: BaseSource;
}

/** Undefined for a validator without the sidecar. */
export function vllmOf(components: VllmComponents): Vllm | undefined {
  const { options, world, charter, roster, log, bases } = components;
  if (options.vllm === undefined) return undefined;
  return buildVllm({
    folder: options.vllm,
    pod: options.name,
    stateDir: options.stateDir,
    disk: world.disk,
    clock: systemClock,
    log,
    bases,
    models: () => charter()?.models,
    isServedHere: (model) => whyElsewhere(roster, model, false) === undefined,
    isJob: (uid) => components.limitsOf(uid) !== undefined,
  });
}

/** vLLM holds one base. The first Model keeps it, and those with the same base and `quantize` share it. */
export function buildVllm(options: VllmOptions): Vllm {
  const { models, disk, clock } = options;
  const sidecar = new Sidecar(options);
  const baseState = steadyBases(options.bases, () => models() ?? []);
  const file = join(options.stateDir, HOLDER_FILE);
  let holderUid = '';
  const isEligible = ({ uid, spec }: CharterModel): boolean => isForVllm(spec, options.isJob(uid));
  const candidates = (): readonly CharterModel[] =>
    (models() ?? []).filter((one) => isEligible(one) && options.isServedHere(one));
  const candidate = (uid: string) => candidates().find((one) => one.uid === uid);
  const usedBy = (model: CharterModel | undefined): BaseUse | undefined => {
    const state = model && baseState(model);
    return model && state?.kind === 'ready' ? useOf(model, state.base) : undefined;
  };
  const shares = (model: CharterModel | undefined, use: BaseUse): boolean => {
    const own = usedBy(model);
    return own !== undefined && weightsOf(own) === weightsOf(use);
  };
  const whyRefused = (use: BaseUse): string | undefined => {
    const holder = candidate(holderUid);
    if (holder === undefined || shares(holder, use) || sidecar.runningFor(use) !== undefined) return undefined;
    return `vLLM holds one base, which is that of Model ${holder.name}. Use the same base and quantize, or other validators with serving.validatorSelector.`;
  };
  const reconcile = async (until: AbortSignal): Promise<void> => {
    if (models() === undefined) return;
    const isRunning = (model: CharterModel): boolean => {
      const use = usedBy(model);
      return use !== undefined && sidecar.runningFor(use) !== undefined;
    };
    const holder = candidate(holderUid) ?? candidates().find(isRunning) ?? candidates().find(usedBy);
    if (holder !== undefined && holder.uid !== holderUid) {
      holderUid = holder.uid;
      await replaceFile(disk, file, Buffer.from(holderUid));
    }
    const use = usedBy(holder);
    // While the validator checks its chunks after a restart, vLLM keeps running.
    if (holder === undefined || use !== undefined) await sidecar.reconcile(use, until);
  };
  return {
    engineOf: (model, cache) =>
      isEligible(model)
        ? new VllmEngine({ cache, sidecar, clock, whyRefused, isWanted: (use) => shares(candidate(model.uid), use) })
        : undefined,
    queue: () => sidecar.queue,
    async start() {
      holderUid = new TextDecoder().decode(await readIfThere(disk, file));
    },
    loops: [{ what: 'follow vLLM', everyMs: 1_000, run: reconcile }],
    stop: () => sidecar.client.close(),
  };
}
