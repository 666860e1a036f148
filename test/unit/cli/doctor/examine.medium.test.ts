import { describe, expect, it } from 'vitest';
import { examine } from '../../../../src/cli/doctor/examine.ts';
import type { Facts } from '../../../../src/cli/doctor/facts.ts';
import { findingsText } from '../../../../src/cli/render/findings.ts';
import { fleet, readyNode } from '../fleet/objects.ts';
import { definitions, healthy, lease, node, pod, policy, quota, storageClass } from './facts.ts';

/** What is wrong if these facts differ: `check level message`. */
const wrong = (change: Partial<Facts>): readonly string[] =>
  examine({ ...healthy(), ...change })
    .filter(({ level }) => level !== 'ok')
    .map(({ check, level, message }) => `${check} ${level}: ${message}`);

/** One fleet whose validators have this spec, of which none runs. */
const asking = (spec: object): Pick<Facts, 'listed'> => {
  const flock = fleet(2, 0);
  const template = { ...flock.spec.template, spec: { ...flock.spec.template.spec, ...spec } };
  return {
    listed: {
      value: { fleets: [{ ...flock, spec: { ...flock.spec, template } }], nodes: [], models: [], shards: [] },
    },
  };
};
const resources = (gpu: object) => ({ resources: { requests: {}, limits: {}, gpu: { count: 1, ...gpu } } });

describe('the doctor', () => {
  it('finds nothing in a healthy cluster', () => {
    expect(wrong({})).toEqual([]);
    expect(findingsText(examine(healthy())).at(-1)).toBe('Everything is fine.');
  });

  it('misses no admission policy if the operator refuses the Secrets of Models', () => {
    const operators = structuredClone(healthy().operators);
    for (const { spec } of 'value' in operators ? operators.value : [])
      Object.assign(spec!.containers[0]!, { args: ['--refuse-token-secrets'] });
    expect(wrong({ admission: { value: [] }, operators })).toEqual([]);
  });

  it('has a fix for everything that is wrong', () => {
    const sick = examine({ ...healthy(), operators: { value: [] }, storageClasses: { value: [] }, version: 'v1.20.1' });
    const bad = sick.filter(({ level }) => level === 'error');
    expect(bad).toHaveLength(3);
    for (const { fix } of bad) expect(fix).toMatch(/\w+/);
    expect(findingsText(sick).at(-1)).toBe('3 problems to fix.');
  });

  it.each<readonly [string, Partial<Facts>, string]>([
    ['an old Kubernetes', { version: 'v1.28.9' }, 'cluster error: Kubernetes v1.28.9 is too old'],
    ['no admission policy', { admission: { value: [] } }, 'admission warning: No admission policy'],
    ['a cluster without such policies', { admission: { unknown: 'NotServed' } }, 'admission warning'],
    ['no kinds', { definitions: { value: [] } }, 'kinds error: Not installed: ValidatorNode, ValidatorFleet'],
    ['no operator', { operators: { value: [] } }, 'operator error: No operator is installed'],
    [
      'an operator that is not ready',
      { operators: { value: [pod('operator-x', 'system', false)] } },
      'operator error: No operator pod is ready (system/operator-x).',
    ],
    [
      'no leader',
      { leases: { value: [lease('l', 'operator-x_1f', -90_000)] } },
      'operator error: Operators run, but none',
    ],
    [
      'a leader that is gone',
      { leases: { value: [lease('l', 'other_1f', -4000)] } },
      'operator error: Operators run, but',
    ],
    ['another release', { release: '0.2.0' }, 'operator warning: The operator is release 0.1.0, this program 0.2.0.'],
    [
      'a missing right',
      { denied: ['get pods/log'] },
      'rights warning: In namespace default you may not: get pods/log (for logs, train).',
    ],
    ['the missing right that all commands need', { denied: ['list validatornodes.murmuration.dev'] }, 'rights error: '],
    [
      'no default class',
      { storageClasses: { value: [storageClass('a', false, true)] } },
      'storage error: No storage class',
    ],
    [
      'volumes that cannot grow',
      { storageClasses: { value: [storageClass('a', true, false)] } },
      'storage warning: Volumes',
    ],
    ['no DNS', { dnsPods: { value: [pod('coredns', 'kube-system', false)] } }, 'dns error: No DNS pod is ready'],
    ['a wrong clock here', { serverAheadMs: 90_000 }, 'clocks error: The clock of this machine is 1 min 30 s behind'],
    [
      'a wrong clock of a node',
      { nodeLeases: { value: [lease('worker', 'worker', 12_000, 0)] } },
      'clocks warning: The clock of node worker is 12 s ahead of',
    ],
    ['a list that is forbidden', { storageClasses: { unknown: 'Forbidden' } }, 'storage unknown: You may not list'],
  ])('names %s', (_what, change, says) => {
    const found = wrong(change);
    expect(found).toHaveLength(1);
    expect(found[0]).toContain(says);
  });

  it('does not take a node that is silent for one with a wrong clock', () => {
    expect(wrong({ nodeLeases: { value: [lease('worker', 'worker', -3_600_000)] } })).toEqual([]);
  });

  it('names fields that the installed kinds do not have yet', () => {
    const old = JSON.parse(JSON.stringify(definitions()));
    delete old[0].spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.backend;
    expect(wrong({ definitions: { value: old } })).toEqual([
      'kinds warning: The kinds are older than this program. Missing: ValidatorNode spec.backend.',
    ]);
  });

  it('names a storage class that validators ask for and nobody made', () => {
    const storage = { size: '1Gi', storageClassName: 'fast', retain: 'Delete' };
    expect(wrong(asking({ storage }))).toEqual([
      'storage error: Validators ask for storage class fast, which does not exist.',
    ]);
  });

  it('counts GPUs only if validators ask for some', () => {
    const gpus = (count: number) => ({ nodes: { value: [node('a', { 'nvidia.com/gpu': String(count) }), node('b')] } });
    expect(wrong(asking(resources({})))).toEqual([
      'gpus error: Validators ask for 2 nvidia.com/gpu, which no node offers.',
    ]);
    expect(wrong({ ...asking(resources({})), ...gpus(1) })[0]).toContain('gpus warning');
    expect(wrong({ ...asking(resources({})), ...gpus(2) })).toEqual([]);
    const claims = resources({ resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'one' }] });
    expect(wrong({ ...asking(claims), devices: { value: 0 } })[0]).toContain('no driver offers any');
    expect(wrong({ ...asking(claims), devices: { unknown: 'NotServed' } })[0]).toContain('no dynamic resource');
    expect(wrong({ ...asking(claims), devices: { value: 4 } })).toEqual([]);
  });

  it('names quotas that keep validators from starting', () => {
    expect(wrong({ ...asking({}), quotas: { value: [quota({ 'limits.cpu': '4' })] } })[0]).toContain(
      'Quota team demands a limit on cpu, which ValidatorFleet flock does not have.',
    );
    const full = quota({ pods: '4', 'requests.memory': '1Gi' }, { pods: '4', 'requests.memory': '512Mi' });
    expect(wrong({ ...asking({}), quotas: { value: [full] } })).toEqual([
      'quotas error: Quota team has no room for 2 missing validators of ValidatorFleet flock: pods (4 of 4 used).',
    ]);
    const { listed } = healthy();
    if (!('value' in listed)) throw new Error('a healthy cluster can be listed');
    const running = { ...listed.value, fleets: [], nodes: [readyNode('lone')] };
    expect(wrong({ listed: { value: running }, quotas: { value: [full] } })).toEqual([]);
  });

  it('names what PodSecurity refuses', () => {
    const ownNamespace: Facts['ownNamespace'] = {
      value: {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: 'default', labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
      },
    };
    expect(wrong({ ownNamespace })).toEqual([]);
    const podTemplate = { spec: { volumes: [{ name: 'x', hostPath: { path: '/x' } }] } };
    expect(wrong({ ownNamespace, ...asking({ podTemplate }) })[0]).toContain('ValidatorFleet flock (hostPath)');
    expect(wrong(asking({ podTemplate }))).toEqual([]);
  });
});

describe('the doctor, on stakes', () => {
  const listed = (count: number, amount: number): Pick<Facts, 'listed'> => {
    const nodes = Array.from({ length: count }, (_, n) => readyNode(`n${n}`));
    const staked = nodes.map((node) => ({ ...node, spec: { ...node.spec, stake: { amount } } }));
    return { listed: { value: { fleets: [], models: [], shards: [], nodes: staked } } };
  };

  it('warns of a network in which a few can decide, if it has stakes', () => {
    expect(wrong(listed(4, 32))).toEqual([
      expect.stringContaining('stakes warning: Network default has stakes, but only 4'),
    ]);
    expect(wrong(listed(21, 32))).toEqual([]);
    expect(wrong(listed(4, 1))).toEqual([]);
  });

  it('warns if factors let a few validators stop all versions', () => {
    const withFactors = (...factors: readonly string[]) => {
      const nodes = factors.map((factor, n) => {
        const node = readyNode(`n${n}`);
        return { ...node, status: { ...node.status, stake: { reserved: true, factor, votingWeight: factor } } };
      });
      return wrong({ listed: { value: { fleets: [], models: [], shards: [], nodes } } });
    };
    expect(withFactors('0.25', '0.25', '1', '0.25')).toEqual([expect.stringContaining('no version without n2,')]);
    expect(withFactors('0.25', '1', '1', '0.25')).toEqual([]);
  });
});

describe('the doctor, on NetworkPolicies', () => {
  const every = { podSelector: {} };
  const network = { matchExpressions: [{ key: 'murmuration.dev/network', operator: 'Exists' }] };
  const judge = (...specs: readonly object[]) =>
    wrong({ policies: { value: specs.map((spec, index) => policy(`p${index}`, spec)) } });
  const operator = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'murmuration-system' } },
    podSelector: { matchLabels: { 'app.kubernetes.io/component': 'operator' } },
  };
  const ports = [{ port: 4001 }, { port: 'lines', protocol: 'TCP' }];

  it('finds one that denies everything', () => {
    expect(judge({ ...every, policyTypes: ['Ingress', 'Egress'] }).map((line) => line.split(' are ')[0])).toEqual([
      'network error: Connections between validators',
      'network error: DNS requests of validators',
      'network error: Connections from the operator to validators',
    ]);
  });

  it('adds up the rules of all policies, as Kubernetes does', () => {
    const deny = { ...every, policyTypes: ['Ingress'] };
    expect(
      judge(deny, { podSelector: network, ingress: [{ from: [{ podSelector: network }, operator], ports }] }),
    ).toEqual([]);
    expect(judge(deny, { podSelector: network, ingress: [{ from: [{ podSelector: network }], ports }] })).toHaveLength(
      1,
    );
    expect(judge(deny, { podSelector: network, ingress: [{ ports: [{ port: 4001 }] }] })).toHaveLength(2);
    expect(judge(deny, { podSelector: network, ingress: [{ ports: [{ port: 4000, endPort: 4002 }] }] })).toEqual([]);
  });

  it('ignores those for other pods', () => {
    expect(judge({ podSelector: { matchLabels: { app: 'web' } }, policyTypes: ['Ingress', 'Egress'] })).toEqual([]);
  });
});
