/** One rule of a Role or ClusterRole. */
export interface PolicyRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

const READ = ['get', 'list', 'watch'] as const;

/**
 * Permissions for namespaced kinds in the namespaces that the operator manages: a ClusterRole, or a Role in each of
 * `watchNamespaces`. A test checks that the chart has the same rules.
 */
export const NAMESPACED_RULES: readonly PolicyRule[] = [
  { apiGroups: ['murmuration.dev'], resources: ['validatorfleets', 'networks'], verbs: [...READ] },
  // For the finalizer of a Network with debts.
  { apiGroups: ['murmuration.dev'], resources: ['networks'], verbs: ['patch'] },
  // For the models of an agreement, and of jobs.
  { apiGroups: ['murmuration.dev'], resources: ['models'], verbs: [...READ, 'create', 'patch', 'delete'] },
  {
    apiGroups: ['murmuration.dev'],
    resources: ['validatornodes', 'modelshards'],
    verbs: [...READ, 'create', 'patch', 'delete'],
  },
  {
    apiGroups: ['murmuration.dev'],
    resources: [
      'validatorfleets/status',
      'validatornodes/status',
      'models/status',
      'modelshards/status',
      'networks/status',
    ],
    verbs: ['patch'],
  },
  // For blockOwnerDeletion in owner references, if the cluster has OwnerReferencesPermissionEnforcement enabled.
  {
    apiGroups: ['murmuration.dev'],
    resources: ['validatorfleets/finalizers', 'validatornodes/finalizers', 'models/finalizers', 'networks/finalizers'],
    verbs: ['update'],
  },
  // Only labels are patched: those for NetworkPolicies, and of convicted validators.
  { apiGroups: [''], resources: ['pods'], verbs: [...READ, 'create', 'patch', 'delete'] },
  { apiGroups: [''], resources: ['services'], verbs: [...READ, 'create', 'patch', 'delete'] },
  // Watched by the operator's label, and otherwise read by name. Rules cannot select by label.
  { apiGroups: [''], resources: ['secrets'], verbs: [...READ, 'create', 'delete'] },
  { apiGroups: [''], resources: ['persistentvolumeclaims'], verbs: [...READ, 'create', 'patch', 'delete'] },
  { apiGroups: [''], resources: ['configmaps'], verbs: [...READ, 'create', 'patch', 'delete'] },
  { apiGroups: ['policy'], resources: ['poddisruptionbudgets'], verbs: [...READ, 'create', 'patch'] },
  { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['create', 'patch'] },
];

/** Permissions for cluster-scoped kinds: always a ClusterRole. */
export const CLUSTER_RULES: readonly PolicyRule[] = [
  {
    apiGroups: ['murmuration.dev'],
    resources: ['stakekeyreservations'],
    verbs: [...READ, 'create', 'delete'],
  },
  { apiGroups: ['murmuration.dev'], resources: ['stakekeyreservations/status'], verbs: ['patch'] },
  { apiGroups: [''], resources: ['namespaces', 'nodes'], verbs: [...READ] },
];

/** Permissions in the operator's own namespace: for its lease, and for the authority key and its record. */
export const OWN_RULES: readonly PolicyRule[] = [
  { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['get', 'create', 'update'] },
  { apiGroups: [''], resources: ['secrets'], verbs: ['get'], resourceNames: ['murmuration-authority'] },
  { apiGroups: [''], resources: ['secrets'], verbs: ['create'] },
  { apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'create'] },
  { apiGroups: [''], resources: ['pods'], verbs: ['get'] },
  { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['create', 'patch'] },
];
