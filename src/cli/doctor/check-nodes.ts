/** Checks GPUs, the cluster's DNS and clocks. Pure. */

import { duration, plural } from '../../client/numbers.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import type { Lease } from '../../lib/kube/index.ts';
import { isPodReady } from '../pod/ready.ts';
import type { Facts } from './facts.ts';
import { type Finding, findingsOf, whyUnknown } from './finding.ts';
import { gpusOf, specsOf } from './validator-specs.ts';

/** The default resource name of a GPU. */
const DEFAULT_GPU_RESOURCE = 'nvidia.com/gpu';

/** Checks that the cluster has the GPUs that validators request. Has no findings if they request none. */
export function checkGpus({ listed, nodes, devices }: Facts): readonly Finding[] {
  const { ok, error, warning, unknown } = findingsOf('gpus');
  if ('unknown' in listed) return [];
  const asking = specsOf(listed.value).flatMap(({ spec, wanted }) => gpusOf(spec).map((gpu) => ({ gpu, wanted })));
  const findings: Finding[] = [];
  if (asking.some(({ gpu }) => gpu.resourceClaims !== undefined)) findings.push(checkDeviceClaims(devices));
  const wanted = new Map<string, number>();
  for (const { gpu, wanted: replicas } of asking) {
    const { resourceClaims, resourceName = DEFAULT_GPU_RESOURCE, count = 1 } = gpu;
    if (resourceClaims === undefined) wanted.set(resourceName, (wanted.get(resourceName) ?? 0) + replicas * count);
  }
  for (const [resource, count] of wanted) {
    if ('unknown' in nodes) {
      findings.push(unknown(`Validators ask for ${count} ${resource}, but you may not list nodes.`));
      continue;
    }
    const offered = nodes.value.reduce(
      (sum, { status }) => sum + parseQuantity(status?.allocatable?.[resource] ?? 0),
      0,
    );
    if (offered === 0) {
      findings.push(
        error(
          `Validators ask for ${count} ${resource}, which no node offers.`,
          'Install the device plugin on the nodes with GPUs: docs/operations/gpu.md. Or remove resources.gpu.',
        ),
      );
    } else if (offered < count) {
      findings.push(
        warning(`Validators ask for ${count} ${resource}, the nodes have ${offered}.`, 'Add nodes, or lower replicas.'),
      );
    } else findings.push(ok(`The nodes have ${offered} ${resource}; validators ask for ${count}.`));
  }
  return findings;
}

function checkDeviceClaims(devices: Facts['devices']): Finding {
  const { ok, error, unknown } = findingsOf('gpus');
  if (devices === undefined || ('unknown' in devices && devices.unknown === 'Forbidden')) {
    return unknown('Validators claim devices, but you may not list resourceslices.');
  }
  if ('unknown' in devices) {
    return error(
      'Validators claim devices, but this cluster has no dynamic resource allocation.',
      'Use resources.gpu.resourceName with a device plugin, or Kubernetes 1.34 or later: docs/operations/gpu.md.',
    );
  }
  return devices.value > 0
    ? ok(`Drivers offer ${plural(devices.value, 'device')} for claims.`)
    : error(
        'Validators claim devices, but no driver offers any.',
        'Install the DRA driver of your GPUs: docs/operations/gpu.md.',
      );
}

export function checkDns({ dnsPods, isEmbedded }: Facts): readonly Finding[] {
  const { ok, error, warning, unknown } = findingsOf('dns');
  if (isEmbedded) return [ok('Embedded clusters resolve names themselves.')];
  if ('unknown' in dnsPods) return [unknown(whyUnknown(dnsPods, 'pods in kube-system'))];
  const ready = dnsPods.value.filter(isPodReady);
  if (ready.length > 0) return [ok(`${plural(ready.length, 'DNS pod')} ready.`)];
  return dnsPods.value.length > 0
    ? [
        error(
          'No DNS pod is ready, so validators do not find each other by name.',
          'See why: kubectl -n kube-system describe pods -l k8s-app=kube-dns',
        ),
      ]
    : [
        warning(
          'No DNS pods with the usual label k8s-app=kube-dns were found.',
          'Check that pods can resolve kubernetes.default.svc.',
        ),
      ];
}

/** A smaller clock skew is within the measurement error. */
const SKEW_WARNING_MS = 5_000;
/** With this clock skew, credentials and memberships appear to be expired or not yet valid. */
const SKEW_ERROR_MS = 60_000;
const setClock = 'Let NTP set the clock, for example with chrony or systemd-timesyncd.';

/** Compares the clocks of this machine and of the nodes with that of the API server. */
export function checkClocks({ serverAheadMs, nodeLeases }: Facts): readonly Finding[] {
  const { ok, unknown } = findingsOf('clocks');
  const wrong = serverAheadMs === undefined ? [] : checkSkew('this machine', -serverAheadMs);
  if ('unknown' in nodeLeases)
    return [...wrong, unknown('You may not list leases in kube-node-lease, which show the clocks of nodes.')];
  const ahead = nodeLeases.value.flatMap((lease) => {
    const by = aheadBy(lease);
    return by === undefined ? [] : [{ name: lease.metadata.name, by }];
  });
  const all = [...wrong, ...ahead.flatMap(({ name, by }) => checkSkew(`node ${name}`, by))];
  if (all.length > 0) return all;
  const others = ahead.length === 0 ? '' : ` and of ${plural(ahead.length, 'node')}`;
  return [ok(`The clocks of this machine${others} agree with the API server.`)];
}

function checkSkew(whose: string, ahead: number): readonly Finding[] {
  const { error, warning } = findingsOf('clocks');
  const by = Math.abs(ahead);
  if (by < SKEW_WARNING_MS) return [];
  const message = `The clock of ${whose} is ${duration(by)} ${ahead > 0 ? 'ahead of' : 'behind'} the API server.`;
  return [by < SKEW_ERROR_MS ? warning(message, setClock) : error(message, setClock)];
}

/**
 * How far the clock of a node is ahead of the API server's. The kubelet writes its own time into the lease, and the API server
 * notes when it did so.
 */
function aheadBy({ spec, metadata }: Lease): number | undefined {
  const written = (metadata.managedFields ?? [])
    .filter((entry) => JSON.stringify(entry).includes('"f:renewTime"'))
    .map(({ time }) => Date.parse(String(time)))
    .filter(Number.isFinite);
  const renewed = Date.parse(String(spec?.renewTime));
  return written.length === 0 || Number.isNaN(renewed) ? undefined : renewed - Math.max(...written);
}
