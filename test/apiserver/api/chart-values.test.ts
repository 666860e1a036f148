import { describe, expect, test } from 'vitest';
import { findHelm, type Rendered, template, WITH_PROMETHEUS } from './helm.ts';

const helm = await findHelm();

describe.runIf(helm.found)('the values of the chart', () => {
  const path = helm.found ? helm.path : '';
  const render = (values: Readonly<Record<string, unknown>>): Promise<readonly Rendered[]> =>
    template(path, { 'crds.install': false, ...values });
  const operator = (objects: readonly Rendered[]): Rendered =>
    objects.find(({ kind }) => kind === 'Deployment')?.spec.template;

  test('add environment variables and volumes to the operator', async () => {
    const { spec } = operator(
      await render({
        extraEnv: [{ name: 'HTTPS_PROXY', value: 'http://proxy.example' }],
        extraVolumes: [{ name: 'ca', configMap: { name: 'ca' } }],
        extraVolumeMounts: [{ name: 'ca', mountPath: '/etc/ca' }],
      }),
    );
    const [{ env, volumeMounts }] = spec.containers;
    expect(env.at(-1)).toEqual({ name: 'HTTPS_PROXY', value: 'http://proxy.example' });
    expect(volumeMounts.at(-1)).toEqual({ name: 'ca', mountPath: '/etc/ca' });
    expect(spec.volumes.at(-1)).toEqual({ name: 'ca', configMap: { name: 'ca' } });
  });

  test('put a registry before images that name none, and use the pull secrets of a parent chart', async () => {
    const { spec } = operator(
      await render({
        'global.imageRegistry': 'registry.example/team',
        'global.imagePullSecrets': ['all'],
        'validators.image': 'localhost:5000/murmuration-gpu:1',
      }),
    );
    const [{ image, args }] = spec.containers;
    expect(image).toBe('registry.example/team/murmuration:0.7.0');
    expect(args).toEqual(
      expect.arrayContaining(['--image=localhost:5000/murmuration-gpu:1', '--image-pull-secrets=all']),
    );
    expect(spec.imagePullSecrets).toEqual([{ name: 'all' }]);
  });

  test('serve the web page at a Service of its own, and open its port, only if this is enabled', async () => {
    const parts = (objects: readonly Rendered[]): object => {
      const service = objects.find(({ kind, metadata }) => kind === 'Service' && metadata.name === 'murmuration-ui');
      const [{ args, ports }] = operator(objects).spec.containers;
      const port = ports.find(({ name }: { name: string }) => name === 'ui')?.containerPort;
      const policy = objects.find(({ kind, metadata }) => kind === 'NetworkPolicy' && metadata.name === 'murmuration');
      const isOpen = JSON.stringify(policy?.spec.ingress).includes('"port":"ui"');
      return { target: service?.spec.ports[0].targetPort, port, isServed: args.includes('--ui-address=:8082'), isOpen };
    };
    const enabled = await render({ 'ui.enabled': true });
    // As with --reuse-values after an older release.
    const without = await render({ ui: null });
    expect(parts(enabled)).toEqual({ target: 'ui', port: 8082, isServed: true, isOpen: true });
    expect(parts(without)).toEqual({ isServed: false, isOpen: false });
    const rules = (objects: readonly Rendered[]) => objects.filter(({ kind }) => /Role/.test(kind));
    expect(rules(enabled)).toEqual(rules(without));
  });

  test('label and annotate every object, and change no label that selectors use', async () => {
    const common = { commonLabels: { team: 'birds', 'app.kubernetes.io/name': 'x' }, commonAnnotations: { note: 'a' } };
    const monitoring = ['serviceMonitor', 'podMonitor', 'prometheusRule', 'dashboards'];
    const all = Object.fromEntries(monitoring.map((part) => [`metrics.${part}.enabled`, true]));
    const objects = await render({ ...common, ...all, ...WITH_PROMETHEUS, 'ui.enabled': true, 'crds.install': true });
    for (const { kind, metadata } of objects.filter((object) => object.kind !== 'Pod')) {
      expect(metadata, `${kind} ${metadata.name}`).toMatchObject({
        labels: { team: 'birds', 'app.kubernetes.io/name': 'murmuration' },
        annotations: { note: 'a' },
      });
    }
    expect(operator(objects).metadata.labels).toMatchObject({ team: 'birds', 'app.kubernetes.io/name': 'murmuration' });
  });
});
