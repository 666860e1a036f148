/** Runs Prometheus with the configuration of the chart, on the pods of an embedded cluster. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { Existing, Pod } from '../../src/lib/kube/index.ts';
import { freePort } from '../free-port.ts';

const CONFIG = 'charts/murmuration/monitoring/prometheus.yaml';

/** An answer of Prometheus to a query, or its error. */
interface Answer {
  readonly data?: { readonly result: readonly { readonly value: readonly [number, string] }[] };
  readonly error?: string;
}

export interface Prometheus extends AsyncDisposable {
  /** Evaluates a query now. The variables of dashboards match everything. */
  valuesOf(expr: string): Promise<readonly string[]>;
}

/** @param program path of the program `prometheus` @param folder for its files */
export async function startPrometheus(
  program: string,
  folder: string,
  pods: readonly Existing<Pod>[],
): Promise<Prometheus> {
  const shipped = parse(await readFile(CONFIG, 'utf8')) as { scrape_configs: Readonly<Record<string, unknown>>[] };
  // Debian's Prometheus cannot discover pods, so it is told about all of them. It keeps those that the configuration selects.
  const targets = pods.flatMap(discovered);
  const jobs = shipped.scrape_configs.map(({ kubernetes_sd_configs: _, ...job }) => ({
    ...job,
    static_configs: targets,
  }));
  const config = join(folder, 'prometheus.yaml');
  const global = { scrape_interval: '1s', scrape_timeout: '1s' };
  await writeFile(config, JSON.stringify({ global, scrape_configs: jobs }));
  const address = `127.0.0.1:${await freePort()}`;
  const args = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/data`, `--web.listen-address=${address}`];
  const running = spawn(program, args, { stdio: 'ignore' });
  return {
    valuesOf: async (expr) => {
      const query = new URLSearchParams({ query: expr.replaceAll(/\$(namespace|model|pod)\b/g, '.*') });
      const answer = await fetch(`http://${address}/api/v1/query?${query}`);
      const { data, error } = (await answer.json()) as Answer;
      if (data === undefined) throw new Error(`${expr}: ${error}`);
      return data.result.map(({ value }) => value[1]);
    },
    [Symbol.asyncDispose]: async () => {
      const ended = once(running, 'exit');
      if (running.kill('SIGKILL')) await ended;
    },
  };
}

/** What the service discovery of Prometheus tells about the ports of a pod. */
function discovered({ metadata, spec, status }: Existing<Pod>) {
  const labels = Object.entries(metadata.labels ?? {}).flatMap(([name, value]) => {
    const plain = name.replaceAll(/\W/g, '_');
    return [
      [`__meta_kubernetes_pod_label_${plain}`, value],
      [`__meta_kubernetes_pod_labelpresent_${plain}`, 'true'],
    ];
  });
  const ports = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(({ ports = [] }) => ports);
  return ports.map(({ name, containerPort }) => ({
    targets: [`${status?.podIP}:${containerPort}`],
    labels: {
      __meta_kubernetes_namespace: metadata.namespace,
      __meta_kubernetes_pod_name: metadata.name,
      __meta_kubernetes_pod_container_port_name: name,
      ...Object.fromEntries(labels),
    },
  }));
}
