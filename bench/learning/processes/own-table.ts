import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { parse } from 'yaml';
import { TrainingSpec } from '../../../src/api/index.ts';
import type { TrainingModel } from '../../../src/network/membership/index.ts';
import { grid } from '../../figures.ts';
import { refuse } from '../../parts.ts';
import { evaluate, exportData } from './data.ts';
import { Fleet } from './fleet.ts';
import { installPython } from './install-python.ts';
import { MIN_WAIT_MS, NEVER } from './runs.ts';

const VALIDATORS = 4;
const CLAIM = 'table';
const UPDATES = 200;
const SCIKIT_LEARN = { name: 'scikit-learn', version: '1.9.1', modules: 'sklearn.linear_model' } as const;

export interface OwnTableOptions {
  /** Path of the data file. */
  readonly data: string | undefined;
  /** The section `data` of a Model without `source`, as YAML. */
  readonly fields: string | undefined;
  /** Updates per validator. */
  readonly updates: number | undefined;
  readonly minutes: number;
  readonly log: (line: string) => void;
}

/** Trains a table with validators in separate processes, and with scikit-learn's logistic regression on the same rows. */
export async function ownTable({ data, fields, updates = UPDATES, minutes, log }: OwnTableOptions): Promise<void> {
  if (data === undefined || !existsSync(data)) return refuse('Part table needs --data with the path of a file.');
  const model = modelOf(basename(data), fields);
  const signal = AbortSignal.timeout(minutes * 60_000);
  const folder = await mkdtemp(join(tmpdir(), 'murmuration-table-'));
  const mounts = join(folder, 'mounts');
  try {
    const place = join(mounts, 'claim', CLAIM);
    const { labels } = model.spec.data;
    for (const file of [basename(data), ...(labels === undefined ? [] : [labels.file])])
      cpSync(join(dirname(data), file), join(place, file));
    const accuracies = await learn(model, { folder: join(folder, 'fleet'), mounts, updates, signal });
    const exported = await exportData(model, 1, mounts, folder, signal);
    const rows = exported.test.length + (exported.parts[0]?.length ?? 0);
    const other = logisticRegression(exported, join(folder, 'logistic.json'));
    const head = ['table', 'rows', 'held out', `${VALIDATORS} validators, lowest`, 'logistic regression'];
    const numbers = [Math.min(...accuracies), other].map((accuracy) => accuracy.toFixed(3));
    log(grid(head, [[basename(data), String(rows), String(exported.test.length), ...numbers]]));
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 });
  }
}

function modelOf(path: string, fields: string | undefined): TrainingModel {
  const given: unknown = fields === undefined ? {} : parse(fields);
  const found = TrainingSpec.safeParse({
    network: 'bench',
    data: { source: { claim: { claimName: CLAIM, path } }, ...(given as object) },
    learning: { waitMilliseconds: MIN_WAIT_MS },
    versions: { everyAge: NEVER },
  });
  if (!found.success) {
    const [issue] = found.error.issues;
    return refuse(`--fields is not the section data of a Model: ${issue?.path.join('.')}: ${issue?.message}`);
  }
  const uid = 'b8a7c0de-0000-4000-8000-00000000be9d';
  return { uid, name: 'table', generation: 1, probeSeed: 7, spec: found.data };
}

interface LearnOptions {
  readonly folder: string;
  readonly mounts: string;
  readonly updates: number;
  readonly signal: AbortSignal;
}

/** The accuracy of each validator on the held-out rows. */
async function learn(model: TrainingModel, { updates, ...where }: LearnOptions): Promise<readonly number[]> {
  mkdirSync(where.folder);
  await using fleet = await Fleet.start({ validators: VALIDATORS, model, ...where });
  fleet.go(updates);
  await fleet.finished();
  await fleet.stop();
  const found = await evaluate(model, await fleet.snapshots(), where.mounts, where.signal);
  return found.map(({ accuracy }) => accuracy);
}

function logisticRegression(rows: object, config: string): number {
  writeFileSync(config, JSON.stringify(rows));
  const script = join(import.meta.dirname, '..', 'logistic.py');
  return Number(execFileSync(installPython(SCIKIT_LEARN), [script, config], { encoding: 'utf8' }));
}
