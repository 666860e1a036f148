/** `murmur simulate`: trains a script or a Flower app at several sites on this machine, without a cluster. */
import { mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { rankedMetricOf, secureSumProblem, type TrainingSpec } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { compiledFolder } from '../../client/folders.ts';
import { printable } from '../../client/pod/exchange.ts';
import {
  type Figures,
  simulate as run,
  type Simulated,
  type SimulationOptions,
  SiteFailedError,
} from '../../validator/code/simulation/index.ts';
import { checkTrackers, commonCurveOf, type Tracker, writeCurves } from '../curves/trackers.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { jsonText } from '../render/json.ts';
import { resultLines, resultOf } from '../simulate/result.ts';
import { runSite } from '../simulate/site-process.ts';
import { checkFolder, writeResult } from '../simulate/write-result.ts';
import { localSpecOf, newSecret } from '../train/code/local-run.ts';
import { type CodeFlags, codeNameOf, withScoreAsBest } from '../train/code/new-model.ts';
import { withNodeNames } from '../train/code/node-config.ts';
import { packFolder } from '../train/code/prepare.ts';
import { checkPrivacyFlag } from '../train/code/privacy.ts';
import { withRoot } from '../train/code/project-root.ts';
import { findPython } from '../train/code/python.ts';
import type { CodeSource } from '../train/code/source.ts';

export interface SimulateFlags extends CodeFlags, OutputFlags {
  readonly sites: number;
  readonly owners?: number;
  readonly out?: string;
  readonly curves?: readonly Tracker[];
}

/** Each is a process on this machine. */
const MAX_SITES = 16;
/** The longest that a Model allows, so that a debugger can wait. */
const ROUND_TIMEOUT_MS = 86_400_000;

type Curves = ReadonlyMap<string, Map<number, Figures>>;

export async function simulate(found: CodeSource, given: SimulateFlags, io: Io): Promise<void> {
  const flags = withScoreAsBest(given);
  const names = namesOf(flags);
  checkPrivacyFlag(undefined, flags);
  const nodeConfig = withNodeNames(flags.nodeConfig, names);
  const spec = localSpecOf({ roundTimeout: ROUND_TIMEOUT_MS, ...flags, nodeConfig });
  const name = codeNameOf(found);
  const shown = flags.out ?? `./${name}-simulated`;
  const out = resolve(io.folder, shown);
  await checkFolder(out, shown);
  const source = await withRoot(found, { given: flags.root, workingFolder: io.folder });
  const python = await findPython(flags.python, io);
  await checkTrackers(python, flags.curves, io);
  const { bytes: archive } = await packFolder(source, io);
  const ranks = (flags.processes ?? 1) > 1 ? ['--processes', String(flags.processes)] : [];
  const words = [...ranks, source.entry, ...(flags.scriptArguments ?? [])];
  const [areOwners, secret] = [flags.owners !== undefined, newSecret()];
  const secretOf = (site: string): string => (areOwners ? `${secret}/${site}` : secret);
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'murmuration-')));
  const processes = { source, archive, python, words, sites: names.length, folder, secretOf };
  // The threads of the learners would compile their modules anew, which takes longer than a small run.
  process.env.NODE_COMPILE_CACHE ??= compiledFolder(io.env);
  const curves: Curves = new Map(names.map((site) => [site, new Map()]));
  const options: SimulationOptions = {
    ...{ names, areOwners, folder },
    // The uid gives the seed, so two simulations of a script begin alike.
    model: { uid: 'simulation', name, generation: 1, probeSeed: 0, spec },
    runCode: (site, access, signal) => runSite(processes, site, access, { ...io, signal }),
    onRound(site, round, rounds, figures) {
      // The rounds begin again if a frozen tensor has changed.
      if (round === 0) curves.get(site)?.clear();
      if (curves.get(site)?.has(round)) return;
      curves.get(site)?.set(round, figures);
      const line = roundLine(curves, round, rounds, spec);
      if (line !== undefined) io.note(line);
    },
  };
  try {
    const simulated = await run(options, io.signal).catch((error: unknown) => explain(error, python, io));
    const result = resultOf(spec, simulated);
    const json = jsonText('SimulationResult', { model: name, folder: out, ...result.fields });
    await writeResult(out, simulated, folder, json);
    const written = await writeCurves(
      python,
      flags.curves,
      { name, out, curves: allCurves(spec, simulated, curves) },
      io,
    );
    io.out.write(flags.output === 'json' ? json : `${[...resultLines(result, shown), ...written].join('\n')}\n`);
    if (result.mismatch !== undefined) throw failed(result.mismatch, 'Correct the code, and run this again.');
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** @throws CommandError */
function namesOf({ sites, owners, secureSum }: SimulateFlags): readonly string[] {
  const count = owners ?? sites;
  if (count > MAX_SITES) throw usageError(`At most ${MAX_SITES} sites can be simulated.`, 'Name fewer.');
  if (secureSum && secureSumProblem(owners) !== undefined)
    throw usageError('--secure-sum needs three owners or more.', 'Add --owners 3.');
  return Array.from({ length: count }, (_, at) => `site-${at}`);
}

/** Once all sites have measured a round: the figure that chooses the best one, at each of them. */
function roundLine(curves: Curves, round: number, rounds: number | undefined, spec: TrainingSpec): string | undefined {
  const all = [...curves.values()].map((curve) => curve.get(round));
  if (round === 0 || all.includes(undefined)) return undefined;
  const metric = rankedMetricOf(spec);
  const values = all.map((figures) => figures?.[metric]?.toPrecision(4) ?? '-');
  const figures = values.every((one) => one === '-') ? '' : `  ${printable(metric)} ${values.join('  ')}`;
  return `round ${round}${rounds === undefined ? '' : ` of ${rounds}`}${figures}`;
}

const allCurves = (spec: TrainingSpec, { history }: Simulated, curves: Curves) => ({
  ...commonCurveOf(history, spec),
  ...Object.fromEntries(
    [...curves].map(([site, curve]) => [site, [...curve].map(([step, metrics]) => ({ step, metrics }))]),
  ),
});

function explain(error: unknown, python: string, io: Io): never {
  if (io.signal.aborted) throw failed('Interrupted. Nothing was written.');
  if (!(error instanceof SiteFailedError)) throw error;
  throw failed(
    printable(`${error.site}: ${error.message.replace(' Only the log of the code has its text.', '')}`),
    `Correct that, and run this again. It ran with ${python}; --python names another one.`,
  );
}
