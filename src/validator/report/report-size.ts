import { MalformedError } from '../../lib/codec/index.ts';
import { encodeReport, type ModelReport, type Report } from '../../network/overlay/index.ts';

/** Length to which messages are cut if the report is too large. */
const MAX_SHORT_MESSAGE = 120;
/** Pins that do not fit together take turns of this length. They go by the clock, since the operator needs the same one from most validators. */
const PIN_TURN_MS = 20_000;
/** The same for lists of stored versions. */
const LIST_TURN_MS = 6_000;
/** This many buffer maps of earlier versions are kept as long as those of the newest. */
const MIN_EARLIER = 2;
/** This many tallies and commitments are kept longer than reputation and metrics. */
const MIN_AUDITS = 4;
const MIN_COMMITMENTS = 8;

/**
 * Encodes a report within the limit of gossip, 16 KiB. What does not fit is left out, the least important first: lists of versions,
 * all pins but one, single workers, all refusals but one, buffer maps from the end of the list, most tallies, notes on data, the ends of long messages, some commitments, reputation from the end, metrics of other owners from the end, metrics, splits, the rest of audits, evidence, backups, the rest of workers and refusals, what code has told, the state of bases. A missing map only means that others keep
 * their copies longer, and the operator keeps the notes that it knows.
 * @throws MalformedError when the report is invalid for another reason than its size
 */
export function encodeFitting(report: Report): Uint8Array {
  let candidate = report;
  for (;;) {
    try {
      return encodeReport(candidate);
    } catch (error) {
      const smaller = error instanceof MalformedError ? smallerThan(candidate) : undefined;
      if (smaller === undefined) throw error;
      candidate = smaller;
    }
  }
}

/** One step smaller; undefined when there is nothing left to leave out. */
function smallerThan(report: Report): Report | undefined {
  const { held, problems, models, reputation, owners = [], audits = [] } = report;
  const isLong = [
    ...problems,
    ...models.flatMap(({ problem, unaudited, backup }) =>
      [problem ?? [], unaudited ?? [], backup?.state === 'failed' ? backup : []].flat(),
    ),
  ].some(({ message }) => message.length > MAX_SHORT_MESSAGE);
  if (models.filter(({ versions }) => versions !== undefined).length > 1) return withFewerLists(report);
  const pinned = models.filter(({ pretrained }) => pretrained?.pin !== undefined);
  if (pinned.length > 1) {
    const uids = pinned.map(({ uid }) => uid).sort();
    const turn = uids[Math.floor(report.at / PIN_TURN_MS) % uids.length];
    return {
      ...report,
      models: models.map((model) =>
        pinned.includes(model) && model.uid !== turn ? { ...model, pretrained: {} } : model,
      ),
    };
  }
  if (models.some(({ estimate }) => estimate !== undefined))
    return { ...report, models: models.map(({ estimate, ...model }) => model) };
  if (models.some(({ workers }) => workers?.peers.length)) return { ...report, models: models.map(withFewerWorkers) };
  if (models.some((model) => refusalCountOf(model) > 1)) return { ...report, models: models.map(withFewerRefusals) };
  const fewerMaps = withFewerMaps(report);
  if (fewerMaps !== undefined) return fewerMaps;
  if (models.some(({ versions }) => versions !== undefined))
    return { ...report, models: models.map(({ versions, ...model }) => model) };
  if (models.some(({ inventory }) => inventory?.length)) return { ...report, models: models.map(withoutInventory) };
  if (audits.length > MIN_AUDITS)
    return { ...report, audits: audits.slice(0, Math.max(MIN_AUDITS, audits.length >> 1)) };
  if (models.some(({ notes, classes }) => (notes ?? classes) !== undefined)) {
    return { ...report, models: models.map(({ notes, classes, ...model }) => model) };
  }
  if (isLong) {
    return {
      ...report,
      problems: problems.map(shortened),
      models: models.map((model) => ({
        ...model,
        ...(model.problem && { problem: shortened(model.problem) }),
        ...(model.unaudited && { unaudited: shortened(model.unaudited) }),
        ...(model.backup?.state === 'failed' && { backup: shortened(model.backup) }),
      })),
    };
  }
  const committed = models.filter(({ commitment }) => commitment !== undefined);
  // Commitments overlap, so one that is left out costs nothing if a later report has it. The digits of the time choose which.
  if (committed.length > MIN_COMMITMENTS) return withoutCommitment(report, committed[report.at % committed.length]);
  if (reputation.length > 0) return { ...report, reputation: reputation.slice(0, Math.floor(reputation.length / 2)) };
  if (owners.some((owner) => owner.models.length > 0))
    return { ...report, owners: owners.map((owner) => ({ ...owner, models: owner.models.slice(0, -1) })) };
  if (models.some(({ metrics, alone }) => (metrics ?? alone) !== undefined)) {
    return { ...report, models: models.map(({ metrics, alone, ...model }) => model) };
  }
  if (models.some(({ split, heldOut }) => (split ?? heldOut) !== undefined))
    return { ...report, models: models.map(({ split, heldOut, ...model }) => model) };
  if (committed.length > 0) return withoutCommitment(report, committed[report.at % committed.length]);
  if (audits.length > 0) return { ...report, audits: [] };
  if (held.length > 0) return { ...report, held: held.slice(0, -1) };
  if ((report.evidence ?? report.convictions ?? report.forgeries) !== undefined) {
    const { evidence, convictions, forgeries, ...rest } = report;
    return rest;
  }
  if (models.some(({ backup }) => backup !== undefined))
    return { ...report, models: models.map(({ backup, ...model }) => model) };
  if (models.some(({ workers }) => workers !== undefined))
    return { ...report, models: models.map(({ workers, ...model }) => model) };
  if (models.some(({ refuses, dispute }) => (refuses ?? dispute) !== undefined))
    return { ...report, models: models.map(({ refuses, dispute, ...model }) => model) };
  const ofCode = models.findLast(({ site }) => site !== undefined);
  if (ofCode !== undefined) {
    const { site, ...rest } = ofCode;
    return { ...report, models: models.map((model) => (model === ofCode ? rest : model)) };
  }
  const last = models.findLast(({ pretrained }) => pretrained !== undefined);
  if (last === undefined) return undefined;
  const { pretrained, ...plain } = last;
  return { ...report, models: models.map((model) => (model === last ? plain : model)) };
}

/** Leaves out a buffer map that can be spared; undefined if there is none. The maps of earlier versions are at the end of the list. */
function withFewerMaps(report: Report): Report | undefined {
  const { held, models, at } = report;
  const earlier = held.filter(({ inTurn }) => inTurn).length;
  const others = held.length - earlier;
  // About two for each model are those of its newest and its best version. The digits of the time choose among the earlier ones.
  if (earlier > MIN_EARLIER && others <= 2 * models.length)
    return { ...report, held: held.toSpliced(others + (at % earlier), 1) };
  return others > models.length ? { ...report, held: held.toSpliced(others - 1, 1) } : undefined;
}

/** Keeps half of the lists of versions. Each model has its turn in which its list is the last to go. */
function withFewerLists(report: Report): Report {
  const { models, at } = report;
  const uids = models.map(({ uid }) => uid).sort();
  const first = Math.floor(at / LIST_TURN_MS) % uids.length;
  const hasList = (uid: string): boolean => models.some((model) => model.uid === uid && model.versions !== undefined);
  const listing = [...uids.slice(first), ...uids.slice(0, first)].filter(hasList);
  const staying = listing.slice(0, listing.length >> 1);
  const without = ({ versions, ...rest }: ModelReport): ModelReport => rest;
  return { ...report, models: models.map((model) => (staying.includes(model.uid) ? model : without(model))) };
}

/** An empty inventory stays: it is small, and shows that a volume was lost. */
function withoutInventory(model: ModelReport): ModelReport {
  const { inventory, ...rest } = model;
  return inventory?.length === 0 ? model : rest;
}

function withFewerWorkers(model: ModelReport): ModelReport {
  const { workers } = model;
  return workers
    ? { ...model, workers: { ...workers, peers: workers.peers.slice(0, workers.peers.length >> 1) } }
    : model;
}

const refusalCountOf = ({ refuses = [], dispute }: ModelReport): number =>
  Math.max(refuses.length, dispute?.refusals.length ?? 0);

function withFewerRefusals(model: ModelReport): ModelReport {
  const { refuses, dispute } = model;
  const kept = Math.ceil(refusalCountOf(model) / 2);
  return {
    ...model,
    ...(refuses && { refuses: refuses.slice(0, kept) }),
    ...(dispute && { dispute: { ...dispute, refusals: dispute.refusals.slice(0, kept) } }),
  };
}

function withoutCommitment(report: Report, model: ModelReport | undefined): Report {
  const without = ({ commitment, ...rest }: ModelReport): ModelReport => rest;
  return { ...report, models: report.models.map((one) => (one === model ? without(one) : one)) };
}

const shortened = <P extends { readonly message: string }>(problem: P): P => ({
  ...problem,
  message: problem.message.slice(0, MAX_SHORT_MESSAGE),
});
