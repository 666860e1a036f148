/**
 * Writes recorded/VERSION/study for the release that this checkout is. It runs a study of two sites, and keeps the files that they
 * mail, the report, the traffic and the rounds of a seat, and a pulled model with a mapping.
 * Run it once for each release, in the project's folder: node test/unit/releases/record-study.ts
 */
import { execFileSync } from 'node:child_process';
import { cp, glob, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { releaseVersion } from '../../../src/client/folders.ts';
import { numpyPython } from '../../code/python.ts';
import { Home } from '../../scenario/cluster.ts';
import { runStudy, tableOf } from '../../scenario/upgrade/study.ts';

const ANSWERS = 'import murmuration; print(murmuration.TableModel("risk").predict_proba("rows.csv").tolist())';

const folder = join(import.meta.dirname, 'recorded', releaseVersion(), 'study');
// It fails if the release has been recorded already.
await mkdir(folder);
const [north, south] = [await Home.make(), await Home.make()];
try {
  for (const home of [north, south]) home.workingFolder = folder;
  await runStudy(north, south);
  await south.done('pull', 'risk');
  for await (const file of glob(
    join(north.folder, 'cache/*/pods/claims/*/validator/{traffic.json,models/*/rounds.json}'),
  ))
    await cp(file, join(folder, basename(file)));
} finally {
  for (const home of [north, south]) await home.remove();
}
await writeFile(join(folder, 'rows.csv'), `${(await readFile(tableOf('south'), 'utf8')).split('\n', 11).join('\n')}\n`);
const env = { PYTHONPATH: resolve('python') };
await writeFile(join(folder, 'answers.json'), execFileSync(await numpyPython(), ['-c', ANSWERS], { cwd: folder, env }));
