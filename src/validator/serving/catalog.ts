import { type BaseVersion, METRIC_NAMES, type Metrics } from '../../api/index.ts';
import { dataSourceOf } from '../../ml/data/index.ts';
import type { ModelInput } from '../../ml/learning/index.ts';
import type { VersionId } from '../../ml/serving/index.ts';
import type { BufferMap, Holding, Holdings } from '../../network/chunks/index.ts';
import type { Charter, CharterModel, Member } from '../../network/membership/index.ts';
import type { CertifiedReport, ModelReport } from '../../network/overlay/index.ts';
import {
  type Certificate,
  type CertificateJson,
  median,
  showCertificate,
  type VotingSet,
} from '../../network/trust/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { Neighbours } from '../neighbours.ts';

/** Maximum number of chunk ranges listed for a holder. Above it, only the chunk count is given. */
const MAX_RANGES = 64;

/** A model as this validator sees it, by its own state and the last reports of the others. */
export interface IndexedModel {
  readonly name: string;
  readonly uid: string;
  /** Such as `classification of digits into 10 classes`, or `regression of prices.csv`. */
  readonly task: string;
  /** Name of the preset, `layers`, or the repository or folder of a pretrained model. */
  readonly architecture: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Highest age among validators. */
  readonly age: number;
  /** Lowest accuracy of the weights in training among validators, 0..1. */
  readonly accuracy?: number;
  /** The newest certified version. */
  readonly certified?: {
    readonly cid: string;
    readonly age: number;
    readonly voters: number;
    /** RFC 3339. */
    readonly at?: string;
    readonly bytes?: number;
    readonly chunks?: number;
  };
  /** The certified version that the model's policy selects; absent while the weights in training answer. */
  readonly served?: VersionId & {
    /** On the test rows of the data that it was trained on. Absent until it is measured. */
    readonly metrics?: Metrics;
  };
  /** The version with the files of a pretrained model, as the charter names it. */
  readonly base?: BaseVersion & { readonly holders: readonly Holder[] };
  readonly holders: {
    /** Validators that hold at least one chunk of the newest certified version or of the base. */
    readonly validators: number;
    /** Copies of their rarest chunk. */
    readonly everyChunk: number;
    /** Names of the ValidatorNodes. */
    readonly names: readonly string[];
  };
}

/** A validator that holds some chunks of a version. */
export interface Holder {
  /** Name of the ValidatorNode. */
  readonly name: string;
  readonly peerId: string;
  readonly chunks: number;
  /** Ranges `[from, to)` of chunk numbers, in order. Absent if there are too many. */
  readonly ranges?: readonly (readonly [from: number, to: number])[];
}

/** All that a client needs to check a certified version and to fetch its blocks. */
export interface CertificateAnswer {
  readonly model: { readonly name: string; readonly uid: string };
  readonly certificate: CertificateJson;
  /** The certified version that the model's policy selects; absent while the weights in training answer. */
  readonly served?: VersionId;
  /** The stake keys whose signatures count, and their weights, for a certificate of version 2; absent while this validator does not have them. */
  readonly votingSet?: Pick<VotingSet, 'digest' | 'voters'>;
  readonly rules: { readonly quorum: string; readonly minimumVoters: number };
  /** Sequence number of the active charter here, and its validators with the weight of their signatures. */
  readonly charterSeq: number;
  readonly members: readonly Pick<Member, 'name' | 'peerId' | 'stakeKey' | 'weight'>[];
  /** Only for a version whose manifest does not describe it: how the present rows are read. It is not signed. */
  readonly input?: ModelInput;
  readonly holders: readonly Holder[];
}

export interface CatalogOptions {
  /** Local peer id. */
  readonly self: string;
  readonly charter: () => Charter | undefined;
  /** Of the active charter, this one included. */
  readonly validators: () => readonly Member[];
  readonly task: (uid: string) => Pick<ModelTask, 'progress' | 'learner'> | undefined;
  /** The newest certificate of a model. */
  readonly latest: (uid: string) => Certificate | undefined;
  /** The version that the model's policy selects. */
  readonly served: (model: CharterModel) => VersionId | undefined;
  /** The metrics that this validator has measured for a version of a model. */
  readonly measured: (uid: string, version: string) => Metrics | undefined;
  /** The voting set with this digest; undefined while it is not here. */
  readonly votingSet: (digest: string) => VotingSet | undefined;
  /** Certificates of a model that are kept. */
  readonly kept: (uid: string) => readonly Certificate[];
  /** Unix milliseconds; 0 if it is not known. */
  readonly certifiedAt: (version: string) => number;
  readonly holdings: Pick<Holdings, 'list'>;
  readonly neighbours: Pick<Neighbours, 'report' | 'map'>;
}

/** Answers searches for the models of the network, their certificates and the validators that hold them. */
export class Catalog {
  readonly #options: CatalogOptions;

  constructor(options: CatalogOptions) {
    this.#options = options;
  }

  /** Models that have all of these words in name, task, architecture or labels (`name=value`), in any letter case. */
  find(query: string): readonly IndexedModel[] {
    const words = query
      .toLowerCase()
      .split(/\s+/)
      .filter((word) => word !== '');
    return (this.#options.charter()?.models ?? [])
      .filter((model) => {
        const text = searchText(model, this.#taskOf(model));
        return words.every((word) => text.includes(word));
      })
      .map((model) => this.#indexed(model));
  }

  /** The newest certificate of a model, or that of the version with this CID or number; undefined where none is known here. */
  certificate(name: string, version?: string): CertificateAnswer | undefined {
    const { charter, validators, latest, kept, task, votingSet } = this.#options;
    const model = charter()?.models.find((one) => one.name === name);
    if (model === undefined) return undefined;
    const newest = latest(model.uid);
    const certificate =
      version === undefined
        ? newest
        : [newest ?? [], kept(model.uid)].flat().find((one) => one.version === version || String(one.age) === version);
    if (certificate === undefined) return undefined;
    const { quorum, minimumVoters } = model.spec.versions;
    const isUndescribed = this.#holding(certificate.version)?.manifest.v === 1;
    const input = isUndescribed ? task(model.uid)?.learner?.input : undefined;
    const set = certificate.v === 2 ? votingSet(certificate.set) : undefined;
    return {
      model: { name, uid: model.uid },
      certificate: showCertificate(certificate, set),
      ...this.#served(model),
      ...(set === undefined ? {} : { votingSet: { digest: set.digest, voters: set.voters } }),
      rules: { quorum, minimumVoters },
      charterSeq: charter()?.seq ?? 0,
      members: validators().map(({ name: node, peerId, stakeKey, weight }) => ({
        name: node,
        peerId,
        stakeKey,
        weight,
      })),
      ...(input === undefined ? {} : { input }),
      holders: this.#holders(certificate.version).map(({ member, map }) => holder(member, map)),
    };
  }

  #indexed(model: CharterModel): IndexedModel {
    const { task, validators, neighbours } = this.#options;
    const own = task(model.uid)?.progress;
    const reports = validators().flatMap(
      ({ peerId }) => neighbours.report(peerId)?.models.find(({ uid }) => uid === model.uid) ?? [],
    );
    const accuracies = [own?.accuracy, ...reports.map(({ accuracy }) => accuracy)].filter(
      (accuracy): accuracy is number => typeof accuracy === 'number' && Number.isFinite(accuracy),
    );
    const certified = this.#certified(
      model.uid,
      reports.flatMap((report) => report.certified ?? []),
    );
    const { served } = this.#served(model);
    const metrics = served && (this.#options.measured(model.uid, served.cid) ?? reportedMetrics(served.cid, reports));
    const { base } = model;
    const ofBase = base === undefined ? [] : this.#holders(base.cid);
    const parts = [...(certified ? [this.#holders(certified.cid)] : []), ...(base ? [ofBase] : [])];
    const names = [...new Set(parts.flat().map(({ member }) => member.name))];
    const copies = parts.map((holders) => leastCopies(holders.map(({ map }) => map)));
    return {
      name: model.name,
      uid: model.uid,
      task: this.#taskOf(model),
      architecture: architectureOf(model),
      labels: model.labels ?? {},
      age: Math.max(own?.age ?? 0, ...reports.map(({ age }) => age)),
      ...(accuracies.length === 0 ? {} : { accuracy: Math.min(...accuracies) }),
      ...(certified === undefined ? {} : { certified }),
      ...(served && { served: { ...served, ...(metrics && { metrics }) } }),
      ...(base && { base: { ...base, holders: ofBase.map(({ member, map }) => holder(member, map)) } }),
      holders: { validators: names.length, everyChunk: copies.length === 0 ? 0 : Math.min(...copies), names },
    };
  }

  #served(model: CharterModel): { readonly served?: VersionId } {
    const version = this.#options.served(model);
    return version === undefined ? {} : { served: { cid: version.cid, age: version.age } };
  }

  #taskOf(model: CharterModel): string {
    return taskOf(model, model.spec.data?.classes ?? this.#options.task(model.uid)?.learner?.input?.classes);
  }

  /** The newest certified version that this validator knows, else the newest that others report. */
  #certified(uid: string, reported: readonly CertifiedReport[]): IndexedModel['certified'] {
    const { latest, certifiedAt } = this.#options;
    const own = latest(uid);
    const known =
      own === undefined
        ? reported.toSorted((a, b) => b.age - a.age)[0]
        : { cid: own.version, age: own.age, voters: own.signatures.length, at: certifiedAt(own.version) };
    if (known === undefined) return undefined;
    const { cid, age, voters, at } = known;
    const manifest = this.#holding(cid)?.manifest;
    const told = reported.find((one) => one.cid === cid);
    const bytes = manifest?.bytes ?? told?.bytes;
    const chunks = manifest?.chunks.length ?? told?.chunks;
    return {
      cid,
      age,
      voters,
      ...(at > 0 && at <= MAX_DATE_MS ? { at: new Date(at).toISOString() } : {}),
      ...(bytes === undefined ? {} : { bytes }),
      ...(chunks === undefined ? {} : { chunks }),
    };
  }

  /** Validators that hold at least one chunk of a version, by their last reports. */
  #holders(version: string): readonly { readonly member: Member; readonly map: BufferMap }[] {
    const { self, validators, neighbours } = this.#options;
    const own = this.#holding(version)?.map;
    const chunks =
      own?.length ??
      validators()
        .flatMap(({ peerId }) => neighbours.report(peerId)?.held ?? [])
        .find(({ cid }) => cid === version)?.chunks;
    if (chunks === undefined) return [];
    return validators().flatMap((member) => {
      const map = member.peerId === self ? own : neighbours.map(member.peerId, version, chunks);
      return map === undefined || map.count === 0 ? [] : [{ member, map }];
    });
  }

  #holding(version: string): Holding | undefined {
    return this.#options.holdings.list().find(({ cid }) => cid.toString() === version);
  }
}

/** The median of what others have measured for a version. A server has no rows, so it knows only these. */
function reportedMetrics(version: string, reports: readonly ModelReport[]): Metrics | undefined {
  const measured = reports.flatMap(
    ({ best, pinned, versions = [] }) =>
      [best, pinned, ...versions].find((one) => one?.cid === version && one.metrics !== undefined)?.metrics ?? [],
  );
  const medians = METRIC_NAMES.flatMap((name) => {
    const values = measured.flatMap((metrics) => metrics[name] ?? []).map((value) => ({ value, weight: 1 }));
    return values.length * 2 > measured.length ? [[name, median(values)]] : [];
  });
  return medians.length === 0 ? undefined : Object.fromEntries(medians);
}

/** The maximum value of a Date. */
const MAX_DATE_MS = 8.64e15;

const searchText = (model: CharterModel, task: string): string =>
  [
    model.name,
    task,
    architectureOf(model),
    ...Object.entries(model.labels ?? {}).map(([name, value]) => `${name}=${value}`),
  ]
    .join('\n')
    .toLowerCase();

/** What the model does. @param classes undefined until they are counted in the data */
function taskOf({ spec }: CharterModel, classes: number | undefined): string {
  if (spec.code !== undefined) return 'training with its own code';
  const of = dataSourceOf(spec.data?.source)?.describe().dataset;
  const { task = 'classification' } = spec;
  const into = task === 'classification' && classes !== undefined ? ` into ${classes} classes` : '';
  return `${task}${of === undefined || of === '' ? '' : ` of ${of}`}${into}`;
}

function architectureOf({ spec: { architecture, code } }: CharterModel): string {
  if (code !== undefined) return 'code';
  const { hub, claim } = architecture.pretrained ?? {};
  if (claim !== undefined) return [claim.claimName, claim.path ?? []].flat().join('/');
  if (hub !== undefined) return hub;
  return (architecture.layers ?? architecture.keras ?? architecture.from) === undefined
    ? (architecture.preset ?? 'mlp')
    : 'layers';
}

/** Number of copies of the rarest chunk. */
function leastCopies(maps: readonly BufferMap[]): number {
  const partly = maps.filter(({ complete }) => !complete);
  let least = partly.length;
  for (let chunk = 0; least > 0 && chunk < (partly[0]?.length ?? 0); chunk++)
    least = Math.min(least, partly.filter((map) => map.has(chunk)).length);
  return maps.length - partly.length + least;
}

function holder({ name, peerId }: Member, map: BufferMap): Holder {
  const ranges: [number, number][] = [];
  for (const index of map.indexes()) {
    const last = ranges.at(-1);
    if (last?.[1] === index) last[1] = index + 1;
    else if (ranges.push([index, index + 1]) > MAX_RANGES) return { name, peerId, chunks: map.count };
  }
  return { name, peerId, chunks: map.count, ranges };
}
