/** Follows "Rolling back" of docs/upgrades/0.5.0.md, goes on with release 0.4.0, and upgrades again. */
import { glob, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Model } from '../../src/operator/kinds.ts';
import { modelFolder } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { hasHistory, unpack } from '../unit/releases/sources.ts';
import { eventually, Home } from './cluster.ts';
import { servedByAll } from './life/gated/checks.ts';
import { GatedLife } from './life/gated/gated-life.ts';
import { BASE_REPOSITORY, SUBJECTS } from './life/gated/subjects.ts';

const OLD = '0.4.0';
const GATE = { promotion: 'Manual' };

const patchModel = (life: GatedLife, spec: object) =>
  life.home.client.patch(Model, { namespace: 'default', name: life.name }, { spec });

/** The files with this name on all volumes. */
const filesNamed = ({ home }: GatedLife, name: string): Promise<readonly string[]> =>
  Array.fromAsync(glob(join(home.folder, 'cache/embedded-murmuration/pods/claims/**', name)));

/** Waits until both validators answer with this version. All pods of an embedded cluster run the release of the last `up`. */
function expectAnswers(life: GatedLife, version: string): Promise<boolean> {
  return eventually(`answers from ${version}`, 120, async () => {
    const replies = await Promise.all((await life.endpoints()).map((pod) => life.ask(pod)));
    expect(replies).toMatchObject(Array(life.replicas.flock).fill({ status: 200, version }));
    return true;
  });
}

/** Gives the Model an earlier, a served and a held-back version, and all fields that 0.4.0 does not know. */
async function useNewFields(life: GatedLife) {
  const train = async (quality: 'good' | 'bad', ...flags: readonly string[]) => {
    const { code, err } = await life.train(quality, ...flags);
    expect(code, err).toBe(quality === 'good' ? 0 : 1);
    return servedByAll(life);
  };
  const earlier = await train('good', '--network', 'default', ...life.subject.flags);
  const served = await train('good');
  await train('bad');
  const { heldBack } = (await life.model()).status!;
  await patchModel(life, {
    serving: { gate: GATE },
    versions: { history: 2, keep: 1 },
    learning: { resumeFrom: String(earlier.age) },
  });
  await life.until('another held-back version', (status) => (status.heldBack?.age ?? 0) > heldBack!.age);
  return { earlier, served };
}

test.runIf(hasHistory())(
  `a Model with a gate and a history answers after a rollback to ${OLD}, and after the next upgrade`,
  async () => {
    await using hub = await MockHub.start({ [BASE_REPOSITORY]: modelFolder('llama') });
    const home = await Home.make();
    onTestFinished(() => home.remove());
    const old = new Home(home.folder, join(await unpack(OLD, join(home.folder, 'release')), 'cli/main.ts'));
    for (const { env } of [home, old]) Object.assign(env, { HF_ENDPOINT: hub.url });
    const life = new GatedLife(home, 1, SUBJECTS.adapter);
    const manifest = join(home.folder, 'fleets.yaml');
    await writeFile(manifest, life.fleets);
    const up = ['up', '--cluster', 'embedded', '--manifest', manifest];
    await home.done(...up);
    const { earlier, served } = await useNewFields(life);
    for (const name of ['history.json', 'run']) expect(await filesNamed(life, `models/*/${name}`)).toHaveLength(2);
    expect(await readFile((await filesNamed(life, served.cid))[0]!, 'latin1')).toContain('epochsFrom');

    // The steps of the page.
    await home.done('pull', life.name, '--version', String(earlier.age), '--out', join(home.folder, 'earlier'));
    expect((await home.done('versions', life.name, '-o', 'wide')).out).toContain(served.cid);
    await patchModel(life, { serving: { version: served.cid } });
    const learning = { resumeFrom: null, inRounds: null };
    await patchModel(life, { serving: { gate: null }, versions: { history: null }, learning });
    await old.done(...up);
    onTestFinished(() => old.client.close());
    await expectAnswers(life, served.cid);
    await life.ready();

    // The old release deletes the versions that history.json names. It counts epochs from the first step.
    await patchModel(life, { serving: { version: 'best' } });
    await old.done('train', life.goodFile, '--name', life.name, '--epochs', '30');
    await eventually('the versions of the history to be deleted', 120, async () => {
      return (await filesNamed(life, `{${earlier.cid},${served.cid}}`)).length === 0;
    });
    const best = (await life.model()).status!.servedVersion!.cid;

    await home.done(...up);
    await patchModel(life, { serving: { gate: GATE } });
    expect((await servedByAll(life)).cid).toBe(best);
    await expectAnswers(life, best);
    await life.ready();
  },
);
