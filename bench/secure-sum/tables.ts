/**
 * The same study with and without masks, from the same first weights and with the same batches.
 * A control shows what a difference in the last bit does to plain rounds: it has the next learning rate that 32 bits can hold.
 */

import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CommonRoundsStatus, TrainingSpec } from '../../src/api/index.ts';
import { processIo } from '../../src/cli/io.ts';
import { suggestSpec } from '../../src/cli/network/own-table.ts';
import { agreedSpecOf } from '../../src/network/joint/index.ts';
import { freePort } from '../../test/free-port.ts';
import { withLocalFields } from '../../test/unit/network/joint/signed-spec.ts';
import { temporaryFolder } from '../code-speed/setting.ts';
import { grid } from '../figures.ts';
import { Fleet } from '../learning/processes/fleet.ts';
import { refuse } from '../parts.ts';
import { tensorsOfVersion } from '../skewed/code-model.ts';

/** FedAvg without limits or defences, which masks do not have either. */
export const PLAIN = { commonRounds: { maxShare: '1' }, clip: 'none' };
export const WITH_MASKS = { commonRounds: {}, secureSum: true };

/** The optimizer of the preset, whose rate is 0.05. */
const NUDGED = { name: 'sgd', learningRate: '0.050000004', momentum: '0.9', weightDecay: '0.01' };

const LOOK_MS = 500;
const LIMIT_MS = 900_000;

interface Shown {
  readonly commonRounds?: CommonRoundsStatus;
  readonly best?: { readonly cid: string };
  readonly certified?: { readonly cid: string };
}

export async function compareOnTables(
  files: readonly string[],
  label: string,
  seeds: readonly number[],
): Promise<string> {
  const [file = refuse('Give a table for each owner. See --help.')] = files;
  const suggested = await suggestSpec({ file, label, missing: 'fill' }, processIo());
  const rows: string[][] = [];
  for (const seed of seeds) {
    const run = (learning: object) => train(files, { ...suggested, learning }, seed);
    const [plain, masked] = [await run(PLAIN), await run(WITH_MASKS)];
    const control = await run({ ...PLAIN, optimizer: NUDGED });
    const both = (of: (rounds: CommonRoundsStatus) => unknown): string => `${of(plain.rounds)}, ${of(masked.rounds)}`;
    const difference = (which: 'best' | 'last', other = masked): string =>
      plain[which]
        .reduce((most, one, at) => Math.max(most, Math.abs(one - (other[which][at] ?? Number.NaN))), 0)
        .toExponential(0);
    rows.push([
      ...[String(seed), both(({ round }) => round), both(({ best }) => best?.round), both(({ best }) => best?.loss)],
      ...[difference('best'), difference('last'), difference('last', control)],
    ]);
  }
  return grid(
    [
      'seed',
      'rounds: plain, masked',
      'best round',
      'its loss',
      'best weights differ by',
      'last weights',
      'of the control',
    ],
    rows,
  );
}

async function train(files: readonly string[], written: object, seed: number) {
  await using folder = await temporaryFolder();
  const spec = TrainingSpec.parse(withLocalFields(agreedSpecOf(written).spec, { serving: { version: 'best' } }));
  const model = { uid: `seed-${seed}`, name: 'study', generation: 1, probeSeed: seed, spec };
  const signal = AbortSignal.timeout(LIMIT_MS);
  const places = { folder: folder.path, mounts: folder.path, ownData: (at: number) => resolve(files[at] ?? '') };
  const ports: number[] = [];
  while (ports.length < files.length) ports.push(await freePort());
  const listen = (at: number): string => `/ip4/127.0.0.1/tcp/${ports[at]}`;
  await using fleet = await Fleet.start({
    ...places,
    listen,
    validators: files.length,
    areOwners: true,
    model,
    signal,
  });
  await fleet.amend(model, [{ model: model.uid, index: 0, of: 1, holders: [] }]);
  fleet.go();
  for (const [first] = fleet.validators; ; await sleep(LOOK_MS, undefined, { signal })) {
    const { models } = (await (await fetch(`${first?.url}/status`)).json()) as { models: readonly Shown[] };
    const { commonRounds: rounds, best, certified: last } = models[0] ?? {};
    if (!rounds?.final || best === undefined || last === undefined) continue;
    const weightsOf = async (cid: string): Promise<number[]> =>
      (await tensorsOfVersion(first?.blocksUrl, cid)).tensors.flatMap(({ data }) => [...data]);
    return { rounds, best: await weightsOf(best.cid), last: await weightsOf(last.cid) };
  }
}
