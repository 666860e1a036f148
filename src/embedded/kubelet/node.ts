/** The Node object of the cluster's only node. */

import { arch, availableParallelism, platform, release, totalmem } from 'node:os';
import type { KubeObject } from '../json.ts';
import { timeText } from '../json.ts';
import type { Objects } from '../objects.ts';
import type { Condition } from '../pod.ts';
import type { Resource } from '../resource.ts';
import { mergeConditions } from './pod/status.ts';

export interface NodeOptions {
  readonly objects: Objects;
  readonly nodes: Resource;
  readonly name: string;
  readonly address: string;
  readonly now: number;
}

const goArch: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64', ia32: '386' };
/** Reported kubelet version. */
const version = 'v1.33.0-embedded';

export function capacityOf(): Readonly<Record<string, string>> {
  return {
    cpu: String(availableParallelism()),
    memory: `${Math.floor(totalmem() / 1024)}Ki`,
    pods: '1000',
    'ephemeral-storage': '1Ti',
  };
}

const conditions: readonly Condition[] = [
  {
    type: 'MemoryPressure',
    status: 'False',
    reason: 'KubeletHasSufficientMemory',
    message: 'kubelet has sufficient memory available',
  },
  {
    type: 'DiskPressure',
    status: 'False',
    reason: 'KubeletHasNoDiskPressure',
    message: 'kubelet has no disk pressure',
  },
  {
    type: 'PIDPressure',
    status: 'False',
    reason: 'KubeletHasSufficientPID',
    message: 'kubelet has sufficient PID available',
  },
  { type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'kubelet is posting ready status' },
];

/** Creates or updates the Node. */
export function registerNode({ objects, nodes, name, address, now }: NodeOptions): void {
  const os = platform();
  const architecture = goArch[arch()] ?? arch();
  const labels = { 'kubernetes.io/hostname': name, 'kubernetes.io/os': os, 'kubernetes.io/arch': architecture };
  if (objects.find(nodes, { namespace: '', name }) === undefined) {
    objects.create(nodes, '', { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, spec: {} });
  }
  const capacity = capacityOf();
  objects.amend(nodes, { namespace: '', name }, (node) => ({
    ...node,
    metadata: { ...node.metadata, labels: { ...node.metadata.labels, ...labels } },
    status: {
      capacity,
      allocatable: capacity,
      conditions: mergeConditions(conditionsOf(node), conditions, now).map(({ lastProbeTime: _, ...condition }) => ({
        ...condition,
        lastHeartbeatTime: timeText(now),
      })),
      addresses: [
        { type: 'InternalIP', address },
        { type: 'Hostname', address: name },
      ],
      nodeInfo: {
        machineID: name,
        systemUUID: name,
        bootID: name,
        kernelVersion: release(),
        osImage: `${os} ${release()}`,
        containerRuntimeVersion: `node://${process.versions.node}`,
        kubeletVersion: version,
        kubeProxyVersion: '',
        operatingSystem: os,
        architecture,
      },
    },
  }));
}

const conditionsOf = (node: KubeObject): readonly Condition[] =>
  (node.status as { readonly conditions?: readonly Condition[] } | undefined)?.conditions ?? [];
