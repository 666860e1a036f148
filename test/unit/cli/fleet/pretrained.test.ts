import { describe, expect, it } from 'vitest';
import { Model } from '../../../../src/api/index.ts';
import { checkModels } from '../../../../src/cli/doctor/check-models.ts';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { chooseMetrics } from '../../../../src/cli/plot/choose-metrics.ts';
import { fleetText } from '../../../../src/cli/render/fleet.ts';
import { follow } from '../../../../src/cli/up/follow.ts';
import { nextText } from '../../../../src/cli/up/next-commands.ts';
import type { Connection } from '../../../../src/client/cluster/connection.ts';
import type { Listed } from '../../../../src/client/cluster/list.ts';
import { viewOf } from '../../../../src/ui/view.ts';
import { fakeIo } from '../fake-io.ts';
import { condition, convergedModel, model, now, readyNode } from './objects.ts';

const pin = {
  commit: '1110a243fdf4706b3f48f1d95db1a4f5529b4d41',
  license: 'apache-2.0',
  files: [{ path: 'config.json', bytes: 1, digest: `gitsha1:${'0'.repeat(40)}` }],
};
const stored = { ...pin, base: { cid: 'bafyreibase', bytes: 100, chunks: 1, layerStarts: [] } };
const isReady = condition('Ready', 'True', 'Reconciled');
const source = { claim: { claimName: 'data', path: 'rows.jsonl' } };
const HEAD = { task: 'classification', data: { source, text: ['body'] } };
const LORA = {
  task: 'generation',
  data: { source },
  architecture: { pretrained: { hub: 'a/b', lora: { rank: 2 } } },
};

const pretrained = (status: object, spec: object = {}, name = 'minilm'): Model =>
  Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name, namespace: 'default' },
    spec: { task: 'embedding', architecture: { pretrained: { hub: 'test/minilm' } }, ...spec },
    status,
  });
const downloading = (bytes: number) =>
  pretrained({
    conditions: [condition('Ready', 'False', 'Downloading')],
    pretrained: { ...pin, download: { source: 'hub', bytes, total: 100, summary: `${bytes} % of 90 MB` } },
  });
const ready = pretrained({ conditions: [isReady], pretrained: stored });
const listed = (...models: Model[]): Listed => ({ models, fleets: [], nodes: [readyNode('flock-0')], shards: [] });
const textOf = (of: Listed) => fleetText(fleetState(of, now), 200).join('\n');
const embedding = (percent: number): Listed => ({
  ...listed(pretrained({ pretrained: stored }, HEAD)),
  nodes: [readyNode('flock-0', { models: [{ name: 'minilm', age: 0, loading: `embedding a.csv, ${percent} %` }] })],
});

/** Follows a cluster that shows what `at` returns for each second. */
async function up(at: (second: number) => Listed, timeout: number) {
  const io = fakeIo();
  const second = () => (io.now() - now) / 1000;
  const keys = { validatorfleets: 'fleets', validatornodes: 'nodes', models: 'models', modelshards: 'shards' } as const;
  const list = async ({ plural }: { plural: keyof typeof keys }) => ({ items: at(second())[keys[plural]] });
  const models = at(0).models.map(({ metadata }) => metadata.name);
  const connection = {
    client: { list, serverTime: (at: number) => at },
    namespace: 'default',
  } as unknown as Connection;
  const result = await follow(connection, { models, fleets: [], nodes: [], timeout }, io).catch((error) => error);
  return { result, seconds: second() };
}

describe('the status of pretrained models', () => {
  it('shows a download as progress, with commit and license', () => {
    expect(fleetState(listed(downloading(40)), now).problems).toEqual([]);
    expect(textOf(listed(downloading(40)))).toContain('test/minilm, commit 1110a243fdf4, license apache-2.0');
    expect(textOf(listed(downloading(40)))).toMatch(/download {2}▕█{8} {12}▏ 40 % of 90 MB from the hub/);
    expect(viewOf(listed(downloading(40)), [], now).verdict?.title).toBe('minilm is being downloaded.');
  });

  it('shows a model without data as ready, and without metrics or curves', () => {
    expect(fleetState(listed(ready), now).verdict).toBe('serving');
    expect(textOf(listed(ready))).not.toMatch(/accuracy|loss/i);
    expect(viewOf(listed(ready), [], now).verdict).toMatchObject({ mood: 'good', title: 'minilm is ready.' });
    expect(() => chooseMetrics(ready, undefined)).toThrow('has no learning curves');
  });

  it('shows the embedding of rows, and perplexity for generation', () => {
    expect(textOf(embedding(40))).toContain('flock-0: embedding a.csv, 40 %');
    expect(viewOf(embedding(40), [], now).verdict?.title).toBe('The validators are embedding a.csv, 40 %.');
    const helper = listed(pretrained({ pretrained: stored, updates: 9, metrics: { perplexity: '21.4' } }, LORA));
    expect(textOf(helper)).toContain('minilm   perplexity 21.4');
    expect(viewOf(helper, [], now).networks[0]?.models[0]?.mainMetric).toBe('perplexity');
  });

  it('has a problem with a fix if the hub refuses', () => {
    const denied = listed(
      pretrained({ conditions: [condition('Ready', 'False', 'HubAccessDenied', 0)] }),
      ready,
      model(),
    );
    expect(textOf(denied)).toContain('✖ Model minilm: HubAccessDenied');
    expect(checkModels({ serverNow: 0, where: '', listed: { value: denied } })).toMatchObject([
      { level: 'error', fix: expect.stringContaining('tokenSecretRef') },
      { level: 'ok' },
    ]);
  });

  it('suggests the command for each kind of model', () => {
    const state = fleetState(listed(ready, pretrained({}, HEAD, 'tickets'), pretrained({}, LORA, 'helper')), now);
    const where = { reach: {}, name: 'murmuration', kubectl: undefined, namespace: 'default', env: {} };
    expect(nextText({ ...where, cluster: 'embedded', state, isCheckout: false }).join('\n')).toMatch(
      /murmur chat helper .*\n.*murmur embed minilm 'Hello.*\n.*murmur predict tickets --text/,
    );
  });
});

describe('up', () => {
  it('waits beyond its time limit for a download that moves, but not for one that stands', async () => {
    expect(await up((at) => listed(at < 50 ? downloading(at) : ready), 5000)).toMatchObject({
      result: { verdict: 'serving' },
      seconds: 50,
    });
    expect(await up((at) => listed(downloading(Math.min(at, 20))), 5000)).toMatchObject({
      result: { kind: 'timedOut', message: expect.stringContaining('minilm is downloading 20 % of 90 MB') },
      seconds: 25,
    });
  });

  it('takes embedding and a better metric for progress, but not noise', async () => {
    expect((await up((at) => embedding(10 * Math.min(at, 8)), 5000)).seconds).toBe(13);
    const accuracy = (at: number) => (at < 20 ? 0.5 + at / 100 : 0.69 - (at % 2) / 10).toFixed(3);
    expect((await up((at) => listed(model({ accuracy: accuracy(at), updates: at })), 5000)).seconds).toBe(24);
  });

  it('waits for the first version of a pretrained model without a target', async () => {
    const { version } = convergedModel().status!;
    const head = (at: number) =>
      pretrained({ conditions: [isReady], pretrained: stored, ...(at >= 7 && { version }) }, HEAD);
    expect((await up((at) => listed(head(at)), 60_000)).seconds).toBe(7);
  });

  it('fails soon after training has stopped early below the target', async () => {
    const stopped = model(
      { conditions: [isReady, condition('Improving', 'False', 'Plateau')], accuracy: '0.9', updates: 500 },
      { target: { value: '0.95' }, earlyStopping: {} },
    );
    expect(await up(() => listed(stopped), 900_000)).toMatchObject({
      result: {
        kind: 'failed',
        message: expect.stringContaining('accuracy 0.900 of 0.95 (after 500 updates, stopped early)'),
      },
      seconds: 15,
    });
  });
});
