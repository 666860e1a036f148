/** Checks whether the NetworkPolicies of a namespace let validators reach each other and the operator reach them. Pure. */
import { LABELS, PORTS } from '../../api/index.ts';
import type { Facts, LabelSelector, NetworkPolicy, PolicyPeer, PolicyRule } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';

type Labels = Readonly<Record<string, string>>;

/** A pod at one end of a connection. */
interface Endpoint {
  readonly labels: Labels;
  readonly namespace: { readonly name: string; readonly labels: Labels };
}

interface Port {
  readonly name: string;
  readonly number: number;
  readonly protocol: 'TCP' | 'UDP';
}

const validatorPorts: readonly Port[] = [
  { name: 'p2p', number: PORTS.p2p, protocol: 'TCP' },
  { name: 'lines', number: PORTS.lines, protocol: 'TCP' },
];
const dnsPorts: readonly Port[] = [{ name: 'dns', number: 53, protocol: 'UDP' }];

const dns: Endpoint = {
  labels: { 'k8s-app': 'kube-dns' },
  namespace: { name: 'kube-system', labels: { 'kubernetes.io/metadata.name': 'kube-system' } },
};

const fix =
  `Allow TCP ports ${PORTS.p2p} and ${PORTS.lines} between pods with the label ${LABELS.network}, from the operator, and DNS. ` +
  'The chart has such a policy: networkPolicy.enabled.';

export function checkNetwork(facts: Facts): readonly Finding[] {
  const { policies, namespace, isEmbedded } = facts;
  const { ok, error, unknown } = findingsOf('network');
  if (isEmbedded) return [];
  if ('unknown' in policies) {
    return policies.unknown === 'NotServed' ? [] : [unknown(`You may not list networkpolicies in ${namespace}.`)];
  }
  const validator = validatorIn(facts);
  const operator = operatorIn(facts);
  const between = 'Connections between validators';
  const blocked = [
    { what: between, by: blockers(policies.value, 'Ingress', validator, validator, validatorPorts) },
    { what: between, by: blockers(policies.value, 'Egress', validator, validator, validatorPorts) },
    { what: 'DNS requests of validators', by: blockers(policies.value, 'Egress', validator, dns, dnsPorts) },
    ...(operator === undefined
      ? []
      : [
          {
            what: 'Connections from the operator to validators',
            by: blockers(policies.value, 'Ingress', validator, operator, validatorPorts),
          },
        ]),
  ].filter(({ by }) => by.length > 0);
  const findings = [...Map.groupBy(blocked, ({ what }) => what)].map(([what, all]) => {
    const names = [...new Set(all.flatMap(({ by }) => by))].join(', ');
    return error(`${what} are allowed by none of the NetworkPolicies that restrict them: ${names}.`, fix);
  });
  if (findings.length > 0) return findings;
  const count = policies.value.length;
  return [
    ok(count === 0 ? `Namespace ${namespace} has no NetworkPolicies.` : 'NetworkPolicies let validators connect.'),
  ];
}

/** A validator's pod, with the labels that all validators share. */
function validatorIn({ namespace, ownNamespace, listed }: Facts): Endpoint {
  const network = 'value' in listed ? listed.value.nodes[0]?.spec.network : undefined;
  return {
    labels: {
      'app.kubernetes.io/name': 'murmuration-validator',
      'app.kubernetes.io/component': 'validator',
      'app.kubernetes.io/managed-by': 'murmuration',
      [LABELS.network]: network ?? 'default',
    },
    namespace: { name: namespace, labels: 'value' in ownNamespace ? (ownNamespace.value.metadata.labels ?? {}) : {} },
  };
}

function operatorIn({ operators }: Facts): Endpoint | undefined {
  const pod = 'value' in operators ? operators.value[0] : undefined;
  if (pod === undefined) return undefined;
  const { namespace = '', labels = {} } = pod.metadata;
  // Kubernetes gives every namespace this label.
  return { labels, namespace: { name: namespace, labels: { 'kubernetes.io/metadata.name': namespace } } };
}

/**
 * Names of the policies that keep `pod` from connecting with `other` on all these ports; empty if it can. A pod
 * that no policy selects is open; otherwise one rule of any of these policies must allow the connection.
 */
function blockers(
  policies: readonly NetworkPolicy[],
  direction: 'Ingress' | 'Egress',
  pod: Endpoint,
  other: Endpoint,
  ports: readonly Port[],
): readonly string[] {
  const applied = policies.filter(({ spec }) => {
    const types = spec.policyTypes ?? (spec.egress === undefined ? ['Ingress'] : ['Ingress', 'Egress']);
    return types.includes(direction) && matches(spec.podSelector ?? {}, pod.labels);
  });
  const rules = applied.flatMap(({ spec }) => (direction === 'Ingress' ? spec.ingress : spec.egress) ?? []);
  const isOpen = ports.every((port) =>
    rules.some((rule) => hasPort(rule, port) && hasPeer(direction === 'Ingress' ? rule.from : rule.to, other, pod)),
  );
  return isOpen ? [] : applied.map(({ metadata }) => metadata.name);
}

const hasPort = (rule: PolicyRule, port: Port): boolean =>
  rule.ports === undefined ||
  rule.ports.length === 0 ||
  rule.ports.some(({ protocol = 'TCP', port: from, endPort }) => {
    if (protocol !== port.protocol) return false;
    if (typeof from !== 'number') return from === undefined || from === port.name;
    return from <= port.number && port.number <= (endPort ?? from);
  });

const hasPeer = (peers: readonly PolicyPeer[] | undefined, other: Endpoint, pod: Endpoint): boolean =>
  peers === undefined ||
  peers.length === 0 ||
  peers.some(({ ipBlock, namespaceSelector, podSelector }) => {
    // Addresses of pods are not known here, so every IP block is assumed to include them.
    if (ipBlock !== undefined) return true;
    const isThere =
      namespaceSelector === undefined
        ? other.namespace.name === pod.namespace.name
        : matches(namespaceSelector, other.namespace.labels);
    return isThere && matches(podSelector ?? {}, other.labels);
  });

function matches({ matchLabels = {}, matchExpressions = [] }: LabelSelector, labels: Labels): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values = [] }) => {
      const value = labels[key];
      if (operator === 'Exists') return value !== undefined;
      if (operator === 'DoesNotExist') return value === undefined;
      const isIn = value !== undefined && values.includes(value);
      return operator === 'In' ? isIn : !isIn;
    })
  );
}
