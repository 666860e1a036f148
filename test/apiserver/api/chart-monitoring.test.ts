import { describe, expect, test } from 'vitest';
import { findHelm, type Rendered, template, WITH_PROMETHEUS } from './helm.ts';

const helm = await findHelm();
if (!helm.found) test.skip(`the monitoring of the chart (no helm: ${helm.why})`);

describe.runIf(helm.found)('the monitoring of the chart', () => {
  const path = helm.found ? helm.path : '';
  const monitoring = (objects: readonly Rendered[]): readonly string[] =>
    objects
      .filter(({ apiVersion, kind }) => apiVersion.startsWith('monitoring.') || kind === 'ConfigMap')
      .map(({ kind, metadata }) => `${kind} ${metadata.name}`);

  test('is off by default', async () => {
    expect(monitoring(await template(path))).toEqual([]);
  });

  test('has one value to switch on each part', async () => {
    const values = ['serviceMonitor', 'podMonitor', 'prometheusRule', 'dashboards'];
    const on = Object.fromEntries(values.map((name) => [`metrics.${name}.enabled`, true]));
    const objects = await template(path, { ...on, ...WITH_PROMETHEUS });
    expect(monitoring(objects).toSorted()).toEqual([
      'ConfigMap murmuration-dashboard-fleet',
      'ConfigMap murmuration-dashboard-model',
      'ConfigMap murmuration-dashboard-operator',
      'ConfigMap murmuration-dashboard-validator',
      'PodMonitor murmuration-validators',
      'PrometheusRule murmuration',
      'ServiceMonitor murmuration',
    ]);
    const of = (kind: string): Rendered => objects.find((object) => object.kind === kind)!;
    expect(of('ServiceMonitor').spec.endpoints[0].honorLabels).toBe(true);
    expect(of('PrometheusRule').spec.groups.length).toBeGreaterThan(3);
    for (const { data } of objects.filter(({ kind }) => kind === 'ConfigMap')) {
      for (const [file, text] of Object.entries(data as Record<string, string>))
        expect(JSON.parse(text).uid).toBe(file.replace('.json', ''));
    }
  });

  test('links alerts to their runbooks if it is told where these are', async () => {
    const values = { enabled: true, docsUrl: 'https://git.example/docs/' };
    const objects = await template(path, { 'metrics.prometheusRule': values });
    const [group] = objects.find(({ kind }) => kind === 'PrometheusRule')?.spec.groups ?? [];
    expect(group.rules[0].annotations).toMatchObject({
      runbook: 'docs/runbooks.md#murmurationoperatorabsent',
      runbook_url: 'https://git.example/docs/runbooks.md#murmurationoperatorabsent',
    });
  });

  test('reads validators in watched namespaces only', async () => {
    const objects = await template(path, {
      ...WITH_PROMETHEUS,
      'metrics.podMonitor.enabled': true,
      watchNamespaces: ['a', 'b'],
    });
    const monitor = objects.find(({ kind }) => kind === 'PodMonitor');
    expect(monitor?.spec.namespaceSelector).toEqual({ matchNames: ['a', 'b'] });
  });
});
