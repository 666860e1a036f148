/** Which code can serve versions of a Model, and which of it needs pods now. Pure. See ADR 158. */
import { MAX_PREDICTORS, type ModelCode, PROGRAM_FIELDS, type Predictor } from '../../api/index.ts';
import { pulledBy } from '../model/served-version.ts';
import { type ModelWorld, type Reported, recentReports } from '../model/world.ts';

export type ServingReported = Reported & Pick<ModelWorld, 'others'>;

/** These stay without a version in the status, which may only be late. */
const NEWEST_KEPT = 2;

const everyReport = ({ others = [], ...world }: ServingReported) =>
  recentReports({ ...world, learners: [...world.learners, ...others] });

/** The id of the code that has trained each version, by its CID. */
function codeOfVersions(world: ServingReported): ReadonlyMap<string | undefined, string | undefined> {
  const versions = [
    everyReport(world).flatMap(({ report }) => report.versions ?? []),
    world.model.status?.versions ?? [],
  ].flat();
  return new Map(versions.filter(({ data }) => data !== undefined).map(({ cid, data }) => [cid, data?.digest]));
}

/** The code of the versions that are to answer. Validators can differ for a moment. While they sleep, it is that of the served one. */
export function wantedCode(world: ServingReported): readonly string[] {
  const codeOf = codeOfVersions(world);
  const reported = recentReports(world).flatMap(({ report }) => codeOf.get(pulledBy(report)) ?? []);
  return [
    ...new Set(reported.length > 0 ? reported : [codeOf.get(world.model.status?.servedVersion?.cid) ?? []].flat()),
  ];
}

/**
 * The next `status.code.predictors`. Pods run for the version that is to answer, for one that still does, and for one that is held back.
 * For example, when other code passes the gate, its pods already have the version, and those of the earlier code go once nobody answers with it.
 */
export function nextPredictors(world: ServingReported, code: ModelCode): Predictor[] {
  const all = withJoined(world, code);
  const [codeOf, wanted] = [codeOfVersions(world), wantedCode(world)];
  const inUse = everyReport(world).flatMap(({ report }) =>
    [report.serves, report.heldBack?.cid].map((cid) => codeOf.get(cid)),
  );
  const isServed = wanted.length === 0 || all.some(({ id }) => wanted.includes(id));
  // Before the first version, the pods start while the code trains.
  const first = wanted.length === 0 ? all.at(-1)?.id : undefined;
  const running = isServed ? [...wanted, ...inUse, first] : [];
  const stored = new Set(codeOf.values());
  return all
    .filter(({ id }, at) => stored.size === 0 || stored.has(id) || at >= all.length - NEWEST_KEPT)
    .map(({ isRunning: _, ...one }) => ({ ...one, ...(running.includes(one.id) && { isRunning: true }) }))
    .slice(-MAX_PREDICTORS);
}

/** In a joint network, other code of an owner continues the run, so it takes the place of the earlier code with its id. */
function withJoined(world: ServingReported, code: ModelCode): readonly Predictor[] {
  const { metadata, status } = world.model;
  const recorded = status?.code?.predictors ?? [];
  const joined = recentReports(world).flatMap(({ report }) =>
    (report.generation ?? 0) >= (metadata.generation ?? 0) ? (report.joinedCode ?? []) : [],
  );
  const { id, predicts } = joined.find((one) => one.predicts) ?? joined[0] ?? {};
  if (id === undefined) return recorded;
  const program = Object.fromEntries(Object.entries(code).filter(([field]) => field in PROGRAM_FIELDS));
  return [...recorded.filter((one) => one.id !== id), ...(predicts ? [{ id, code: program }] : [])];
}
