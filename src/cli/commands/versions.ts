/** The commands `versions`, `rollback` and `promote`. They read the status of a Model, and change only its spec. */
import { absenceOf, isServed, type Model, modelStateOf } from '../../api/index.ts';
import { chooseModel } from '../../client/cluster/choose.ts';
import { type Connection, unlessForbidden, withConnection } from '../../client/cluster/connection.ts';
import { listedKinds, listFleets } from '../../client/cluster/list.ts';
import { stoppedText } from '../../client/cluster/stopped.ts';
import { failed, timedOut } from '../../client/errors.ts';
import { duration } from '../../client/numbers.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';
import { yamlText } from '../render/yaml.ts';
import { runStep } from '../train/steps.ts';
import { awaitGoal, type GoalOptions, isUnattended } from '../versions/await-goal.ts';
import { situationText, versionsJson, versionsTable } from '../versions/listing.ts';
import { patchModel } from '../versions/patch-model.ts';
import { type Plan, type PlanOptions, planPromotion, planRollback } from '../versions/plans.ts';
import { isObserved, servingText } from '../versions/serving-watch.ts';

const POLL_MS = 250;

/** Flags of `murmur versions`. */
export interface VersionsFlags extends ClusterFlags {
  readonly model: string;
  readonly output?: 'json' | 'wide';
}

/** Flags of `murmur rollback` and `murmur promote`. */
export interface ChangeFlags extends ClusterFlags, OutputFlags {
  readonly model: string;
  readonly dryRun?: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

/** Lists the stored versions of a Model, and says which one answers. */
export const versions = (flags: VersionsFlags, io: Io): Promise<void> =>
  withConnection(flags, io, async (connection) => {
    const model = await readModel(connection, flags.model, io);
    if (!isObserved(model)) io.note('The operator has not seen the last change of the Model yet.');
    const now = connection.client.serverTime(io.now());
    const absence = absenceOf([model], now);
    if (absence !== undefined) io.note(absence.message);
    if (flags.output === 'json') return printJson(io.out, 'VersionList', versionsJson(model));
    const list = versionsTable(model, { now, isWide: flags.output === 'wide' });
    const situation = situationText(model, connection.where, now, await askStopped(connection, model, io));
    io.out.write(`${[...list, ...situation].join('\n')}\n`);
  });

/** The user may not be allowed to read fleets. */
async function askStopped({ client, namespace, where }: Connection, model: Model, io: Io): Promise<string | undefined> {
  if (modelStateOf(model, [], client.serverTime(io.now())).phase !== 'ScaledToZero') return undefined;
  const listed = await unlessForbidden(listFleets(client, namespace, io.signal));
  return listed && stoppedText(model, listed, where);
}

/** Pins an earlier version. */
export const rollback = (
  flags: ChangeFlags & { readonly to?: string; readonly train?: boolean },
  io: Io,
): Promise<void> =>
  change(flags, io, (model, options) => planRollback(model, { ...options, to: flags.to, train: flags.train }));

/** Serves the held-back version, or ends a rollback. */
export const promote = (flags: ChangeFlags & { readonly expected?: string | undefined }, io: Io): Promise<void> =>
  change(flags, io, (model, options) => planPromotion(model, { ...options, expected: flags.expected }));

async function change(flags: ChangeFlags, io: Io, planOf: (model: Model, options: PlanOptions) => Plan): Promise<void> {
  const run = async (connection: Connection): Promise<void> => {
    const before = await readObservedModel(connection, flags, io);
    const { says, patch, goal } = planOf(before, { where: connection.where, now: io.now() });
    const isResult = patch === undefined && flags.output !== 'json' && !flags.dryRun;
    for (const line of says) (isResult ? io.out : io.err).write(`${line}\n`);
    let model = before;
    if (!flags.dryRun) {
      if (patch !== undefined) model = await patchModel(connection, before, patch);
      if (goal !== undefined) model = await follow(connection, { written: model, goal, timeout: flags.timeout }, io);
    }
    if (flags.output === 'json')
      printJson(io.out, 'ServingChange', {
        ...versionsJson(model),
        changed: patch !== undefined && !flags.dryRun,
        patch,
      });
    else if (patch !== undefined)
      io.out.write(flags.dryRun ? patchText(before, patch) : resultText(model, connection, io.now()));
  };
  await withConnection(flags, io, run).catch((error: unknown) => {
    throw io.signal.aborted
      ? failed('Interrupted. A change that was made stays.', 'Run the same command again to go on.')
      : error;
  });
}

async function readModel(connection: Connection, name: string, { signal }: Io): Promise<Model> {
  const { items } = await connection.client.list(listedKinds.models, { namespace: connection.namespace, signal });
  return chooseModel({ models: items }, name, connection);
}

/** A status about an earlier spec could name the wrong version as the served or the held-back one. */
async function readObservedModel(
  connection: Connection,
  { model: name, timeout }: ChangeFlags,
  io: Io,
): Promise<Model> {
  const end = io.now() + timeout;
  for (let look = 0; io.now() < end; look++) {
    const model = await readModel(connection, name, io);
    if (isObserved(model)) return model;
    if (look === 0) io.note('Waiting until the operator has seen the last change of the Model.');
    await io.wait(POLL_MS, io.signal);
  }
  throw timedOut(
    `The operator has not seen the last change of the Model ${name} within ${duration(timeout)}. Nothing was changed.`,
    `Check that it runs: murmur doctor ${connection.where}`,
  );
}

const follow = (connection: Connection, options: GoalOptions, io: Io): Promise<Model> =>
  runStep(
    isServed(options.written) ? 'serving' : 'to pull',
    io,
    (report) => awaitGoal(connection, options, report, io),
    (model) => {
      const served = model.status?.servedVersion;
      if (isUnattended(model)) return 'no validator runs';
      if (served === undefined) return 'the weights in training';
      if (!isServed(model)) return `version ${served.age}`;
      return `version ${served.age} on ${servingText(model) ?? 'most validators'}`;
    },
  );

const patchText = ({ metadata }: Model, patch: object): string =>
  `# Merge this into the Model ${metadata.name}. null removes a field.\n${yamlText(patch)}`;

function resultText(model: Model, { where }: Connection, now: number): string {
  const effect = isServed(model) ? 'answers' : 'can be pulled';
  const lines = isUnattended(model)
    ? [`The Model is changed, but no validator runs. The version ${effect} once one is started.`]
    : situationText(model, where, now);
  return `${lines.join('\n')}\n`;
}
