/** A Model that `murmur train` has created, so that it has a gate and comes to rest after each export. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Existing, Pod } from '../../../../src/lib/kube/index.ts';
import { patient } from '../../../time-limits.ts';
import type { End, Home } from '../../cluster.ts';
import { WatchedModel } from '../watched-model.ts';
import { slowDiskTemplate } from './slow-disk.ts';
import type { Subject } from './subjects.ts';

export interface Reply {
  readonly pod: string;
  /** 0 if there was no response. */
  readonly status: number;
  /** The CID of the version that has answered, or `training`. */
  readonly version: string | undefined;
  readonly text: string;
}

export class GatedLife extends WatchedModel {
  readonly isEndless = false;
  readonly subject: Subject;
  /** While this file exists, all disks are slow. */
  readonly slowFlag: string;
  readonly replicas = { flock: 2, web: 0 };
  /** The last good export. */
  goodFile = '';
  /** The digest of the data whose version must answer. */
  expectedData: string | undefined;
  /** Whether validators or their keys have changed since the last export. */
  hasNewVoters = false;
  #exports = 0;

  constructor(home: Home, seed: number, subject: Subject) {
    super(home, seed);
    this.subject = subject;
    this.slowFlag = join(home.folder, 'slow-disk');
  }

  get name(): string {
    return 'loans';
  }

  get fleets(): string {
    const spec = { storage: { size: '256Mi' }, podTemplate: slowDiskTemplate(this.slowFlag) };
    const fleet = (name: keyof GatedLife['replicas'], role: string): string =>
      JSON.stringify({
        apiVersion: 'murmuration.dev/v1alpha1',
        kind: 'ValidatorFleet',
        metadata: { name },
        spec: { replicas: this.replicas[name], template: { spec: { ...spec, role } } },
      });
    return [fleet('flock', 'validator'), fleet('web', 'server')].join('\n---\n');
  }

  /** Writes a new export, and runs `murmur train` with it. */
  async train(quality: 'good' | 'bad', ...flags: readonly string[]): Promise<End> {
    const file = join(this.home.folder, `${quality}-${++this.#exports}.${this.subject.extension}`);
    await writeFile(file, this.subject.exportOf(quality, this.random));
    if (quality === 'good') this.goodFile = file;
    this.hasNewVoters = false;
    return this.command('train', file, '--name', this.name, '--timeout', `${patient(180)}s`, ...flags);
  }

  /** Sends one request, and never repeats it. Pods of the embedded cluster have addresses of loopback. */
  async ask({ metadata, status }: Existing<Pod>): Promise<Reply> {
    const { path, body } = this.subject.request(this.name);
    try {
      const response = await fetch(`http://${status!.podIP}:8080${path}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
        signal: AbortSignal.timeout(patient(120_000)),
      });
      const version = response.headers.get('murmuration-version') ?? undefined;
      return { pod: metadata.name, status: response.status, version, text: await response.text() };
    } catch (error) {
      return { pod: metadata.name, status: 0, version: undefined, text: String(error) };
    }
  }
}
