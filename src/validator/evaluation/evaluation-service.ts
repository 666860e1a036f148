/**
 * `GET /v1/models/<name>/evaluation`: the errors of the served version on the test rows. They are computed on request and are in no
 * report, so they never reach users or other owners through the overlay.
 */
import { hasOwnProbe, type ModelEvaluation, servingPolicyOf } from '../../api/index.ts';
import type { Clock } from '../../lib/base/index.ts';
import { type Learner, LearnerStoppedError } from '../../ml/learning/index.ts';
import { checkApiKey, noSuchModel } from '../../ml/serving/index.ts';
import { FetchStalledError } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { refuse } from '../json-server.ts';
import { isComparable, type TrainingRun } from '../learn/training-run.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';

const READ_MS = 30_000;
/** An evaluation interrupts training. That of a version is kept; that of the weights in training for this time. */
const TRAINING_TTL_MS = 10_000;

type Analyst = Pick<Learner, 'analyze' | 'snapshot'>;

export interface EvaluationOptions {
  readonly models: () => readonly CharterModel[];
  readonly tasks: {
    get(uid: string): { readonly learner: Analyst | undefined; readonly run: TrainingRun | undefined } | undefined;
  };
  readonly stored: Pick<StoredVersions, 'served' | 'read'>;
  readonly clock: Clock;
}

interface Kept {
  readonly cid: string | undefined;
  /** Undefined if the version was trained on other data. */
  readonly result: Promise<ModelEvaluation | undefined>;
  until: number;
}

export function evaluationService(options: EvaluationOptions): Required<Pick<Service, 'routes'>> {
  const { models, tasks, stored, clock } = options;
  /** A new run may have other test rows. */
  const kept = new WeakMap<TrainingRun, Kept>();

  const evaluate = async (model: CharterModel, learner: Analyst, run: TrainingRun): Kept['result'] => {
    const cid = stored.served(model)?.cid;
    const version = cid && (await stored.read(cid, AbortSignal.timeout(READ_MS)));
    if (version !== undefined && !(version.manifest.v === 2 && isComparable(version.manifest, run))) return undefined;
    const weights = version ? { age: version.manifest.age, tensors: version.tensors } : await learner.snapshot();
    return {
      version: { age: weights.age, cid: cid?.toString() },
      isOwn: hasOwnProbe(model.spec.data),
      ...(await learner.analyze(weights)),
    };
  };

  const evaluateOnce: typeof evaluate = (model, learner, run) => {
    const cid = stored.served(model)?.cid.toString();
    const known = kept.get(run);
    if (known !== undefined && known.cid === cid && clock.monotonic() < known.until) return known.result;
    const next: Kept = { cid, result: evaluate(model, learner, run), until: Number.POSITIVE_INFINITY };
    kept.set(run, next);
    next.result.then(
      () => {
        if (cid === undefined) next.until = clock.monotonic() + TRAINING_TTL_MS;
      },
      () => kept.delete(run),
    );
    return next.result;
  };

  return {
    routes(http) {
      http.get<{ Params: { name: string } }>(
        '/v1/models/:name/evaluation',
        async ({ params: { name }, headers }, reply) => {
          const later = (why: string) => refuse(reply, 503, `Model "${name}" cannot be evaluated now: ${why}.`);
          const model = models().find((one) => one.name === name);
          if (model === undefined) return refuse(reply, 404, noSuchModel(name));
          if (model.spec.data === undefined)
            return refuse(reply, 404, `Model "${name}" has no data, so it has no test rows.`);
          // Figures of the shared data are open, as its metadata are. Those of a validator's own rows are not.
          const denied = hasOwnProbe(model.spec.data) ? checkApiKey(model, headers) : undefined;
          if (denied !== undefined) return reply.code(denied.status).type('application/json').send(denied.body);
          const { learner, run } = tasks.get(model.uid) ?? {};
          if (learner === undefined || run === undefined) return later('its data are not loaded');
          if (servingPolicyOf(model.spec).kind === 'pinned' && stored.served(model) === undefined)
            return later('its pinned version is not here');
          try {
            return (await evaluateOnce(model, learner, run)) ?? later('its served version was trained on earlier data');
          } catch (error) {
            if (error instanceof FetchStalledError) return later('its served version is not here');
            if (error instanceof LearnerStoppedError) return later('it restarts');
            throw error;
          }
        },
      );
    },
  };
}
