/** What validators know of a Model before and after its training. */

import { findCondition, type Model, type ModelEvaluation, modelStateOf, REASONS } from '../../api/index.ts';
import { chooseValidators, runningIn } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { type Listed, listFleets } from '../cluster/list.ts';
import { isAnswerLost } from '../cluster/lost-version.ts';
import { WaitNotes } from '../cluster/wait-notes.ts';
import { failed } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { Result } from '../pod/exchange.ts';
import { type Description, describeVersion } from '../predict/describe.ts';
import { fetchEvaluation } from '../predict/fetch-evaluation.ts';

const RETRY_MS = 500;
/** Validators may be starting, or loading the version. */
const TIMEOUT_MS = 120_000;

type Ask<T> = (pod: string) => Promise<Result<T>>;

/** No validator answers while the pinned version is not stored, and no training changes that. @throws CommandError */
function checkPinStored(model: Model): void {
  const { metadata, spec } = model;
  const serving = findCondition(model, 'Serving');
  if (serving?.reason !== REASONS.VersionNotFound || serving.observedGeneration !== metadata.generation) return;
  throw failed(
    `serving.version of the Model ${metadata.name} is ${spec.serving?.version}, but this version is not stored.`,
    serving.message,
  );
}

async function firstAnswer<T>(
  connection: Connection,
  { metadata, spec }: Model,
  ask: Ask<T>,
  io: ClientIo,
  ifLost?: T,
): Promise<T> {
  const notes = new WaitNotes(io);
  let refusal = 'no validator runs';
  for (const end = io.now() + TIMEOUT_MS; io.now() < end; await io.wait(RETRY_MS, io.signal)) {
    const listed = await listFleets(connection.client, connection.namespace, io.signal);
    const present = listed.models.find((one) => one.metadata.uid === metadata.uid);
    if (ifLost !== undefined && present !== undefined && isAnswerLost(present)) return ifLost;
    if (present !== undefined) checkPinStored(present);
    const isRunning = runningIn(spec.network, listed).length > 0;
    for (const pod of isRunning ? chooseValidators(listed, metadata.name, connection) : []) {
      const result = await ask(pod);
      if ('value' in result) return result.value;
      refusal = result.refusal;
    }
    notes.see(present && modelStateOf(present, listed.nodes, connection.client.serverTime(io.now())));
  }
  throw failed(`The Model ${metadata.name} does not answer: ${refusal}`, `See why: murmur status ${connection.where}`);
}

/** The columns and classes of the served version; undefined if there is none. The loss of the version may show only while it is asked. */
export async function servedInputs(
  connection: Connection,
  model: Model,
  io: ClientIo,
): Promise<Description | 'lost' | undefined> {
  const { metadata, spec, status } = model;
  if (isAnswerLost(model)) return 'lost';
  checkPinStored(model);
  if (status?.version === undefined || spec.task === 'generation') return undefined;
  const isPretrained = spec.architecture.pretrained !== undefined;
  const ask: Ask<Description> = (pod) =>
    describeVersion({ ...connection, pod }, metadata.name, undefined, io.signal, isPretrained);
  return firstAnswer<Description | 'lost'>(connection, model, ask, io, 'lost');
}

/**
 * How a version does on the present test rows. Validators refuse this for a version that was trained on other data. That matters after a
 * change of data, when a status goes on to show the earlier best version and its plateau until the next one is certified.
 */
export function presentEvaluation(
  connection: Connection,
  { metadata, spec }: Model,
  listed: Listed,
  cid: string,
  { signal }: ClientIo,
): Promise<Result<ModelEvaluation>> {
  const pods = runningIn(spec.network, listed).map(({ pod }) => pod);
  return fetchEvaluation({ ...connection, pods }, metadata.name, signal, cid);
}

/** How the served version does on the test rows. */
export const servedEvaluation = (connection: Connection, model: Model, io: ClientIo): Promise<ModelEvaluation> =>
  firstAnswer(
    connection,
    model,
    (pod) => fetchEvaluation({ ...connection, pods: [pod] }, model.metadata.name, io.signal),
    io,
  );
