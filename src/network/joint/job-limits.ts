import { DEFAULT_HUB, everyAgeOf, loraSettingsOf, type ModelSpec, settingsOf, urlsOf } from '../../api/index.ts';
import { isOnHosts } from '../../lib/base/index.ts';
import { leastWeights } from './model-size.ts';

/** The part of a policy that is about specs. */
export interface SpecPolicy {
  readonly maxWeights: number;
  readonly hosts: readonly string[];
}

/** Versions cost storage, traffic and votes, which nobody pays for. */
const MIN_VERSION_MS = 1000;

interface Range {
  readonly value: number | undefined;
  readonly min?: number;
  readonly max?: number;
}

/** Pay is by the step. So a step must not be enormous, and the work between two steps must be small. */
function rangesOf(spec: ModelSpec): Readonly<Record<string, Range>> {
  const { learning, data, versions, shards } = spec;
  return {
    'learning.batchSize': { value: learning.batchSize, max: 256 },
    'learning.batchSize times gradientAccumulationSteps': {
      value: learning.gradientAccumulationSteps && loraSettingsOf(spec).batchSize,
      max: 256,
    },
    'architecture.pretrained.lora.maxLength': { value: spec.architecture.pretrained?.lora?.maxLength, max: 512 },
    'learning.localSteps': { value: learning.localSteps, max: 200 },
    'learning.waitMilliseconds': { value: learning.waitMilliseconds, min: 20, max: 60_000 },
    'learning.checkpointSeconds': { value: learning.checkpointSeconds, min: 5 },
    'learning.fanout': { value: learning.fanout, max: 3 },
    'learning.tokens.capacity': { value: learning.tokens?.capacity, max: 40 },
    'the product of data.shape': { value: data?.shape?.reduce((all, size) => all * size), max: 256 * 256 * 3 },
    'data.split.testRows': { value: data?.split.testRows, max: 10_000 },
    'data.split.validationRows': { value: data?.split.validationRows, max: 10_000 },
    'versions.everyAge': { value: versions.everyAge, max: 100_000 },
    'versions.minimumVoters': { value: versions.minimumVoters, max: 3 },
    'shards.chunkBytes': { value: shards.chunkBytes, min: 16_384 },
  };
}

function rangeProblems(spec: ModelSpec): readonly string[] {
  return Object.entries(rangesOf(spec)).flatMap(([field, { value, min = 0, max = Number.POSITIVE_INFINITY }]) => {
    if (value === undefined || (value >= min && value <= max)) return [];
    const limit = value < min ? `at least ${min}` : `at most ${max}`;
    return `${field} is ${value}, but must be ${limit} in a job.`;
  });
}

function addressProblem(field: string, address: string, policy: SpecPolicy | undefined): string | false {
  const url = URL.parse(address);
  if (url === null) return `${field} is not a valid address: correct it.`;
  if (url.username !== '' || url.password !== '')
    return `${field} has a user name or password, which everybody could read on the chain: remove it.`;
  if (policy === undefined || isOnHosts(url, policy.hosts)) return false;
  return `${field} is on ${url.host}, but the network downloads only from: ${policy.hosts.join(', ') || 'no host'}.`;
}

/** Why a valid spec cannot be that of a job, besides the reasons of `modelProblems`. */
export function jobProblems(spec: ModelSpec, policy: SpecPolicy | undefined): readonly string[] {
  const { architecture, learning, data } = spec;
  const { localSteps, testRows } = settingsOf(spec);
  const leastAge = Math.ceil((MIN_VERSION_MS * localSteps) / learning.waitMilliseconds);
  const weights = leastWeights(architecture);
  return [
    // The buyer chooses columns and labels, and could order as many models as it takes to reconstruct the rows.
    data?.partition === 'own' &&
      'data.partition: own cannot be used in a job, since the result would reveal private rows: use shared data.',
    data?.split.given === true &&
      testRows === undefined &&
      'data.split.given would test on a file of any length: in a job, set data.split.testRows, such as to 2000.',
    architecture.pretrained?.endpoint !== undefined &&
      'architecture.pretrained.endpoint cannot be used in a job: remove it.',
    learning.earlyStopping !== undefined &&
      'learning.earlyStopping cannot be used in a job: set learning.target, or cancel the job.',
    everyAgeOf(spec) < leastAge &&
      `versions.everyAge gives more than one version in a second: raise it to ${leastAge} or more.`,
    policy !== undefined &&
      weights > policy.maxWeights &&
      `architecture has at least ${weights} weights, but the network accepts at most ${policy.maxWeights}.`,
    ...rangeProblems(spec),
    ...urlsOf(spec).map(([field, address]) => addressProblem(field, address, policy)),
    architecture.pretrained !== undefined && addressProblem('architecture.pretrained.hub', DEFAULT_HUB, policy),
  ].filter((problem) => problem !== false);
}
