/** A Model and its fleet in an embedded cluster, as their user and a client see them. */
import { Model } from '../../../src/operator/kinds.ts';
import { patient } from '../../time-limits.ts';
import type { Home } from '../cluster.ts';
import { csvOf, freshRows, type Row } from './table.ts';
import { WatchedModel } from './watched-model.ts';

export const TEST_ROWS = 300;
export const VOLUME_BYTES = 64 * 2 ** 20;
const apiVersion = 'murmuration.dev/v1alpha1';

export interface Answer {
  readonly predictions: readonly (readonly number[])[];
  readonly classes: readonly string[];
  /** Without a CID, the weights in training have answered. */
  readonly version: { readonly cid?: string; readonly age: number };
}

export class Life extends WatchedModel {
  readonly isEndless = true;
  /** Rows that no export has. */
  readonly unseen: readonly Row[];
  /** What the user has written last. */
  written: {
    readonly name: string;
    readonly rows: readonly Row[];
    readonly replicas: number;
    readonly learningRate: string;
    readonly batchSize?: number;
    readonly from?: object | undefined;
  };

  constructor(home: Home, seed: number) {
    super(home, seed);
    this.unseen = freshRows(1000, this.random);
    this.written = { name: 'coins', rows: freshRows(900, this.random), replicas: 2, learningRate: '0.05' };
  }

  get name(): string {
    return this.written.name;
  }

  get manifest(): string {
    const { name, rows, replicas, learningRate, batchSize, from } = this.written;
    // With 8 bits, the first exchange would round the restored weights, and move the answers of a steep model by a tenth.
    const compression = from && { bits: 32 };
    const model = {
      architecture: { from },
      data: { source: { configMap: { name: 'rows' } }, label: 'label', split: { testRows: TEST_ROWS } },
      learning: {
        localSteps: 40,
        earlyStopping: { enabled: false },
        batchSize,
        optimizer: { learningRate },
        compression,
      },
      versions: { everyAge: 400, minimumVoters: 1 },
      shards: { replicas: 1 },
    };
    const fleet = { replicas, template: { spec: { storage: { size: String(VOLUME_BYTES) } } } };
    return [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data: { 'data.csv': csvOf(rows) } },
      { apiVersion, kind: 'Model', metadata: { name }, spec: model },
      { apiVersion, kind: 'ValidatorFleet', metadata: { name: 'flock' }, spec: fleet },
    ]
      .map((object) => JSON.stringify(object))
      .join('\n---\n');
  }

  /** A Model with a new name replaces the old one. */
  async apply(change: Partial<Life['written']>): Promise<void> {
    const { name } = this.written;
    this.written = { ...this.written, ...change };
    await this.home.apply(this.manifest);
    if (this.written.name !== name) await this.home.client.delete(Model, { namespace: 'default', name });
  }

  /** Sends one request to each endpoint, and never repeats it. Pods of the embedded cluster have addresses of loopback. */
  async ask(rows: readonly Row[], version?: number): Promise<readonly Answer[]> {
    const route = `${this.written.name}${version === undefined ? '' : `/versions/${version}`}:predict`;
    const body = JSON.stringify({ instances: rows.map(({ features }) => features) });
    const pods = await this.endpoints();
    if (pods.length === 0) throw new Error('the Service has no endpoint');
    return Promise.all(
      pods.map(async ({ metadata, status }) => {
        const signal = AbortSignal.timeout(patient(60_000));
        const response = await fetch(`http://${status!.podIP}:8080/v1/models/${route}`, {
          method: 'POST',
          body,
          signal,
        });
        if (!response.ok) throw new Error(`${metadata.name} answered ${response.status}: ${await response.text()}`);
        return (await response.json()) as Answer;
      }),
    );
  }
}
