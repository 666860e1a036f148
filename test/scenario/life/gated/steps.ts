/** What happens to a Model with a gate. A version that is held back stays so during the steps after it. */

import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import type { StoredVersionStatus } from '../../../../src/api/index.ts';
import { PersistentVolumeClaim, Pod } from '../../../../src/lib/kube/index.ts';
import { Model } from '../../../../src/operator/kinds.ts';
import { condition, eventually } from '../../cluster.ts';
import {
  checkAnswers,
  checkNoneFailed,
  checkOnlyFrom,
  followAdvice,
  followAllAdvice,
  servedByAll,
  underLoad,
} from './checks.ts';
import type { GatedLife } from './gated-life.ts';
import { addValidator, drainValidator, replaceValidator, rotateKeys, upgradeFleet } from './member-changes.ts';

/** A step may return a note for the log. */
type Step = (life: GatedLife) => Promise<unknown>;

/** From now on, the data of the version that answers are the right ones. */
export async function expectServed(life: GatedLife): Promise<void> {
  life.expectedData = (await servedByAll(life)).data?.digest;
}

async function goodExport(life: GatedLife): Promise<void> {
  const before = await servedByAll(life);
  const replies = await underLoad(life, async () => {
    const { code, err } = await life.train('good');
    equal(code, 0, err);
    // The command has returned, so nothing may be left to wait for.
    const { servedVersion } = (await life.model()).status ?? {};
    const after = await Promise.all((await life.endpoints()).map((pod) => life.ask(pod)));
    checkOnlyFrom([servedVersion!.cid], after);
  });
  checkNoneFailed(replies);
  await expectServed(life);
  notEqual(life.expectedData, before.data?.digest);
  await life.until(`version ${before.age} to be kept`, ({ versions }) =>
    versions?.some(({ cid, roles }) => cid === before.cid && roles?.includes('earlier')),
  );
}

const verdict = (life: GatedLife) =>
  life.until('the verdict of the gate', (status) => condition({ status }, 'Promoted').status === 'False');

/** @param meanwhile runs while the export is trained on */
async function badExport(life: GatedLife, meanwhile?: () => Promise<void>): Promise<void> {
  const { state } = life;
  const before = await servedByAll(life);
  const replies = await underLoad(life, async () => {
    const [{ code, err }] = await Promise.all([life.train('bad'), meanwhile?.()]);
    equal(code, 1, err);
    match(err, /held back/);
  });
  checkNoneFailed(replies);
  checkOnlyFrom([before.cid], replies);
  // The end of a sleep changes the spec, so the trainers give their verdict again.
  if (state === 'asleep') await verdict(life);
  equal(condition(await life.model(), 'Promoted').reason, 'HeldBack');
}

/** The operator is paused from when the validators have the new spec until they have certified two more versions. */
async function badExportWithoutOperator(life: GatedLife): Promise<void> {
  // Only the operator can complete a change of the voters, and the next run has to have begun for that.
  if (life.hasNewVoters) await life.prepare(() => badExport(life));
  const { observedData } = (await life.model()).status ?? {};
  const operator = (await life.home.processes()).find(({ words }) => /\boperator\b/.test(words));
  ok(operator !== undefined, 'the operator has no process');
  const newestAge = async (): Promise<number> => {
    const found = await life.home.client.raw('/api/v1/namespaces/default/pods/flock-0:8080/proxy/v1/models');
    return (found as { models: { certified: { age: number } }[] }).models[0]!.certified.age;
  };
  await badExport(life, async () => {
    await life.until('training on the new data', (status) => {
      return status.observedData?.specDigest !== observedData?.specDigest && status.loss !== undefined;
    });
    process.kill(operator.pid, 'SIGSTOP');
    try {
      const { version } = (await life.model()).status ?? {};
      await eventually('a version of the new data', 60, async () => (await newestAge()) > version!.age);
    } finally {
      process.kill(operator.pid, 'SIGCONT');
    }
  });
}

async function promotionAndRollback(life: GatedLife): Promise<string> {
  if ((await life.model()).status?.heldBack === undefined) await life.prepare(() => badExport(life));
  const good = await servedByAll(life);
  // After a restart, the trainers measure the held-back version again.
  await verdict(life);
  const { heldBack } = (await life.model()).status ?? {};
  const replies = await underLoad(life, async () => {
    await followAdvice(life, 'Promoted');
    equal((await servedByAll(life)).cid, heldBack!.cid);
    await life.home.done('rollback', life.name);
    await checkAnswers(life);
  });
  checkNoneFailed(replies);
  checkOnlyFrom([good.cid, heldBack!.cid], replies);
  ok(replies.some(({ version }) => version === heldBack!.cid));
  return `${replies.length} requests`;
}

/** A change of `serving` must leave the trainer alone. */
async function pinAndUnpin(life: GatedLife): Promise<void> {
  const served = await servedByAll(life);
  const { spec, status } = await life.model();
  const others = status!.versions!.filter(({ cid, roles }) => cid !== served.cid && roles !== undefined);
  if (others.length === 0) {
    await life.prepare(() => goodExport(life));
    return pinAndUnpin(life);
  }
  const other = life.oneOf(others);
  const starts = async (): Promise<number> =>
    (await life.home.done('logs', 'flock-0', '--raw', '--since', '24h')).out.split('restarting the model').length;
  const setVersion = async (version: string | null): Promise<void> => {
    await life.home.client.patch(Model, { namespace: 'default', name: life.name }, { spec: { serving: { version } } });
  };
  const isAwake = life.state === 'awake';
  const before = await starts();
  const replies = await underLoad(life, async () => {
    await life.act(
      () => setVersion(String(other.age)),
      () => life.until(`version ${other.age} to answer`, ({ servedVersion }) => servedVersion?.cid === other.cid),
    );
    await setVersion(String(served.age));
    await life.until(`version ${served.age} to answer`, ({ servedVersion }) => servedVersion?.cid === served.cid);
    await checkAnswers(life);
    await setVersion(spec.serving?.version ?? null);
  });
  checkNoneFailed(replies);
  if (isAwake) equal(await starts(), before, 'the trainer was started again');
}

/** Replaces pods, with or without their volumes, and waits until their successors are endpoints. */
async function replace(life: GatedLife, names: readonly string[], volumes: 'kept' | 'lost'): Promise<void> {
  const { client } = life.home;
  const uids = (await life.endpoints()).flatMap(({ metadata }) => (names.includes(metadata.name) ? metadata.uid : []));
  const drawn = life.oneOf([0, 30]);
  // A pod that stops slowly would pass its files on to the successor of another.
  const gracePeriodSeconds = volumes === 'lost' && names.length > 1 ? 0 : drawn;
  await life.act(() =>
    Promise.all(
      names.map(async (name) => {
        if (volumes === 'lost')
          await client.delete(PersistentVolumeClaim, { namespace: 'default', name: `${name}-data` });
        await life.deletePod(name, gracePeriodSeconds);
      }),
    ),
  );
  await eventually(`${names.join(', ')} to be replaced`, 180, async () => {
    const pods = (await life.endpoints()).filter(({ metadata }) => !uids.includes(metadata.uid));
    return pods.length === life.replicas.flock + life.replicas.web;
  });
}

const podNames = async (life: GatedLife): Promise<readonly string[]> =>
  (await life.endpoints()).map(({ metadata }) => metadata.name).sort();

const replicated = (life: GatedLife) =>
  life.until('all copies', (status) => condition({ status }, 'Replicated').status === 'True');

/** Requests may fail during a fault, but only the served version may answer, and the history stays. */
async function withSameAnswers(life: GatedLife, fault: () => Promise<void>): Promise<void> {
  const { cid } = await servedByAll(life);
  const earlier = await earlierVersions(life);
  const replies = await underLoad(life, async () => {
    await fault();
    await servedByAll(life);
  });
  checkOnlyFrom([cid], replies);
  deepEqual(await earlierVersions(life), earlier);
}

async function earlierVersions(life: GatedLife): Promise<readonly StoredVersionStatus[] | undefined> {
  return (await life.model()).status?.versions?.filter(({ roles }) => roles?.includes('earlier'));
}

async function lostVolume(life: GatedLife): Promise<void> {
  await replicated(life);
  const name = life.oneOf(await podNames(life));
  await withSameAnswers(life, () => replace(life, [name], 'lost'));
  await replicated(life);
}

async function allVolumesLost(life: GatedLife): Promise<void> {
  const { cid } = await servedByAll(life);
  const replies = await underLoad(life, async () => {
    await replace(life, await podNames(life), 'lost');
    await life.until('the loss', ({ lostVersion, servedVersion }) => lostVersion && servedVersion === undefined);
  });
  checkOnlyFrom([cid], replies);
  await underLoad(life, () => followAllAdvice(life));
  await expectServed(life);
}

async function restartOnSlowDisks(life: GatedLife): Promise<void> {
  await writeFile(life.slowFlag, '');
  try {
    await withSameAnswers(life, async () => replace(life, await podNames(life), 'kept'));
    await checkAnswers(life);
  } finally {
    await rm(life.slowFlag);
  }
}

async function scale(life: GatedLife, replicas: Partial<GatedLife['replicas']>): Promise<void> {
  Object.assign(life.replicas, replicas);
  life.hasNewVoters ||= replicas.flock !== undefined;
  const haveSize = () =>
    eventually('the fleets to have their size', 180, async () => {
      const { items } = await life.home.client.list(Pod, { namespace: 'default' });
      return items.length === life.replicas.flock + life.replicas.web && (await podNames(life)).length === items.length;
    });
  // A server that has the version on its volume lets the validators sleep on.
  const outcome =
    replicas.flock === undefined
      ? () => life.until('an answer', (status) => condition({ status }, 'Serving').status === 'True')
      : haveSize;
  await life.act(() => life.home.apply(life.fleets), outcome);
  await haveSize();
}

const scaling = (life: GatedLife): Promise<void> =>
  withSameAnswers(life, () => scale(life, { flock: life.replicas.flock === 2 ? 3 : 2 }));

/** A server joins, and answers alone while the validators are stopped. */
const serverAlone = (life: GatedLife): Promise<void> =>
  withSameAnswers(life, async () => {
    const { flock } = life.replicas;
    if (life.state !== 'awake') await life.prepare(() => scale(life, { web: 0 }));
    await scale(life, { web: 1 });
    await checkAnswers(life);
    await scale(life, { flock: 0 });
    await checkAnswers(life);
    await scale(life, { flock, web: life.oneOf([0, 1]) });
  });

/** A server starts with a volume from before the last export. */
async function outdatedServer(life: GatedLife): Promise<void> {
  await life.prepare(async () => {
    await scale(life, { web: 1 });
    await checkAnswers(life);
    await scale(life, { web: 0 });
    await goodExport(life);
  });
  await withSameAnswers(life, () => scale(life, { web: 1 }));
}

/** The others need room for both copies. */
async function drain(life: GatedLife): Promise<void> {
  await life.prepare(() => scale(life, { flock: 3 }));
  await withSameAnswers(life, () => drainValidator(life));
}

const changingVoters =
  (change: (life: GatedLife) => Promise<void>): Step =>
  (life) => {
    life.hasNewVoters = true;
    return withSameAnswers(life, () => change(life));
  };

export const GATED_STEPS = {
  goodExport,
  badExport: (life) => badExport(life),
  badExportWithoutOperator,
  promotionAndRollback,
  pinAndUnpin,
  lostVolume,
  allVolumesLost,
  restartOnSlowDisks,
  scaling,
  serverAlone,
  outdatedServer,
  replacedValidator: changingVoters(replaceValidator),
  newcomer: changingVoters(addValidator),
  drain,
  newKeys: changingVoters(rotateKeys),
  upgrade: (life) => withSameAnswers(life, () => upgradeFleet(life)),
} as const satisfies Record<string, Step>;
export type GatedStepName = keyof typeof GATED_STEPS;
