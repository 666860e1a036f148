/** Collects a report from the cluster of one owner. What cannot be had becomes a gap, which the report names. */
import {
  agreedUidOf,
  specOf as completeSpecOf,
  hasCommonRounds,
  hasSecureSum,
  type Model,
  weighsByRows,
} from '../../../api/index.ts';
import { runningIn } from '../../../client/cluster/choose.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { listFleets } from '../../../client/cluster/list.ts';
import { CommandError, failed } from '../../../client/errors.ts';
import { fetchJson, type Pod, ProxyForbidden } from '../../../client/pod/exchange.ts';
import { modelPath } from '../../../client/predict/describe.ts';
import { cut } from '../../../lib/base/index.ts';
import { type AgreedModel, resolveAgreements, type SignedAgreement } from '../../../network/joint/index.ts';
import { roundHistorySchema, stretchesFor } from '../../../validator/index.ts';
import type { Io } from '../../io.ts';
import { type JointNetwork, readNetwork } from '../joint-network.ts';
import { API_VERSION, checkReport, MAX_TEXT, type MeasuredModel, type Report, type SignedVersions } from './format.ts';
import { gatherOutgoing } from './gather-outgoing.ts';
import { heardResult, ownResult, testCurveOf } from './gather-results.ts';
import { gatherVersions } from './gather-versions.ts';
import { formerOwnersOf } from './participants.ts';
import { InvalidReportError, type ProvenModel, proveVersions } from './prove.ts';

const POLL_MS = 250;

export interface GatherOptions {
  readonly network: string | undefined;
  readonly release: string;
  /** How long to wait for the figures of a finished run. Milliseconds. */
  readonly timeout: number;
}

/** What the cluster says at one moment. */
interface Standing {
  readonly network: JointNetwork;
  readonly chain: readonly SignedAgreement[];
  readonly models: readonly { readonly agreed: AgreedModel; readonly model: Model | undefined }[];
  /** Our first seat that runs. */
  readonly seat: Pod | undefined;
}

interface Gathering extends Standing {
  readonly connection: Connection;
  readonly io: Io;
  readonly onGap: (gap: string) => void;
}

/** @throws CommandError */
export async function gatherReport(connection: Connection, options: GatherOptions, io: Io): Promise<Report> {
  const standing = await awaitFigures(connection, options, io);
  const { network, chain, models } = standing;
  const { owner } = network.object.spec;
  const gaps = lateOwnersOf(standing).map((late) => `The final figures of ${late} had not arrived.`);
  const gathering = { ...standing, connection, io, onGap: (gap: string) => void gaps.push(cut(gap, MAX_TEXT / 2)) };
  const gathered = [];
  for (const { agreed, model } of models) {
    if (model === undefined) gathering.onGap(`This site's cluster does not have model ${agreed.name}.`);
    else gathered.push(await gatherModel(agreed, model, gathering));
  }
  const stated = models.flatMap(({ agreed, model }) =>
    model === undefined || hasSecureSum(model.spec) ? [] : statedOf(agreed, standing),
  );
  const outgoing = await gatherOutgoing(connection, { network, chain }, io.signal);
  return checkReport({
    ...{ apiVersion: API_VERSION, kind: 'StudyReport', release: options.release, owner, stated },
    writtenAt: new Date(io.now()).toISOString(),
    measured: { models: gathered.map(({ measured }) => measured), ...outgoing, gaps: [...gaps, ...outgoing.gaps] },
    signed: { agreements: chain, versions: gathered.flatMap(({ signed }) => signed ?? []) },
  });
}

/** What the other owners have told, also those that have left since. */
function statedOf(agreed: AgreedModel, { network, chain }: Standing): Report['stated'] {
  const present = (chain.at(-1)?.agreement.owners ?? []).map(({ owner }) => owner);
  return [...present, ...formerOwnersOf(agreed, chain)].flatMap((owner) => {
    const result = owner === network.object.spec.owner ? undefined : heardOf(network, owner, agreed.name);
    return result === undefined ? [] : { model: agreed.name, owner, ...result };
  });
}

async function readStanding(connection: Connection, name: string | undefined, io: Io): Promise<Standing> {
  const { client, namespace, transport, where } = connection;
  const network = await readNetwork(connection, name);
  const { chain, current } = resolveAgreements(network.record);
  if (current === undefined) {
    throw failed(
      `Network ${network.name} has no agreement in force, so there is nothing to report.`,
      `See who has not signed: murmur network status ${network.name} ${where}`,
    );
  }
  const listed = await listFleets(client, namespace, io.signal);
  const running = runningIn(network.name, listed);
  const [pod] = network.object.spec.seats.flatMap(({ node }) => running.find((one) => one.node === node)?.pod ?? []);
  const models = current.models.map((agreed) => ({
    agreed,
    model: listed.models.find((one) => one.metadata.name === agreed.name && agreedUidOf(one) === agreed.uid),
  }));
  return { network, chain, models, seat: pod === undefined ? undefined : { transport, namespace, pod } };
}

/** The sites measure a final result for some seconds after `train` has returned. */
async function awaitFigures(connection: Connection, { network, timeout }: GatherOptions, io: Io): Promise<Standing> {
  const end = io.now() + timeout;
  for (let isFirst = true; ; isFirst = false) {
    const standing = await readStanding(connection, network, io);
    const late = lateOwnersOf(standing);
    if (late.length === 0 || io.now() >= end) return standing;
    if (isFirst) io.note(`Waiting for the final figures of ${late.join(', ')}.`);
    await io.wait(POLL_MS, io.signal);
  }
}

/** Owners that can be heard, and have not told all that they will about a finished run. */
function lateOwnersOf({ network, models }: Standing): string[] {
  const present = network.object.status?.owners?.filter(({ connected, indirect }) => connected > 0 || indirect) ?? [];
  return models.flatMap(({ agreed: { name }, model }) => {
    // With a secure sum, the final version has the figures of all, and no owner tells any.
    if (model?.status?.commonRounds?.final !== true || model.spec.code !== undefined || hasSecureSum(model.spec))
      return [];
    const [spec, { status }] = [completeSpecOf(model), model];
    return present.flatMap((owner) => {
      const { version, rows } = heardOf(network, owner.name, name) ?? {};
      const isComplete = version?.cid === status?.bestVersion?.cid && (rows !== undefined || !weighsByRows(spec));
      return isComplete ? [] : `${owner.name} for model ${name}`;
    });
  });
}

function heardOf({ object }: JointNetwork, owner: string, model: string): ReturnType<typeof heardResult> {
  const { owners = [], formerOwners = [] } = object.status ?? {};
  const heard = [...owners, ...formerOwners]
    .find(({ name }) => name === owner)
    ?.models.find(({ name }) => name === model);
  return heard && heardResult(heard);
}

async function gatherModel(
  agreed: AgreedModel,
  model: Model,
  gathering: Gathering,
): Promise<{ readonly measured: MeasuredModel; readonly signed: SignedVersions | undefined }> {
  const { network, seat, io } = gathering;
  const { name } = agreed;
  const { signed, result, rounds, trainedUnder } =
    (model.status?.version && (await provenVersions(agreed, gathering))) ?? {};
  const heard = heardOf(network, network.object.spec.owner, name);
  const canMeasure = seat !== undefined && result !== undefined && model.spec.code === undefined;
  const spent = model.status?.privacy;
  const measured = {
    model: name,
    isFinished: model.status?.commonRounds?.final === true && rounds?.hasEnded === true && trainedUnder === undefined,
    ...(canMeasure
      ? await ownResult(seat, { model: name, cid: result.cid }, heard, io.signal)
      : { result: heard, warnings: [] }),
    rounds: hasCommonRounds(completeSpecOf(model)) ? await historyOf(name, rounds, gathering) : undefined,
    ...(spent && {
      privacy: {
        spentEpsilon: Number(spent.spentEpsilon),
        spentSteps: spent.spentSteps,
        ...(spent.spentByRows && { spentByRows: Number(spent.spentByRows) }),
      },
    }),
    testCurve: seat === undefined ? [] : await testCurveOf(seat, name, io.signal),
  };
  return { measured, signed };
}

async function provenVersions(
  agreed: AgreedModel,
  { connection, chain, io, onGap }: Gathering,
): Promise<
  (Pick<ProvenModel, 'result' | 'rounds' | 'trainedUnder'> & { readonly signed: SignedVersions }) | undefined
> {
  try {
    const signed = await gatherVersions(agreed.name, { connection, io, signal: io.signal });
    return { signed, ...(await proveVersions(signed, agreed, chain)) };
  } catch (error) {
    const isGap = error instanceof InvalidReportError || error instanceof CommandError;
    if (!isGap || error instanceof ProxyForbidden) throw error;
    onGap(`The versions of model ${agreed.name} are left out: ${error.message.replace(/\.$/, '')}.`);
    return undefined;
  }
}

/** The history of our seat, with the ranges of exactly those rounds that the last version has signed. */
async function historyOf(
  model: string,
  decided: ProvenModel['rounds'],
  { seat, io, onGap }: Gathering,
): Promise<MeasuredModel['rounds']> {
  const answer = seat && (await fetchJson(seat, `${modelPath(model)}/rounds`, roundHistorySchema, io.signal));
  if (answer === undefined || 'refusal' in answer) {
    onGap(`The record of the rounds of model ${model} cannot be read: ${answer?.refusal ?? 'no seat is running'}.`);
    return undefined;
  }
  if (decided === undefined) return { ...answer.value, stretches: [] };
  const fitted = (known: typeof answer.value.stretches) => stretchesFor(known, decided.rounds, decided.members);
  const stretches = fitted(answer.value.stretches);
  if (stretches === undefined)
    onGap(
      `This site's record of the rounds of model ${model} does not fit the signed totals, so only those are shown.`,
    );
  return { ...answer.value, stretches: stretches ?? fitted([]) ?? [] };
}
