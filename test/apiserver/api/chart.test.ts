import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { GROUP, KINDS, LABELS, PORTS } from '../../../src/api/index.ts';
import { apiServer } from '../harness.ts';
import { findHelm, lint, type Rendered, template, WITH_PROMETHEUS } from './helm.ts';

const helm = await findHelm();
const api = apiServer();
afterAll(() => api.close());

if (!helm.found) test.skip(`the chart (no helm: ${helm.why})`);

describe.runIf(helm.found)('the chart', () => {
  const path = helm.found ? helm.path : '';
  const of = (objects: readonly Rendered[], kind: string): readonly Rendered[] =>
    objects.filter((object) => object.kind === kind);
  const one = (objects: readonly Rendered[], kind: string): Rendered => {
    const found = of(objects, kind);
    expect(found.length, kind).toBe(1);
    return found[0]!;
  };

  const having = (key: string): object => ({ matchExpressions: [{ key, operator: 'Exists' }] });

  test('passes helm lint', async () => {
    await lint(path);
  });

  test.each([
    ['replicas', -1],
    ['replcas', 1],
    ['image.tag', 'no spaces'],
    ['metrics.serviceMonitor.interval', 'often'],
    ['watchNamespaces', 'default'],
  ])('refuses %s: %j', async (name, value) => {
    await expect(template(path, { [name]: value })).rejects.toThrow(/values don't meet the specifications|additional/);
  });

  test('accepts the value by which a parent chart switches it on', async () => {
    expect(of(await template(path, { enabled: true }), 'Deployment')).toHaveLength(1);
  });

  test('runs the operator with the restricted security settings, its flags, and no secret in its environment', async () => {
    const pod = one(await template(path, { watchNamespaces: ['a', 'b'] }), 'Deployment').spec.template.spec;
    const [container] = pod.containers;
    expect(container.args).toEqual([
      'operator',
      '--namespace=murmuration-system',
      '--watch-namespaces=a,b',
      '--leader-elect',
      '--metrics-address=:8080',
      '--health-address=:8081',
      '--image=murmuration:0.7.0',
      '--network-policies',
    ]);
    const names = container.env.map(({ name }: { name: string }) => name);
    expect(names).toEqual(['NODE_OPTIONS', 'POD_NAME', 'POD_NAMESPACE']);
    expect(pod.securityContext).toMatchObject({ runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } });
    expect(container.securityContext).toEqual({
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    });
  });

  test('uses the digest of an image if given, and a separate image for validators', async () => {
    const digest = `sha256:${'a'.repeat(64)}`;
    const deployment = one(await template(path, { 'image.digest': digest, 'validators.image': 'v:1' }), 'Deployment');
    const [container] = deployment.spec.template.spec.containers;
    expect(container.image).toBe(`murmuration@${digest}`);
    expect(container.args).toContain('--image=v:1');
  });

  test('gives its pull secrets to the operator and to validators, unless these have others', async () => {
    const secrets = { imagePullSecrets: [{ name: 'one' }, { name: 'two' }] };
    const { spec } = one(await template(path, secrets), 'Deployment').spec.template;
    expect(spec.imagePullSecrets).toEqual(secrets.imagePullSecrets);
    expect(spec.containers[0].args).toContain('--image-pull-secrets=one,two');
    const none = one(await template(path, { ...secrets, 'validators.imagePullSecrets': [] }), 'Deployment');
    expect(none.spec.template.spec.containers[0].args.join()).not.toContain('--image-pull-secrets');
  });

  test('leaves user and group ids to OpenShift, and still refuses to run as root', async () => {
    const objects = await template(path, { openshift: true, 'crds.install': false });
    for (const pod of [one(objects, 'Deployment').spec.template, one(objects, 'Pod')]) {
      expect(pod.spec.securityContext).toEqual({ runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } });
    }
    expect(one(objects, 'Deployment').spec.template.spec.containers[0].args).toContain('--cluster-user-ids');
  });

  test.each([true, false])('tells the operator whether to refuse the Secrets of Models: %s', async (refuses) => {
    const objects = await template(path, { refuseTokenSecrets: refuses, 'crds.install': false });
    const { args } = one(objects, 'Deployment').spec.template.spec.containers[0];
    expect(args.includes('--refuse-token-secrets')).toBe(refuses);
  });

  test('grants no wildcard permissions, and access to Secrets in watched namespaces only', async () => {
    const objects = await template(path, { watchNamespaces: ['a', 'b'] });
    for (const role of [...of(objects, 'ClusterRole'), ...of(objects, 'Role')]) {
      for (const rule of role.rules) {
        expect([...rule.apiGroups, ...rule.resources, ...rule.verbs]).not.toContain('*');
      }
    }
    const everywhere = of(objects, 'ClusterRoleBinding').map(({ roleRef }) => roleRef.name);
    const rules = of(objects, 'ClusterRole')
      .filter(({ metadata }) => everywhere.includes(metadata.name))
      .flatMap((role) => role.rules);
    expect(rules.flatMap((rule) => rule.resources)).not.toContain('secrets');
    const bound = of(objects, 'RoleBinding').filter(({ roleRef }) => roleRef.kind === 'ClusterRole');
    expect(bound.map(({ metadata }) => metadata.namespace)).toEqual(['a', 'b']);
  });

  test('has roles for people: only key-admin can read Secrets, and the usual roles get no more than view and edit', async () => {
    const roles = async (values: Readonly<Record<string, unknown>>): Promise<readonly Rendered[]> =>
      of(await template(path, values), 'ClusterRole').filter(({ metadata }) =>
        /-(view|edit|key-admin)$/.test(metadata.name),
      );
    const all = await roles({});
    expect(all.map(({ metadata }) => metadata.name)).toEqual([
      'murmuration-view',
      'murmuration-edit',
      'murmuration-key-admin',
    ]);
    const withSecrets = all.filter(({ rules }) => rules.some((rule: Rendered) => rule.resources.includes('secrets')));
    expect(withSecrets.map(({ metadata }) => metadata.name)).toEqual(['murmuration-key-admin']);
    const aggregated = ({ metadata }: Rendered): readonly string[] =>
      Object.keys(metadata.labels ?? {}).flatMap((label) => /aggregate-to-(.*)/.exec(label)?.[1] ?? []);
    expect(all.map(aggregated)).toEqual([['view', 'edit', 'admin'], ['edit', 'admin'], []]);
    expect((await roles({ 'rbac.userRoles.aggregate': false })).flatMap(aggregated)).toEqual([]);
    expect(await roles({ 'rbac.userRoles.create': false })).toEqual([]);
  });

  test('creates no PodDisruptionBudget that can never be satisfied', async () => {
    expect(of(await template(path, { replicas: 1 }), 'PodDisruptionBudget')).toEqual([]);
    expect(of(await template(path), 'PodDisruptionBudget')).toHaveLength(1);
  });

  test('creates a ServiceMonitor only if enabled', async () => {
    expect(of(await template(path), 'ServiceMonitor')).toEqual([]);
    const monitor = one(
      await template(path, { ...WITH_PROMETHEUS, 'metrics.serviceMonitor.enabled': true }),
      'ServiceMonitor',
    );
    const service = one(await template(path), 'Service');
    expect(monitor.spec.endpoints[0].port).toBe(service.spec.ports[0].name);
    expect(service.metadata.labels).toMatchObject(monitor.spec.selector.matchLabels);
  });

  test('creates a NetworkPolicy in each namespace with fleets, which admits the operators', async () => {
    const objects = await template(path, { 'networkPolicy.validators.namespaces': ['default', 'birds'] });
    const policies = of(objects, 'NetworkPolicy').filter(({ metadata }) => metadata.name.endsWith('-validators'));
    expect(policies.map(({ metadata }) => metadata.namespace)).toEqual(['default', 'birds', 'murmuration-system']);
    const byDefault = of(await template(path), 'NetworkPolicy').map(({ metadata }) => metadata.namespace);
    expect(byDefault).toEqual(expect.arrayContaining(['default', 'murmuration-system']));
    const operator = one(objects, 'Deployment').spec.template.metadata.labels;
    const [, operators] = policies[0]!.spec.ingress[0].from;
    expect(operators.namespaceSelector.matchLabels['kubernetes.io/metadata.name']).toBe('murmuration-system');
    expect(operator).toMatchObject(operators.podSelector.matchLabels);
  });

  test('opens the joint port to everyone on exposed seats only', async () => {
    const policies = of(await template(path, { watchNamespaces: ['birds'] }), 'NetworkPolicy');
    const isOpen = (rule: { from?: unknown }) =>
      rule.from === undefined && JSON.stringify(rule).includes(`${PORTS.joint}`);
    expect(policies.map(({ spec }) => spec).filter((spec) => spec.ingress?.some(isOpen))).toEqual([
      {
        podSelector: { matchLabels: { [LABELS.exposedSeat]: 'true' } },
        policyTypes: ['Ingress'],
        ingress: [{ ports: [{ port: PORTS.joint }] }],
      },
    ]);
  });

  test('opens only the port for code to training pods, and only to those of the same namespace', async () => {
    const policies = of(await template(path, { watchNamespaces: ['birds'] }), 'NetworkPolicy');
    const rules = policies.flatMap(({ spec }) => spec.ingress ?? []);
    expect(rules.filter((rule) => JSON.stringify(rule).includes(LABELS.trainingModel))).toEqual([
      { from: [{ podSelector: having(LABELS.trainingModel) }], ports: [{ port: PORTS.code }] },
    ]);
    const training = policies.find(({ metadata }) => metadata.name.endsWith('-training'));
    expect(training?.spec).toEqual({ podSelector: having(LABELS.trainingModel), policyTypes: ['Ingress'] });
  });

  test('limits where training pods connect to, on request', async () => {
    const extraEgress = [{ ports: [{ port: 443 }] }];
    const objects = await template(path, { 'networkPolicy.training': { limitEgress: true, extraEgress } });
    expect(objects.find(({ metadata }) => metadata.name.endsWith('-training'))?.spec).toMatchObject({
      policyTypes: ['Ingress', 'Egress'],
      egress: [
        { ports: [{ port: 53 }, { port: 53 }] },
        { to: [{ podSelector: having(LABELS.network) }], ports: [{ port: PORTS.code }] },
        ...extraEgress,
      ],
    });
    await expect(template(path, { 'networkPolicy.training': { extraEgress } })).rejects.toThrow('has no effect');
    const withoutPolicies = { 'networkPolicy.training.limitEgress': true, 'networkPolicy.enabled': false };
    await expect(template(path, withoutPolicies)).rejects.toThrow('needs networkPolicy.enabled');
  });

  test('installs all CRDs, and keeps them on uninstall', async () => {
    const crds = of(await template(path), 'CustomResourceDefinition');
    expect(crds.map(({ metadata }) => metadata.name).sort()).toEqual(
      Object.values(KINDS)
        .map(({ plural }) => `${plural}.${GROUP}`)
        .sort(),
    );
    for (const { metadata } of crds) expect(metadata.annotations).toEqual({ 'helm.sh/resource-policy': 'keep' });
    expect(of(await template(path, { 'crds.install': false }), 'CustomResourceDefinition')).toEqual([]);
  });

  describe('on an API server', () => {
    let home: string;
    let watched: string;
    beforeAll(async () => {
      home = await api.namespace('home');
      watched = await api.namespace('watched');
      // enforce the restricted Pod Security Standard
      const enforce = { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } };
      await api.call('PATCH', `/api/v1/namespaces/${home}`, enforce, 'application/merge-patch+json');
    });

    test('is accepted without unknown fields', async () => {
      const values = { watchNamespaces: [watched], 'crds.install': false };
      for (const object of await template(path, values, home)) {
        const { code, body } = await api.call('POST', `${collection(object)}?fieldValidation=Strict`, object);
        expect(code, `${object.kind} ${object.metadata.name}: ${body.message}`).toBe(201);
      }
    });

    test('has an operator pod that the restricted standard admits', async () => {
      const deployment = one(await template(path, {}, home), 'Deployment');
      const { metadata, spec } = deployment.spec.template;
      const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, name: 'operator' }, spec };
      const { code, body } = await api.call('POST', `/api/v1/namespaces/${home}/pods?dryRun=All`, pod);
      expect(code, body.message).toBe(201);
    });

    test('grants all permissions that the operator needs', async () => {
      const denied: string[] = [];
      const must = async (namespace: string | undefined, group: string, resource: string, verbs: readonly string[]) => {
        for (const verb of verbs) {
          if (!(await may(home, namespace, group, resource, verb))) denied.push(`${verb} ${resource} in ${namespace}`);
        }
      };
      const read = ['get', 'list', 'watch'];
      const write = ['create', 'patch', 'delete'];
      for (const plural of ['validatornodes', 'modelshards', 'models'])
        await must(watched, GROUP, plural, [...read, ...write]);
      for (const plural of ['validatorfleets', 'networks']) await must(watched, GROUP, plural, read);
      // For the finalizer of a Network with debts.
      await must(watched, GROUP, 'networks', ['patch']);
      for (const plural of ['validatornodes', 'validatorfleets', 'models', 'modelshards']) {
        await must(watched, GROUP, `${plural}/status`, ['patch']);
      }
      for (const plural of ['pods', 'services', 'configmaps', 'persistentvolumeclaims']) {
        await must(watched, '', plural, [...read, ...write]);
      }
      await must(watched, '', 'secrets', [...read, 'create', 'delete']);
      await must(watched, 'policy', 'poddisruptionbudgets', [...read, 'create', 'patch']);
      await must(watched, 'events.k8s.io', 'events', ['create', 'patch']);
      await must(undefined, GROUP, 'stakekeyreservations', [...read, ...write]);
      await must(undefined, '', 'nodes', read);
      await must(undefined, '', 'namespaces', read);
      await must(home, 'coordination.k8s.io', 'leases', ['get', 'create', 'update', 'patch']);
      await must(home, '', 'secrets/murmuration-authority', ['get']);
      await must(home, '', 'secrets', ['create']);
      await must(home, '', 'pods', ['get']);
      expect(denied).toEqual([]);
    });

    test('grants no other permissions', async () => {
      const allowed: string[] = [];
      const mustNot = async (
        namespace: string | undefined,
        group: string,
        resource: string,
        verbs: readonly string[],
      ) => {
        for (const verb of verbs) {
          if (await may(home, namespace, group, resource, verb)) allowed.push(`${verb} ${resource} in ${namespace}`);
        }
      };
      await mustNot('kube-system', '', 'secrets', ['get', 'list', 'create']);
      await mustNot('kube-system', '', 'pods', ['create', 'delete', 'list']);
      await mustNot(home, '', 'secrets', ['get', 'list', 'watch', 'patch', 'delete']);
      await mustNot(watched, '', 'secrets', ['update', 'patch']);
      await mustNot(watched, '', 'pods/exec', ['create', 'get']);
      await mustNot(watched, 'apps', 'deployments', ['create', 'get']);
      await mustNot(watched, GROUP, 'validatorfleets', ['delete', 'create', 'patch']);
      await mustNot(watched, GROUP, 'networks', ['delete', 'create', 'update']);
      await mustNot(undefined, '', 'nodes', ['patch', 'delete']);
      await mustNot(undefined, 'rbac.authorization.k8s.io', 'clusterroles', ['create', 'bind', 'escalate']);
      await mustNot(undefined, 'apiextensions.k8s.io', 'customresourcedefinitions', ['create', 'delete']);
      expect(allowed).toEqual([]);
    });
  });
});

const PLURALS: Readonly<Record<string, string>> = {
  NetworkPolicy: 'networkpolicies',
  ValidatingAdmissionPolicy: 'validatingadmissionpolicies',
};

/** Where objects of this kind are created. */
function collection({ apiVersion, kind, metadata }: Rendered): string {
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const scope = metadata.namespace === undefined ? '' : `/namespaces/${metadata.namespace}`;
  return `${root}${scope}/${PLURALS[kind] ?? `${kind.toLowerCase()}s`}`;
}

/** Whether the operator's service account may do it. */
async function may(home: string, namespace: string | undefined, group: string, resource: string, verb: string) {
  // `secrets/NAME` is one Secret; otherwise the second part is a subresource.
  const [kind, part] = resource.split('/');
  const object = kind === 'secrets' ? { name: part } : { subresource: part };
  const { body } = await api.call('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: {
      user: `system:serviceaccount:${home}:murmuration`,
      resourceAttributes: { namespace, group, resource: kind, ...object, verb },
    },
  });
  return body.status.allowed === true;
}
