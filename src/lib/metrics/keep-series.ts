import type { Registry } from 'prom-client';

/** Removes the series of all metrics whose label has another value than these. Series without the label, or with an empty one, stay. */
export async function keepSeries(registry: Registry, label: string, kept: ReadonlySet<string>): Promise<void> {
  for (const { name } of registry.getMetricsAsArray()) {
    const metric = registry.getSingleMetric(name);
    // Reading the metrics of the process would take time. The types of prom-client leave this field out.
    const { labelNames } = metric as { readonly labelNames?: readonly string[] };
    if (metric === undefined || !labelNames?.includes(label)) continue;
    for (const { labels } of (await metric.get()).values) {
      const { le: _bucket, ...own } = labels;
      if (own[label] && !kept.has(String(own[label]))) metric.remove(own);
    }
  }
}
