import { withConnection } from '../../client/cluster/connection.ts';
import { failed } from '../../client/errors.ts';
import { isCheckout } from '../../client/folders.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';
import { choose } from '../up/choose-cluster.ts';
import { embeddedSteps } from '../up/embedded-steps.ts';
import { follow } from '../up/follow.ts';
import { upSteps } from '../up/helm-steps.ts';
import { type ManifestObject, readManifest } from '../up/manifest.ts';
import { nextText, resumeText } from '../up/next-commands.ts';
import { readSettings, type SettingFlags, toolOptions } from '../up/settings.ts';
import { runSteps } from '../up/show-steps.ts';

/** Flags of `murmur up`. */
export interface UpFlags extends SettingFlags, OutputFlags {
  /** How long to wait without progress, milliseconds. */
  readonly timeout: number;
}

/**
 * Creates a cluster, installs the operator, applies the manifest and waits until all validators serve the model. Everything keeps
 * running after a timeout or Ctrl-C.
 */
export async function up(flags: UpFlags, io: Io): Promise<void> {
  const requested = readSettings(flags, io);
  const objects = await readManifest(requested.manifest);
  const abort = new AbortController();
  const signal = AbortSignal.any([io.signal, abort.signal]);
  const settings = await choose(requested, flags, io, toolOptions(io, signal));
  const { steps, outcome } =
    settings.cluster === 'embedded'
      ? embeddedSteps({ ...settings, setsProxies: true }, objects, io, signal)
      : upSteps(settings, flags, objects, io, signal);
  try {
    await runSteps(steps, io, (reason) => abort.abort(reason));
    const { cluster, kubectl, image, changed } = await outcome;
    if (!changed) io.err.write('Everything was already up to date.\n');
    const reach = flags.namespace === undefined ? cluster : { ...cluster, namespace: flags.namespace };
    await withConnection(reach, io, async (connection) => {
      const state = await follow(connection, { ...objectNamesOf(objects), image, timeout: flags.timeout }, io);
      const { namespace } = connection;
      const situation = { ...settings, reach, kubectl, namespace, state, env: io.env, isCheckout: isCheckout() };
      const next = nextText(situation);
      io.err.write(`${next.join('\n')}\n`);
      if (flags.output === 'json') printJson(io.out, 'FleetState', state);
    });
  } catch (error) {
    if (!io.signal.aborted) throw error;
    throw failed('Interrupted. What was started keeps running.', resumeText({ ...requested, ...flags }, io.folder));
  }
}

function objectNamesOf(objects: readonly ManifestObject[]) {
  const named = (kind: string): readonly string[] =>
    objects
      .filter((one) => one.kind === kind && one.apiVersion.startsWith('murmuration.dev/'))
      .map((one) => one.metadata.name);
  return { models: named('Model'), fleets: named('ValidatorFleet'), nodes: named('ValidatorNode') };
}
