/** Clusters that releases before the last one have created, with their CRDs, operator, objects and volumes. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { releaseVersion } from '../../src/client/folders.ts';
import { hasHistory, unpack } from '../unit/releases/sources.ts';
import { eventually, Home } from './cluster.ts';
import { checkStatus } from './life/checks.ts';
import { Life } from './life/life.ts';
import { upgradeAndRollBack } from './upgrade.ts';

test.runIf(hasHistory())(
  'a cluster of 0.4.0 keeps its keys, weights, upload, adapter, server and worker in an upgrade and a rollback',
  () => upgradeAndRollBack('0.4.0'),
);

test.runIf(hasHistory())(
  'a cluster of 0.3.0 keeps its keys, weights and settings in an upgrade and a rollback',
  async () => {
    const home = await Home.make();
    onTestFinished(() => home.remove());
    const previous = new Home(home.folder, join(await unpack('0.3.0', join(home.folder, 'release')), 'cli/main.ts'));
    const life = new Life(previous, 1);
    const manifest = join(home.folder, 'life.yaml');
    await writeFile(manifest, life.manifest);

    const run = async (program: Home, release: string) => {
      await program.done('up', '--cluster', 'embedded', '--manifest', manifest);
      const validators = await eventually(`all validators to train with ${release}`, 180, async () => {
        const pods = (await life.endpoints()).filter(({ spec }) =>
          spec?.containers[0]?.image?.includes(`:${release}-`),
        );
        const all = await Promise.all(pods.map(({ metadata }) => previous.status(metadata.name)));
        return all.filter(({ models }) => models[0]?.startedFrom).length === life.written.replicas && all;
      });
      await checkStatus(life);
      const { metadata, spec } = await life.model();
      return {
        lasting: { uid: metadata.uid, spec, peerIds: validators.map(({ peerId }) => peerId) },
        starts: validators.map(({ models }) => models[0]?.startedFrom),
      };
    };

    const { lasting } = await run(previous, '0.3.0');
    onTestFinished(() => previous.client.close());
    for (const [program, release] of [
      [home, releaseVersion()],
      [previous, '0.3.0'],
    ] as const) {
      const after = await run(program, release);
      expect(after.lasting, release).toEqual(lasting);
      // One validator may have voted on a height just above its own age, and then goes on from that version.
      expect(after.starts, release).toContain('checkpoint');
      expect(after.starts, release).not.toContain('scratch');
    }
  },
);
