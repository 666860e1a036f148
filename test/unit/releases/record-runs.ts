/**
 * Writes recorded/VERSION/runs for the release that this checkout is. It trains a script and a table twice on an embedded cluster, and
 * keeps their histories, run records and pulled folders. It also records the code protocol and the API of the Python package.
 * Run it once for each release, in the project's folder: node test/unit/releases/record-runs.ts
 */

import { execFileSync } from 'node:child_process';
import { cp, glob, mkdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { releaseVersion } from '../../../src/client/folders.ts';
import { seeded } from '../../../src/lib/base/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { torchPython } from '../../code/python.ts';
import { eventually, Home } from '../../scenario/cluster.ts';
import { converse, MODELS, readRecords, runsOf } from './observe-runs.ts';

const SCRIPT = `"""Learns to halve what its frozen layer doubles."""

import torch

import murmuration

model = torch.nn.Sequential(torch.nn.Linear(1, 1, bias=False), torch.nn.Linear(1, 1, bias=False))
model[0].requires_grad_(False).weight.fill_(2)
torch.nn.init.zeros_(model[1].weight)


def loss() -> torch.Tensor:
    return (model(torch.ones(1))[0] - 1) ** 2


if __name__ == "__main__":
    optimizer = torch.optim.SGD(model.parameters(), lr=0.004)
    murmuration.join(model, optimizer, evaluate=lambda: {"loss": loss()}, rounds=2)
    while True:
        optimizer.zero_grad()
        loss().backward()
        optimizer.step()
`;
const ANSWERS = 'import murmuration; print(murmuration.TableModel("pulled-table").predict_proba("rows.csv").tolist())';

/** A number with gaps, a category and a date. */
function ordersCsv(count: number): string {
  const random = seeded(1);
  const rows = Array.from({ length: count }, (_, row) => {
    const [weight, carrier] = [Math.round(1000 * random()), random() < 0.5 ? 'ship' : 'rail'];
    const isLate = weight + 300 * random() > (carrier === 'ship' ? 500 : 800);
    return [row % 9 ? weight : '', carrier, `2024-03-${10 + Math.floor(20 * random())}`, isLate ? 'late' : 'punctual'];
  });
  return `${['weight,carrier,day,outcome', ...rows].join('\n')}\n`;
}

const release = releaseVersion();
const folder = runsOf(release);
const python = await torchPython();
const writeJson = (name: string, value: object) =>
  writeFile(join(folder, name), `${JSON.stringify(value, undefined, 2)}\n`);
const env = { PYTHONPATH: join(process.cwd(), 'python') };
const printed = (...words: readonly string[]) => execFileSync(python, words, { cwd: folder, env });

async function trainTwice(home: Home): Promise<void> {
  const [script, table] = [join(folder, 'code/train.py'), join(home.folder, 'table.csv')];
  await mkdir(join(folder, 'code'));
  await writeFile(script, SCRIPT);
  for (const run of [1, 2]) {
    await home.done('train', script, '--python', python, '--config', `run=${run}`);
    await writeFile(table, ordersCsv(600 * run));
    await home.done('train', table, '--label', 'outcome', '--yes');
  }
}

async function recordModel(home: Home, name: string): Promise<void> {
  await home.done('pull', name, '--out', join(folder, `pulled-${name}`));
  const { uid } = (await home.find(Model, name))!.metadata;
  const records = await eventually(`an earlier version of ${name}`, 60, async () => {
    for await (const file of glob(join(home.folder, `cache/*/pods/claims/**/models/${uid}/{history.json,run}`)))
      await cp(file, join(folder, 'models', name, basename(file)));
    const read = await readRecords(release, name);
    return read.history.earlier.length > 0 && read;
  });
  await writeJson(`records-${name}.json`, records);
}

// It fails if the release has been recorded already.
await mkdir(join(folder, '..'), { recursive: true });
await mkdir(folder);
await writeJson('code-protocol.json', await converse());
await writeFile(join(folder, 'python-api.json'), printed(join(env.PYTHONPATH, 'tests/public_api.py')));
const home = await Home.make();
try {
  await trainTwice(home);
  for (const name of MODELS) await recordModel(home, name);
} finally {
  await home.remove();
}
await writeFile(join(folder, 'rows.csv'), ordersCsv(10));
await writeFile(join(folder, 'answers.json'), printed('-c', ANSWERS));
