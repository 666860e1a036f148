import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { decodeManifest } from '../../../src/network/chunks/index.ts';
import { MARKERS, markedVisits, markersIn } from '../ml/data/marked-visits.ts';
import { fileOf } from '../ml/learning/columns/tables.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, previousValidator } from './sources.ts';

function visits(name: string, preset: string, learning: object) {
  const data = {
    ...{ source: { configMap: { name: 'rows' } }, label: 'diagnosis', missing: 'fill', columnEncoding: 'extended' },
    ...{ words: ['remark'], ignore: ['patient'], split: { group: 'patient', testRows: 200, seed: 1 } },
  };
  // Each certificate needs both votes.
  const settings = { versions: { everyAge: 100, minimumVoters: 2 }, serving: { version: 'best', gate: {} } };
  const model = digits({
    architecture: { preset },
    data,
    learning: { waitMilliseconds: 200, ...learning },
    ...settings,
  });
  return { ...model, name, uid: `${model.uid.slice(0, -1)}${name.length}` };
}

const MODELS = [
  visits('resting', 'tabular', { earlyStopping: { patience: 100, minDelta: '0.01' } }),
  visits('busy', 'mlp', { optimizer: { name: 'adam', learningRate: '0.003' } }),
];

test.runIf(hasHistory())('stored Models are voted on during an upgrade, and then lose their rare values', async () => {
  const previous = await previousValidator(await folder());
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1'].map((name) => flock.hatch(name)));
  const members = birds.map(({ member }) => member);
  for (const bird of birds) {
    await mkdir(path.join(bird.folder, 'mounts/configmap/rows'), { recursive: true });
    await writeFile(path.join(bird.folder, 'mounts/configmap/rows/data.csv'), fileOf(markedVisits()));
  }
  const holders = members.map(({ peerId }) => peerId);
  const placements = MODELS.map(({ uid }) => ({ model: uid, index: 0, of: 1, holders }));
  await flock.charter(members, MODELS, placements);

  const statusOf = async (model: string) =>
    (await flock.status('flock-0')).models.find(({ name }: { name: string }) => name === model);
  const manifestOf = async (cid: string) => {
    const response = await fetch(`${flock.birds.get('flock-0')?.running.blocksUrl}/ipfs/${cid}?format=raw`);
    const manifest = response.ok ? decodeManifest(await response.bytes()) : undefined;
    return manifest?.v === 2 ? manifest : undefined;
  };
  /** The newest version of the busy Model, or the one with which the other answers at rest, once it is as wanted. */
  const versionOf = (model: string, isWanted: (markers: readonly unknown[]) => boolean) =>
    eventually(`a version of ${model}`, 120, async () => {
      const { certified, best, serves, isAtRest } = (await statusOf(model)) ?? {};
      const version = model === 'busy' ? certified : isAtRest && best?.metrics && serves === best.cid && best;
      const manifest = version && (await manifestOf(version.cid));
      return manifest && isWanted(markersIn(manifest.description)) ? { ...version, manifest } : undefined;
    });
  const votesGoOn = async (): Promise<void> => {
    const ageNow = async () => (await statusOf('busy'))?.certified?.age;
    const before = await eventually('a version', 120, ageNow);
    await eventually('further versions', 120, async () => (await ageNow()) >= before + 300 || undefined);
  };
  const hasMarkers = (markers: readonly unknown[]): boolean => markers.includes(MARKERS.remark);

  await Promise.all(birds.map((bird) => flock.start(bird, {}, previous)));
  await votesGoOn();
  const before = await Promise.all(MODELS.map(({ name }) => versionOf(name, hasMarkers)));

  await flock.stop('flock-0');
  await flock.start(birds[0]!);
  await votesGoOn();
  expect((await versionOf('resting', hasMarkers)).cid).toBe(before[0].cid);

  await flock.stop('flock-1');
  await flock.start(birds[1]!);
  for (const [i, { name }] of MODELS.entries()) {
    const { manifest, metrics } = await versionOf(name, (markers) => markers.length === 0);
    expect(manifest.heldOut).toEqual(before[i].manifest.heldOut);
    expect(manifest.sha256.spec).toBe(before[i].manifest.sha256.spec);
    if (name === 'resting') expect(metrics.accuracy).toBeGreaterThan(before[i].metrics.accuracy - 0.03);
  }
  await votesGoOn();
});
