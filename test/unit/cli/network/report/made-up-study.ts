/** Reports with real keys, signatures and manifests, and made-up figures. */
import {
  API_VERSION,
  checkReport,
  type Report,
  type SiteResult,
} from '../../../../../src/cli/network/report/format.ts';
import { settingsDigestOf } from '../../../../../src/cli/network/report/prove.ts';
import { type Study, studyOf } from '../../../../../src/cli/network/report/study.ts';
import { TRAFFIC_KINDS } from '../../../../../src/client/joint/traffic.ts';
import { buildVersion, type Provenance } from '../../../../../src/network/chunks/index.ts';
import { agreedSpecOf, agreementDigest, votingSetOfAgreement } from '../../../../../src/network/joint/index.ts';
import { certificateOf, showCertificate, voteDigest } from '../../../../../src/network/trust/index.ts';
import { DIGESTS } from '../../../client/pull/stored-model.ts';
import { first, next, type Party, party, signed } from '../../../network/joint/owners.ts';

/** Would run, load something, or move the cursor, if anything took it for more than text. */
export const HOSTILE = `</td></svg><img src="x.png" onerror="window.broken=1"><script>window.broken=1</script>"'&\u001b[2J\u202e`;

const ROUNDS = 200;
const STEPS = 10;

export interface Options {
  readonly owners?: readonly string[];
  /** Goes into each field that can have any text. */
  readonly text?: string;
  readonly learning?: object;
  readonly data?: object;
  /** Replaces the whole spec. */
  readonly spec?: object;
  readonly hasCommonRounds?: boolean;
  /** What the last decision of a Model with `learning.secureSum` says. */
  readonly summed?: object;
  /** The age at which an owner last got new rows. */
  readonly rowsAge?: number;
  /** Whether the last owner leaves after the run. */
  readonly hasLeaver?: boolean;
  /** Settings of `learning` that a further agreement changes after the run. */
  readonly later?: object;
  /** An owner of the agreements that the signed counts lack. */
  readonly uncounted?: string;
  /** An owner that has lost its share. */
  readonly distrusted?: string;
  /** Changes the results of the owner at this place. */
  readonly result?: (result: SiteResult, at: number) => SiteResult | undefined;
}

const specOf = ({ text = 'pulse', learning, data, spec, summed, hasCommonRounds = true }: Options): object =>
  spec ?? {
    architecture: { preset: 'tabular' },
    data: {
      ...{ partition: 'own', label: 'outcome', split: { findGroups: false } },
      schema: {
        columns: [
          { name: text, offset: '70', factor: '0.1' },
          { name: 'ward', categories: ['east', text] },
        ],
        classes: ['no', text],
      },
      ...data,
    },
    learning: {
      localSteps: STEPS,
      earlyStopping: { patience: 1500 },
      ...(hasCommonRounds ? { commonRounds: {} } : { strategy: 'gossip' }),
      ...(summed && { secureSum: true }),
      ...learning,
    },
  };

/** The last owner comes late, and the site that reports is away for a while. */
function stretchesOf(names: readonly string[]) {
  const stretch = (from: number, to: number, isSeen: boolean, rounds: (at: number) => number) => ({
    ...{ from, to, isSeen },
    counted: names
      .flatMap((name, at) => (rounds(at) === 0 ? [] : { name, rounds: rounds(at) }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  });
  return [
    stretch(1, 20, true, (at) => (at === names.length - 1 ? 0 : 20)),
    stretch(21, 90, true, () => 70),
    stretch(91, 120, false, (at) => [0, 12][at] ?? 30),
    stretch(121, ROUNDS, true, () => 80),
  ];
}

function resultAt(at: number, cid: string): SiteResult {
  const rows = 40 + 20 * (at % 5);
  const [accuracy, auc] = [0.8 + 0.05 * (at % 3), 0.82 + 0.02 * (at % 7)];
  return {
    ...{ version: { cid, number: 500 }, rows },
    metrics: { accuracy, auc, loss: 0.41, f1: 0.77 },
    intervals: { accuracy: { low: accuracy - 0.12, high: accuracy + 0.07 }, auc: { low: auc - 0.1, high: auc + 0.05 } },
    alone: { metrics: { accuracy: accuracy - 0.05, auc: auc - 0.04, loss: 0.52, f1: 0.7 }, isFinished: true },
  };
}

const lossAt = (round: number): number => 0.4 + 0.3 / (1 + round / 5) + Math.abs(round - 50) / 4000;

export async function madeUpReport(options: Options = {}): Promise<Report> {
  const { owners = ['north', 'south', 'west'], text = 'text', hasCommonRounds = true } = options;
  const parties: Party[] = await Promise.all(owners.map(party));
  const model = { uid: 'uid-1', name: 'sepsis', spec: agreedSpecOf(specOf(options)).spec };
  const laterSpec = agreedSpecOf(specOf({ ...options, learning: { ...options.learning, ...options.later } })).spec;
  const earlier = { ...first(...parties), models: [] };
  const agreement = next(earlier, { models: [model] });
  const [network, set] = [agreementDigest(earlier), votingSetOfAgreement(agreement)];
  const stretches = stretchesOf(owners);
  const members = owners.map((name) => ({
    ...{ name, ...(options.summed === undefined && { share: 1 / owners.length }) },
    rounds: stretches
      .flatMap(({ counted }) => counted)
      .reduce((sum, one) => sum + (one.name === name ? one.rounds : 0), 0),
  }));
  const steps = 'code' in model.spec ? 1 : STEPS;
  const weights = (round: number) => ({ digest: '0'.repeat(64), age: round * steps, members: [...owners, text] });
  const certified = (round: number, more: Partial<Provenance>) => {
    const state = {
      ...{ round, firstAge: 0, result: weights(round), comparedAge: 0, rowsAge: options.rowsAge ?? 0 },
      ...{ best: { ...weights(50), loss: 0.43 }, due: { ...weights(round), loss: 0.47 } },
      members: [
        ...members
          .filter(({ name }) => name !== options.uncounted)
          .map((one) => (one.name === options.distrusted ? { ...one, share: 0, lowered: 9 } : one)),
        ...(options.text === undefined ? [] : [{ name: text, rounds: 0, share: 0, refused: 1 }]),
      ],
      ...('code' in model.spec && { isOver: true }),
      ...(options.summed && { summed: options.summed }),
    };
    const rounds = hasCommonRounds && { commonRound: { state, turn: 0, votes: [], group: network }, ...more };
    const age = round * STEPS;
    const tensors = [{ name: 'bias', shape: [2], data: Float32Array.of(round, 1) }];
    const provenance = {
      description: {},
      updates: age,
      sha256: { ...DIGESTS, spec: settingsDigestOf(model) ?? DIGESTS.spec },
      ...rounds,
    };
    const built = buildVersion({ model: model.uid, network, age, tensors, chunkBytes: 4096, provenance });
    const votes = parties
      .flatMap(({ stakeKeys }) => stakeKeys)
      .slice(1)
      .map((key) => {
        const about = { network, model: model.uid, age, version: String(built.cid), set: set.digest };
        const vote = { v: 2, ...about, voter: key.publicKey } as const;
        return { vote, signature: key.sign(voteDigest(vote)) };
      });
    const certificate = showCertificate(certificateOf(votes, set)!, set);
    return { cid: built.cid, signed: { manifest: Buffer.from(built.manifestBlock).toString('base64'), certificate } };
  };
  const best = certified(50, { validationLoss: 0.43 });
  const last = certified(ROUNDS, { best: { cid: best.cid, age: 500, updates: 500, validationLoss: 0.43 } });
  const [own, ...others] = owners.map((_, at) =>
    (options.result ?? ((one) => one))(resultAt(at, String(best.cid)), at),
  );
  const rounds = Array.from({ length: 40 }, (_, at) => 5 * at + 5);
  const history = {
    ...{ firstAge: 0, steps, stretches },
    common: rounds.map((round) => [round, lossAt(round)]),
    own: rounds.map((round) => [round, 1.1 * lossAt(round + 3)]),
  };
  const kinds = Object.entries(TRAFFIC_KINDS).map(([kind, meaning]) => ({ kind, meaning }));
  const entries = [...owners.slice(1), ...(options.text === undefined ? [] : [text])].flatMap((owner) =>
    kinds.map(({ kind }, at) => ({ owner, kind, sentBytes: Math.floor(8_123_456_789 / 9 ** at), receivedBytes: 7654 })),
  );
  return checkReport({
    ...{ apiVersion: API_VERSION, kind: 'StudyReport', release: '0.6.0', writtenAt: '2026-11-21T12:00:00.000Z' },
    owner: owners[0],
    measured: {
      models: [
        {
          ...{ model: model.name, isFinished: hasCommonRounds, result: own, warnings: [text] },
          ...(hasCommonRounds && { rounds: history }),
          testCurve: rounds.map((round) => ({ updates: round * steps, metrics: { accuracy: 1.2 - lossAt(round) } })),
        },
      ],
      traffic: {
        seats: [{ node: text, since: '2026-11-20T09:00:00.000Z', uncleanStops: 1 }],
        unreachable: [],
        kinds,
        entries,
      },
      mailed: [{ file: text, contains: text, bytes: 4321, to: owners.slice(1) }],
      gaps: options.text === undefined ? [] : [text],
    },
    stated: others.flatMap((result, at) =>
      result && !options.summed ? { ...result, model: model.name, owner: owners[at + 1] } : [],
    ),
    signed: {
      agreements: [
        await signed(earlier, ...parties),
        await signed(agreement, ...parties),
        ...(options.hasLeaver
          ? [await signed(next(agreement, { owners: agreement.owners.slice(0, -1) }), ...parties)]
          : []),
        ...(options.later
          ? [await signed(next(agreement, { models: [{ ...model, spec: laterSpec }] }), ...parties)]
          : []),
      ],
      versions: [{ model: model.name, last: last.signed, result: best.signed }],
    },
  });
}

export const madeUpStudy = async (options?: Options): Promise<Study> => studyOf(await madeUpReport(options));
