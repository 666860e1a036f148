import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Model, Network, ValidatorNode } from '../../src/operator/kinds.ts';
import { hasHistory } from '../unit/releases/sources.ts';
import { condition, eventually, type Home } from './cluster.ts';
import { resultIn } from './study-sites.ts';
import { previousHome } from './upgrade/previous-home.ts';
import { runStudy, tableOf } from './upgrade/study.ts';

const SEAT = 'risk-0';

/** What a site has signed, and what it answers. */
const stateOf = (home: Home, owner: string) =>
  eventually(`${owner} to answer, and to reach the other site`, 180, async () => {
    const [network, model] = [await home.find(Network, 'risk'), await home.find(Model, 'risk')];
    expect([condition(network, 'Ready'), condition(model, 'Ready')]).toMatchObject(Array(2).fill({ status: 'True' }));
    const { out } = await home.done('predict', 'risk', '--file', tableOf(owner), '-o', 'json');
    return {
      agreement: network!.status!.agreement,
      keys: [(await home.status(SEAT)).peerId, (await home.find(ValidatorNode, SEAT))!.status!.stake!.publicKey],
      uid: model!.metadata.uid,
      versions: [model!.status!.servedVersion!.cid, model!.status!.version!.cid],
      predictions: JSON.parse(out).predictions,
    };
  });

test.runIf(hasHistory())(
  'a signed study keeps its agreement, its result and its report while its sites upgrade',
  async () => {
    const [north, south] = [await previousHome(), await previousHome()];
    for (const { remove } of [north, south]) onTestFinished(remove);
    const mail = north.current.folder;
    for (const { previous, current } of [north, south]) previous.workingFolder = current.workingFolder = mail;
    await runStudy(north.previous, south.previous);
    const before = { north: await stateOf(north.previous, 'north'), south: await stateOf(south.previous, 'south') };
    expect(before.south.predictions.length).toBeGreaterThan(100);

    await north.upgrade([SEAT]);
    expect(await stateOf(north.current, 'north')).toMatchObject(before.north);
    expect(await stateOf(south.previous, 'south')).toMatchObject(before.south);
    await south.upgrade([SEAT]);
    expect(await stateOf(south.current, 'south')).toMatchObject(before.south);

    const reportIn = async (file: string) => JSON.parse(await readFile(join(mail, file), 'utf8'));
    for (const file of ['risk-report.html', 'risk-report.json']) await south.current.done('network', 'verify', file);
    const { proven, pooled, measured } = await reportIn('risk-report.json');
    await eventually('a new report with the same results', 120, async () => {
      await north.current.done('network', 'report', '--out', 'again.html');
      const again = await reportIn('again.json');
      expect(again).toMatchObject({ proven, pooled });
      expect(again.measured.models[0].rounds).toMatchObject(measured.models[0].rounds);
      return true;
    });
    await south.current.done('network', 'verify', 'again.html');

    // The keys and the files are all that a further experiment needs.
    const experiment = ['network', 'experiment', '--set', 'learning.localSteps=20', '--yes'];
    const ends = await Promise.all([north, south].map(({ current }) => current.done(...experiment)));
    const [ours, theirs] = ends.map(({ out }) => resultIn(out));
    expect([ours, theirs]).toEqual([expect.any(String), ours]);
  },
);
