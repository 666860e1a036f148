/** The steps of `up` in an embedded cluster: no Docker, no image, no Helm. */

import { dirname } from 'node:path';
import { connect, useConnection } from '../../client/cluster/connection.ts';
import { loadKubeConfig } from '../../client/cluster/find-kubeconfig.ts';
import { dataFolder } from '../../client/data-folder.ts';
import { isCheckout } from '../../client/folders.ts';
import { clusterPaths } from '../cluster/embedded-paths.ts';
import { ensureProcess, type Started } from '../cluster/embedded-process.ts';
import { ownImage } from '../cluster/own-image.ts';
import { runningProcess } from '../cluster/process-record.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { resourceWarning } from './check-machine.ts';
import type { Applied, ManifestObject } from './manifest.ts';
import { installOperator, operatorReady } from './operator-pod.ts';
import { findProgram, type Settings } from './settings.ts';
import { manifestStep, type Outcome, step } from './shared-steps.ts';
import type { Step } from './show-steps.ts';

/** Returns the steps in the order in which they are shown, and their outcome. */
export function embeddedSteps(
  settings: Pick<Settings, 'name'> & { readonly setsProxies?: boolean },
  objects: readonly ManifestObject[],
  io: Io,
  signal: AbortSignal,
): { readonly steps: readonly Step[]; readonly outcome: Promise<Outcome> } {
  const paths = clusterPaths(settings.name, io.env);
  const flags: ClusterFlags = { kubeconfig: paths.kubeconfig, namespace: 'default' };
  const processIo = { env: io.env, now: io.now, wait: io.wait, signal };
  const cluster = Promise.withResolvers<Started>();
  const operator = Promise.withResolvers<'installed' | 'upgraded' | 'unchanged'>();
  const changes = Promise.withResolvers<readonly Applied[]>();
  const image = ownImage();

  const steps: readonly Step[] = [
    step('tools', [], io, signal, async (_options, begin) => {
      // tools/up.sh may have installed them before this program could run. It passes its start time.
      const since = Number(io.env.MURMURATION_SINCE);
      if (since > 0) begin(since * 1000);
      return `node ${process.versions.node}${isCheckout() ? ', npm packages' : ''}`;
    }),
    step('cluster', [cluster], io, signal, async ({ say = () => undefined }, _begin, note) => {
      const short = (await runningProcess(paths)) === undefined ? resourceWarning(objects) : undefined;
      if (short !== undefined) note(short);
      const started = await ensureProcess(paths, image, processIo, say, settings.setsProxies);
      cluster.resolve(started);
      if (started.unit !== undefined && dirname(clusterPaths(paths.name, io.env).folder) !== dataFolder(io.env))
        note(`${started.unit} keeps the keys in the cache. To move them, run \`murmur systemd\` and its commands.`);
      const state = {
        created: '',
        restarted: '; restarted with its data',
        upgraded: '; updated to this version',
        reconfigured: '; restarted with the proxies of this shell',
        unchanged: '',
      }[started.outcome];
      const runner = started.unit === undefined ? '' : `; run by ${started.unit}`;
      return `embedded (on this machine; pods are not isolated)${runner}${state}`;
    }),
    step('operator', [operator], io, signal, async (_options, begin) => {
      await cluster.promise;
      begin();
      return useConnection(connect(await loadKubeConfig(flags, io), 'default', signal), async (connection) => {
        const done = await installOperator(connection.client, image, processIo);
        await operatorReady(connection.client, processIo);
        operator.resolve(done);
        return done === 'upgraded' ? 'running, updated' : 'running';
      });
    }),
    manifestStep(objects, changes, io, signal, async () => {
      await operator.promise;
      return flags;
    }),
  ];
  const outcome = Promise.all([cluster.promise, operator.promise, changes.promise]).then(
    ([{ outcome: started }, done, applied]): Outcome => ({
      cluster: flags,
      kubectl: findProgram('kubectl', io.env),
      image,
      changes: applied,
      changed: started !== 'unchanged' || done !== 'unchanged' || applied.some(({ change }) => change !== 'unchanged'),
    }),
  );
  outcome.catch(() => undefined); // The step reports the failure.
  return { steps, outcome };
}
