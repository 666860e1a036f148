import type { Fields } from '../../json.ts';

const CORE = 'io.k8s.api.core.v1.';

/**
 * Defaults that Kubernetes sets in code and that are not in its schemas, by schema. Defaults that depend on other
 * fields are in the files of their kinds.
 */
export const CODE_DEFAULTS: Readonly<Record<string, Fields>> = {
  [`${CORE}ConfigMapVolumeSource`]: { defaultMode: 0o644 },
  [`${CORE}Container`]: { terminationMessagePath: '/dev/termination-log', terminationMessagePolicy: 'File' },
  [`${CORE}DownwardAPIVolumeSource`]: { defaultMode: 0o644 },
  [`${CORE}HTTPGetAction`]: { path: '/', scheme: 'HTTP' },
  [`${CORE}HostPathVolumeSource`]: { type: '' },
  [`${CORE}ObjectFieldSelector`]: { apiVersion: 'v1' },
  [`${CORE}PersistentVolumeClaimSpec`]: { volumeMode: 'Filesystem' },
  [`${CORE}PodSpec`]: {
    dnsPolicy: 'ClusterFirst',
    enableServiceLinks: true,
    restartPolicy: 'Always',
    schedulerName: 'default-scheduler',
    securityContext: {},
    terminationGracePeriodSeconds: 30,
  },
  [`${CORE}Probe`]: { failureThreshold: 3, periodSeconds: 10, successThreshold: 1, timeoutSeconds: 1 },
  [`${CORE}ProjectedVolumeSource`]: { defaultMode: 0o644 },
  [`${CORE}Secret`]: { type: 'Opaque' },
  [`${CORE}SecretVolumeSource`]: { defaultMode: 0o644 },
  [`${CORE}ServiceAccountTokenProjection`]: { expirationSeconds: 3600 },
  [`${CORE}ServiceSpec`]: { sessionAffinity: 'None', type: 'ClusterIP' },
};
