import { describe, expect, it } from 'vitest';
import {
  ANNOTATIONS,
  findCondition,
  type Model,
  type Network,
  type ValidatorFleet,
} from '../../../../src/api/index.ts';
import type { KubeObject, Pod } from '../../../../src/lib/kube/index.ts';
import { type ModelReport, requestTag } from '../../../../src/network/overlay/index.ts';
import { sleepStatus } from '../../../../src/operator/fleet/rest/sleep.ts';
import { Cluster, fleetOf, NAMESPACE } from '../cluster.ts';
import { fleetPass, nodePass, nodes } from './passes.ts';

const sleep = { afterSeconds: 60 };
const SERVERS = { template: { spec: { role: 'server' } } };
const TO_ZERO = { serving: { scaleToZero: {} } };
const ON_WEB = { serving: { scaleToZero: {}, validatorSelector: { 'murmuration.dev/fleet': 'web' } } };

/** Fleets of one pod each, and a Model that has stopped training and is served. */
class Scene extends Cluster {
  /** What a pod reports differently about the Model. */
  readonly said = new Map<string, Partial<ModelReport> | object>();
  requests: 'none' | 'some' | 'unreported' = 'none';

  constructor(fleets: Readonly<Record<string, object>>, model: object = TO_ZERO) {
    super();
    for (const [name, spec] of Object.entries(fleets)) this.put(fleetOf(name, spec));
    const uid = this.setModel(model);
    const plain = this.received;
    this.received = (node) => {
      const received = plain(node);
      const about = { uid, age: 500, serves: 'bafy', isAtRest: true, ...this.said.get(node) } as ModelReport;
      const requested = { none: [], some: [requestTag(uid)], unreported: undefined }[this.requests];
      return (
        received && { ...received, report: { ...received.report, models: [about], ...(requested && { requested }) } }
      );
    };
  }

  setModel(spec: object, annotations: object = {}): string {
    const model = this.put({
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'Model',
      metadata: { name: 'loans', namespace: NAMESPACE, annotations },
      spec: { data: { source: { builtin: 'digits' } }, ...spec },
    } as KubeObject);
    const version = { cid: 'bafy', age: 500 };
    const status = {
      observedGeneration: model.metadata.generation,
      conditions: [{ type: 'Ready', status: 'True' }],
      serving: { policy: 'best' },
      version,
      bestVersion: version,
      servedVersion: version,
    };
    return this.put({ ...model, status } as KubeObject).metadata.uid;
  }

  /** Lets the controllers work every ten seconds. @returns the pods that are there afterwards */
  after(seconds: number): readonly string[] {
    for (let passed = 0; passed < seconds; passed += 10) {
      for (const { metadata } of this.list('ValidatorFleet')) fleetPass(this, undefined, metadata.name);
      nodePass(this);
      for (const name of nodes(this)) this.kubelet(name);
      this.now += 10_000;
    }
    return this.list<Pod>('Pod')
      .map(({ metadata }) => metadata.name)
      .sort();
  }

  get flock(): ValidatorFleet {
    return this.get<ValidatorFleet>('ValidatorFleet', 'flock')!;
  }
}

const withChain = (chain: object | undefined): Network => ({ spec: { chain: {} }, status: { chain } }) as Network;
const OBLIGATIONS = [
  ['a seat', { spec: { owner: 'west', seats: [{ node: 'flock-0' }] } } as Network],
  ['paid job 7', withChain({ jobs: [{ id: 7, phase: 'Paused' }] })],
  ['a bond', withChain({ jobs: [], bonds: { holdings: 1 } })],
  ['may have bonds', withChain(undefined)],
] as const;

describe('a suspended fleet', () => {
  it('has no pods, keeps its replicas, and runs again with the same keys', () => {
    const scene = new Scene({ flock: {} });
    scene.after(100);
    scene.put(fleetOf('flock', { suspend: true }));
    expect(scene.after(50)).toEqual([]);
    expect(findCondition(scene.flock, 'Ready')).toMatchObject({ status: 'True', reason: 'Suspended' });
    expect(scene.flock.spec.replicas).toBe(1);
    scene.put(fleetOf('flock', { suspend: false }));
    expect([scene.after(50), scene.keysMade.length]).toEqual([['flock-0'], 2]);
  });

  it.each(OBLIGATIONS)('keeps running and names "%s", until it is scaled to zero', (words, network) => {
    const scene = new Scene({ flock: {} });
    scene.network = network;
    scene.after(100);
    scene.put(fleetOf('flock', { suspend: true }));
    expect(scene.after(50)).toEqual(['flock-0']);
    expect(findCondition(scene.flock, 'Stalled')).toMatchObject({
      status: 'True',
      reason: 'SuspendRefused',
      message: expect.stringContaining(words),
    });
    scene.put(fleetOf('flock', { suspend: true, replicas: 0 }));
    expect(scene.after(50)).toEqual([]);
  });
});

describe('validators with sleep', () => {
  it.each([
    ['a changed spec', { ...TO_ZERO, shards: { count: 1 } }, {}],
    ['the annotation', TO_ZERO, { [ANNOTATIONS.wake]: '1' }],
  ])('wake for %s, and sleep again after afterSeconds', (_, spec, annotations) => {
    const scene = new Scene({ flock: { sleep } });
    expect(scene.after(250)).toEqual([]);
    scene.setModel(spec, annotations);
    expect([scene.after(80), scene.after(80)]).toEqual([['flock-0'], []]);
  });

  it.each([
    ['is being trained', TO_ZERO, { isAtRest: undefined }],
    ['is being trained', TO_ZERO, { generation: 0 }],
    ['is being loaded', { ...TO_ZERO, suspend: true }, { loading: 'reading rows.csv' }],
    ['files that can change', TO_ZERO, { watchesData: true }],
    ['no other pod that answers', {}, {}],
    ['not backed up', { ...TO_ZERO, backup: { url: 's3://lake/loans' } }, {}],
    ['rows of users', { ...TO_ZERO, data: { source: { builtin: 'digits' }, users: {} } }, {}],
  ])('stay awake, and say "%s"', (words, spec, said) => {
    const scene = new Scene({ flock: { sleep } }, spec);
    scene.said.set('flock-0', said);
    expect(scene.after(250)).toEqual(['flock-0']);
    expect(scene.flock.status?.sleep?.message).toContain(words);
  });

  it.each([...OBLIGATIONS, ['has a chain', withChain({ jobs: [] })] as const])(
    'wake and stay awake for "%s" (invariant 16)',
    (words, network) => {
      const scene = new Scene({ flock: { sleep } });
      scene.after(250);
      scene.network = network;
      expect(scene.after(200)).toEqual(['flock-0']);
      expect(scene.flock.status?.sleep?.message).toContain(words);
    },
  );

  it('fall asleep while only another Model of the same engine has an open stream', () => {
    const scene = new Scene({ flock: { sleep } });
    scene.said.set('flock-0', { load: { open: 1 } });
    expect(scene.after(250)).toEqual([]);
  });

  it('stay awake beside a release that reports no requests', () => {
    const scene = new Scene({ flock: { sleep } });
    scene.requests = 'unreported';
    expect(scene.after(250)).toEqual(['flock-0']);
  });

  it('sleep only once a server has the version, and wake when it is stopped (invariant 16)', () => {
    const scene = new Scene({ flock: { sleep }, web: { ...SERVERS, sleep } }, {});
    scene.said.set('web-0', { serves: 'earlier' });
    expect(scene.after(250)).toEqual(['flock-0', 'web-0']);
    scene.said.clear();
    expect(scene.after(250)).toEqual(['web-0']);
    scene.put(fleetOf('web', { ...SERVERS, suspend: true }));
    expect(scene.after(200)).toEqual(['flock-0']);
  });

  it('wake at once for a new server, which has no version', () => {
    const scene = new Scene({ flock: { sleep } });
    scene.after(250);
    scene.put(fleetOf('web', SERVERS));
    expect(scene.after(50)).toContain('flock-0');
  });

  it('do not count on other validators that may sleep too', () => {
    expect(new Scene({ flock: { sleep }, tern: { sleep } }, {}).after(250)).toEqual(['flock-0', 'tern-0']);
  });

  it('are not woken by an operator that has no reports yet', () => {
    const scene = new Scene({ flock: { sleep }, web: SERVERS }, {});
    scene.after(250);
    const phases = [false, true].map(
      (isListening) => sleepStatus({ ...scene.fleetWorld('flock'), received: () => undefined, isListening })?.phase,
    );
    expect(phases).toEqual(['Asleep', 'Needed']);
  });
});

describe('servers with sleep', () => {
  const fleets = { flock: { sleep }, web: { ...SERVERS, sleep }, door: SERVERS };

  it('run for as long as there are requests, while the validators sleep on', () => {
    const scene = new Scene(fleets, ON_WEB);
    expect(scene.after(250)).toEqual(['door-0']);
    scene.requests = 'some';
    expect([scene.after(50), scene.after(200)]).toEqual(Array(2).fill(['door-0', 'web-0']));
    scene.requests = 'none';
    expect(scene.after(120)).toEqual(['door-0']);
  });

  it('get the validators back at once if the version is from after their stop', () => {
    const scene = new Scene(fleets, ON_WEB);
    scene.after(250);
    const model = scene.get<Model>('Model', 'loans')!;
    const versions = [{ cid: 'bafy', age: 500, certifiedAt: new Date(scene.now).toISOString() }];
    scene.put({ ...model, status: { ...model.status, versions } } as KubeObject);
    scene.said.set('web-0', { serves: undefined });
    scene.requests = 'some';
    expect(scene.after(60)).toContain('flock-0');
  });

  it('get the validators back if they have lost the version', () => {
    const scene = new Scene(fleets, ON_WEB);
    scene.after(250);
    scene.said.set('web-0', { serves: undefined });
    scene.requests = 'some';
    expect(scene.after(250)).toEqual(['door-0', 'flock-0', 'web-0']);
  });
});

it('a fleet with common rounds sleeps only once their result is final', () => {
  const scene = new Scene({ flock: { sleep } }, { ...TO_ZERO, learning: { commonRounds: {} } });
  expect(scene.after(400)).toEqual(['flock-0']);
  const model = scene.get<Model>('Model', 'loans')!;
  scene.put({
    ...model,
    status: { ...model.status, commonRounds: { round: 9, members: [], final: true } },
  } as KubeObject);
  expect(scene.after(400)).toEqual([]);
});
