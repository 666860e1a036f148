import { classSummaryOf, REASONS, SPLIT_FORMAT } from '../../api/index.ts';
import { HIDDEN } from '../../ml/data/index.ts';
import { BASE_OWNER } from '../../ml/downloads/index.ts';
import { reportedBackend } from '../../ml/learning/index.ts';
import { type Holding, type Holdings, MANIFEST_FORMAT } from '../../network/chunks/index.ts';
import { type CharterModel, hasData, type UnreadableModel } from '../../network/membership/index.ts';
import {
  type HeldReport,
  type ModelReport,
  type Report,
  type ReputationReport,
  reportLimits,
} from '../../network/overlay/index.ts';
import type { Certificate, ReputationBook } from '../../network/trust/index.ts';
import { progressText } from '../learn/data/log-progress.ts';
import { SHARED_DATA_COMMAND, seeHidden } from '../learn/data/shown-problem.ts';
import { finiteOrNull } from '../learn/measuring/measurements.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { Bases } from '../pretrained/bases.ts';
import { fittingProblem, type Problems } from '../problems.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';
import type { ClosedHeights } from '../versions/closed-heights.ts';
import type { Volume } from '../volume/volume.ts';

/** Versions without a role fill the list of buffer maps up to this length. Fewer fit if the maps are long, see report-size.ts. */
const MAX_HELD = 12;
/** Maximum number of buffer maps of earlier versions in one report. */
export const MAX_EARLIER = 12;

/** The newest version of votes that this release understands: those with a voting set. */
const VOTES_VERSION = 2;

export interface ReportOptions {
  readonly node: string;
  /** Free bytes on the volume. */
  readonly freeBytes: () => Promise<number>;
  readonly charterSeq: () => number;
  readonly peers: () => readonly string[];
  readonly tasks: () => readonly ModelTask[];
  /** The models with data that are kept here, but trained elsewhere. */
  readonly trainedElsewhere?: () => readonly CharterModel[];
  readonly unreadable: () => readonly UnreadableModel[];
  readonly bases?: Pick<Bases, 'models' | 'report' | 'list'>;
  readonly latest: (uid: string) => Certificate | undefined;
  readonly selected: (model: CharterModel) => Pick<ModelReport, 'best' | 'pinned' | 'losses'>;
  /** When this validator learned that a version is certified, in unix milliseconds; 0 if that is not known. */
  readonly certifiedAt: (version: string) => number;
  /** See ModelReport.serves. */
  readonly serves?: (uid: string) => string | undefined;
  /** Why the base of a pretrained model cannot be loaded for requests. */
  readonly servingProblem?: (uid: string) => ModelReport['problem'];
  readonly holdings: Holdings;
  readonly stored?: Pick<StoredVersions, 'selected' | 'history'>;
  /** Chooses the earlier versions whose buffer maps are reported this time, at most {@link MAX_EARLIER}. */
  readonly earlierInTurn?: (all: readonly Holding[]) => readonly Holding[];
  readonly usedBytes: () => number;
  readonly volume?: Pick<Volume, 'usedBytes' | 'contents'>;
  readonly reputation: ReputationBook;
  /** Members whose reputation is reported, those first that must not be missing. */
  readonly members: () => ReadonlySet<string>;
  readonly problems: Problems;
  /** They add their own fields. */
  readonly services: () => readonly Service[];
  /** Heights on which this validator has stopped voting. */
  readonly closed: () => Promise<ClosedHeights | undefined>;
  /** Unix milliseconds. */
  readonly clock: () => number;
}

/**
 * The report of this validator's present state.
 * @param fitting chooses the models that are named this time, up to the limit of a report
 */
export async function composeReport(
  options: ReportOptions,
  fitting: (models: readonly ModelReport[]) => readonly ModelReport[],
): Promise<Report> {
  for (const service of options.services()) await service.prepareReport?.();
  const freeBytes = await options.freeBytes();
  const closed = await options.closed();
  // From here on nothing is awaited, so that all of the report is about one charter.
  const charterSeq = options.charterSeq();
  const heights = closed?.charterSeq === charterSeq ? closed.heights.slice(0, reportLimits.closed) : [];
  const tasks = options.tasks();
  return {
    v: 1,
    node: options.node,
    at: options.clock(),
    charterSeq,
    peers: options.peers().length,
    backend: reportedBackend(tasks.find(({ progress }) => progress.backend !== undefined)?.progress.backend),
    disk: {
      usedBytes: options.usedBytes(),
      freeBytes,
      ...(options.volume && { volumeBytes: options.volume.usedBytes }),
    },
    models: fitting(modelReports(options)),
    reputation: reputationReport(options),
    held: heldReports(options),
    problems: options.problems.list().slice(0, reportLimits.problems).map(fittingProblem),
    votes: VOTES_VERSION,
    countsFactors: true,
    shortensTurns: true,
    manifests: MANIFEST_FORMAT,
    splits: SPLIT_FORMAT,
    vetsRows: true,
    ...(heights.length === 0 ? {} : { closed: heights }),
    ...fieldsOf(options, (service) => service.report?.()),
  };
}

/** The fields that all services add, as one object. */
export const fieldsOf = <T>({ services }: ReportOptions, of: (service: Service) => T): T =>
  Object.assign({}, ...services().map(of));

/** The models that are only stored and served here. */
export const modelsWithoutTask = ({ bases, trainedElsewhere }: ReportOptions): readonly CharterModel[] => [
  ...(bases?.models().filter((model) => !hasData(model)) ?? []),
  ...(trainedElsewhere?.() ?? []),
];

/** Spread it first: a problem of the base or of the training replaces it. */
export function servingProblemOf({ uid }: CharterModel, options: ReportOptions): Pick<ModelReport, 'problem'> {
  const problem = options.servingProblem?.(uid);
  return problem === undefined ? {} : { problem: fittingProblem(problem) };
}

function modelReports(options: ReportOptions): readonly ModelReport[] {
  const around = (model: CharterModel, report: ModelReport): ModelReport => {
    const serves = options.serves?.(model.uid);
    return {
      ...servingProblemOf(model, options),
      ...report,
      ...fieldsOf(options, (service) => service.modelReport?.(model)),
      ...options.bases?.report(model),
      ...(serves === undefined ? {} : { serves }),
    };
  };
  const untrained = { age: 0, loss: null, accuracy: null, divergence: null };
  // The task of a model that has just become unreadable may still be stopping.
  const unreadable = options.unreadable().filter(({ uid }) => !options.tasks().some(({ model }) => model.uid === uid));
  return [
    ...options.tasks().map((task) => around(task.model, { ...modelReport(task, options), ...task.split?.report })),
    ...modelsWithoutTask(options).map((model) =>
      around(model, {
        uid: model.uid,
        generation: model.generation,
        ...untrained,
        ...(hasData(model) && options.selected(model)),
      }),
    ),
    ...unreadable.map(({ uid, generation, message }) => ({
      ...{ uid, generation, ...untrained, age: options.latest(uid)?.age ?? 0 },
      problem: {
        reason: REASONS.ValidatorsOutdated,
        message: `${message}. Upgrade the validator, or remove the field.`,
      },
    })),
  ];
}

/** A base is named once, with the first Model that has it: receivers look for its CID. */
function heldReports(options: ReportOptions): readonly HeldReport[] {
  const report = (model: string, { cid, map }: Holding): readonly HeldReport[] =>
    map.length > 8 * reportLimits.bitmapBytes
      ? []
      : [{ model, cid: cid.toString(), chunks: map.length, bitmap: map.bits() }];
  const shared = options.bases?.list() ?? [];
  const ofBases = options.holdings.list().flatMap((holding) => {
    const { cid } = holding;
    const owner = shared
      .flatMap(({ stored, models }) =>
        models.filter(({ base }) => cid.equals(stored.cid) || base?.cid === cid.toString()),
      )
      .at(0);
    return owner === undefined ? [] : report(owner.uid, holding);
  });
  const ofTrained = (holding: Holding): readonly HeldReport[] => report(holding.manifest.model, holding);
  const history = (options.stored?.history() ?? []).flatMap(({ cid }) => options.holdings.get(cid) ?? []);
  const earlier = (options.earlierInTurn?.(history) ?? []).flatMap(ofTrained);
  const trained = byImportance(options)
    .filter(({ holding }) => !history.some(({ cid }) => cid.equals(holding.cid)))
    .filter(({ hasRole }, at) => hasRole || at < MAX_HELD)
    .flatMap(({ holding }) => ofTrained(holding));
  const room = reportLimits.held - earlier.length;
  return [
    ...[...ofBases.slice(0, room - MAX_HELD), ...trained].slice(0, room),
    ...earlier.map((held): HeldReport => ({ ...held, inTurn: true })),
  ];
}

/** Held versions, most important first: the newest certified one of each model, those with another role, then the others by age. */
function byImportance(options: ReportOptions): readonly { readonly holding: Holding; readonly hasRole: boolean }[] {
  const { holdings, latest, selected, stored, tasks, trainedElsewhere } = options;
  const roles = [...tasks().map(({ model }) => model), ...(trainedElsewhere?.() ?? [])].map(selected);
  const isSelected = new Set(roles.flatMap(({ best, pinned }) => [best?.cid, pinned?.cid]));
  for (const { cid } of stored?.selected() ?? []) isSelected.add(cid.toString());
  const ranks = new Map<string, number>();
  return holdings
    .list()
    .filter(({ manifest }) => manifest.model !== BASE_OWNER)
    .toSorted((a, b) => b.manifest.age - a.manifest.age)
    .map((holding) => {
      const { model } = holding.manifest;
      const rank = ranks.get(model) ?? 0;
      ranks.set(model, rank + 1);
      const cid = holding.cid.toString();
      return { holding, rank: latest(model)?.version === cid ? -2 : isSelected.has(cid) ? -1 : rank };
    })
    .sort((a, b) => a.rank - b.rank)
    .map(({ holding, rank }) => ({ holding, hasRole: rank < 0 }));
}

const STARTED_AGAIN =
  'Training has started again, since the earlier weights do not fit the columns or classes that are read now. To keep an earlier version, save it with murmur pull before it is deleted.';

const CODE_STARTED_AGAIN =
  'Training has started again, since the earlier weights do not fit the tensors that the code has now. To keep an earlier version, save it with murmur pull before it is deleted.';

function modelReport(
  { model, progress, learner, sameData, hasDiscardedWeights, runs }: ModelTask,
  { latest, selected, certifiedAt, holdings }: ReportOptions,
): ModelReport {
  const certificate = latest(model.uid);
  const manifest = holdings.list().find(({ cid }) => cid.toString() === certificate?.version)?.manifest;
  return {
    uid: model.uid,
    generation: model.generation,
    age: progress.age,
    loss: finiteOrNull(progress.loss),
    accuracy: finiteOrNull(progress.accuracy),
    divergence: finiteOrNull(progress.divergence),
    ...(progress.metrics === undefined ? {} : { metrics: progress.metrics }),
    ...(progress.alone === undefined ? {} : { alone: progress.alone }),
    ...(progress.evaluation && { evaluation: progress.evaluation }),
    ...selected(model),
    ...(certificate === undefined || manifest === undefined
      ? {}
      : {
          certified: {
            cid: certificate.version,
            age: certificate.age,
            bytes: manifest.bytes,
            chunks: manifest.chunks.length,
            voters: certificate.signatures.length,
            at: certifiedAt(certificate.version),
          },
        }),
    ...(progress.problem && { problem: fittingProblem(progress.problem) }),
    ...(progress.data === undefined ? {} : { loading: progressText(progress.data) }),
    ...((learner?.input ?? learner?.code) === undefined
      ? {}
      : {
          notes: truncateNotes([
            ...(hasDiscardedWeights ? [learner?.code === undefined ? STARTED_AGAIN : CODE_STARTED_AGAIN] : []),
            ...(runs?.note === undefined ? [] : [runs.note]),
            ...(learner?.input?.notes ?? []),
          ]),
        }),
    ...(learner?.input?.classes
      ? { classes: classSummaryOf(learner.input.classes, learner.input.schema?.classes) }
      : {}),
    ...(sameData.digest === undefined ? {} : { data: { generation: model.generation, digest: sameData.digest } }),
  };
}

/** Truncates notes to the limits of a report. The last ones say how many are missing, and how to see what they hide. */
function truncateNotes(notes: readonly string[]): readonly string[] {
  const short = notes.map((note) =>
    note.length > reportLimits.note ? `${note.slice(0, reportLimits.note - 1)}…` : note,
  );
  const advice = notes.some((note) => note.includes(HIDDEN)) ? [seeHidden(SHARED_DATA_COMMAND)] : [];
  const room = reportLimits.notes - advice.length;
  if (short.length <= room) return [...short, ...advice];
  const shown = short.slice(0, room - 1);
  return [...shown, `${short.length - shown.length} more are in the log of each validator.`, ...advice];
}

function reputationReport({ reputation, members }: ReportOptions): readonly ReputationReport[] {
  return [...members()]
    .slice(0, reportLimits.reputation)
    .map((peerId) => ({ peerId, ...reputation.of(peerId) }))
    .map(({ peerId, storage, learning, interactions }) => ({ peerId, storage, learning, interactions }));
}
