/**
 * `GET /v1/models/<name>/evaluation`: the errors of the served version on the test rows, or with `?version=` those of the stored version
 * with that number or CID. They are computed on request and are in no report, so they never reach users or other owners through the overlay.
 */
import type { CID } from 'multiformats/cid';
import { hasOwnProbe, type ModelEvaluation, servingPolicyOf } from '../../api/index.ts';
import { type Clock, dropOldest } from '../../lib/base/index.ts';
import { type Learner, LearnerStoppedError } from '../../ml/learning/index.ts';
import { noSuchModel, noSuchVersion, versionNamed } from '../../ml/serving/index.ts';
import { FetchStalledError } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { refuse } from '../json-server.ts';
import { isComparable, type TrainingRun } from '../learn/run/training-run.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';

const READ_MS = 30_000;
/** An evaluation interrupts training. That of a version is kept; that of the weights in training for this time. */
const TRAINING_TTL_MS = 10_000;
/** The evaluations of this many versions are kept for each model. */
const MAX_KEPT = 16;

type Analyst = Pick<Learner, 'analyze' | 'snapshot'>;

export interface EvaluationOptions {
  readonly models: () => readonly CharterModel[];
  readonly tasks: {
    get(uid: string): { readonly learner: Analyst | undefined; readonly run: TrainingRun | undefined } | undefined;
  };
  readonly stored: Pick<StoredVersions, 'served' | 'list' | 'hasHadVersion' | 'read'>;
  readonly clock: Clock;
}

interface Kept {
  /** Undefined if the version was trained on other data. */
  readonly result: Promise<ModelEvaluation | undefined>;
  until: number;
}

interface EvaluationRequest {
  Params: { name: string };
  Querystring: { version?: unknown };
}

export function evaluationService(options: EvaluationOptions): Required<Pick<Service, 'routes'>> {
  const { models, tasks, stored, clock } = options;
  /** By run, since a new run may have other test rows, and then by the CID of the version or `training`. */
  const kept = new WeakMap<TrainingRun, Map<string, Kept>>();

  /** @param cid undefined for the weights in training */
  const evaluate = async (model: CharterModel, learner: Analyst, run: TrainingRun, cid?: CID): Kept['result'] => {
    const version = cid && (await stored.read(cid, AbortSignal.timeout(READ_MS)));
    if (version !== undefined && !(version.manifest.v === 2 && isComparable(version.manifest, run))) return undefined;
    const weights = version
      ? { age: version.manifest.age, tensors: version.tensors, stream: version.stream }
      : await learner.snapshot();
    return {
      version: { age: weights.age, cid: cid?.toString() },
      isOwn: hasOwnProbe(model.spec.data),
      ...(await learner.analyze(weights)),
    };
  };

  const evaluateOnce: typeof evaluate = (model, learner, run, cid) => {
    const key = cid?.toString() ?? 'training';
    const ofRun = kept.get(run) ?? new Map<string, Kept>();
    const known = ofRun.get(key);
    if (known !== undefined && clock.monotonic() < known.until) return known.result;
    const next: Kept = { result: evaluate(model, learner, run, cid), until: Number.POSITIVE_INFINITY };
    kept.set(run, ofRun.set(key, next));
    dropOldest(ofRun, MAX_KEPT);
    next.result.then(
      () => {
        if (cid === undefined) next.until = clock.monotonic() + TRAINING_TTL_MS;
      },
      () => ofRun.delete(key),
    );
    return next.result;
  };

  /** Whether the weights in training are what answers, so that they are evaluated while no version is served. */
  const isTrainingServed = (model: CharterModel): boolean => {
    const { kind } = servingPolicyOf(model.spec);
    return kind === 'latest' || (kind === 'best' && !stored.hasHadVersion(model));
  };

  return {
    routes(http) {
      http.get<EvaluationRequest>('/v1/models/:name/evaluation', async ({ params, query }, reply) => {
        const { name } = params;
        const later = (why: string) => refuse(reply, 503, `Model "${name}" cannot be evaluated now: ${why}.`);
        const model = models().find((one) => one.name === name);
        if (model === undefined) return refuse(reply, 404, noSuchModel(name));
        if (model.spec.data === undefined)
          return refuse(reply, 404, `Model "${name}" has no data, so it has no test rows.`);
        const wanted = query.version === undefined ? undefined : String(query.version);
        const versions = stored.list(model.uid);
        const version = wanted === undefined ? stored.served(model) : versionNamed(versions, wanted);
        if (wanted !== undefined && version === undefined)
          return refuse(reply, 404, noSuchVersion(name, wanted, versions));
        const { learner, run } = tasks.get(model.uid) ?? {};
        if (learner === undefined || run === undefined) return later('its data are not loaded');
        const which = wanted === undefined ? 'its served version' : `version ${version?.age}`;
        if (version === undefined && !isTrainingServed(model)) return later(`${which} is not here`);
        try {
          const evaluation = await evaluateOnce(model, learner, run, version?.cid);
          return evaluation ?? later(`${which} was trained on earlier data`);
        } catch (error) {
          if (error instanceof FetchStalledError) return later(`${which} is not here`);
          if (error instanceof LearnerStoppedError) return later('it restarts');
          throw error;
        }
      });
    },
  };
}
