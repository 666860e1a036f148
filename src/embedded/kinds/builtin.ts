import type { Cause } from '../cause.ts';
import { applyDefaults, check } from '../fields/index.ts';
import type { KubeObject } from '../json.ts';
import type { Column, Resource } from '../resource.ts';
import { ALL_VERBS } from '../resource.ts';
import { AGE, as, NAME, text } from './columns.ts';
import { definitionWarnings } from './custom/custom-resources.ts';
import { definitionColumns, setDefinitionDefaults, validateDefinition } from './custom-resource-definition.ts';
import { budgetColumns, setBudgetDefaults, validateBudget } from './disruption-budget.ts';
import {
  eventColumns,
  eventFields,
  eventsV1Columns,
  eventsV1Fields,
  storedAsCore,
  validateEvent,
  validateEventsV1,
} from './event.ts';
import { namespaceColumns, setNamespaceDefaults } from './namespace.ts';
import { nodeColumns } from './node.ts';
import { podColumns } from './pod/columns.ts';
import { admitPod, setPodDefaults } from './pod/defaults.ts';
import { validatePod } from './pod/validate.ts';
import { schemaOf } from './schemas/schemas.ts';
import {
  configMapColumns,
  secretColumns,
  setSecretDefaults,
  validateConfigMap,
  validateSecret,
} from './secret-and-config-map.ts';
import { admitService, serviceColumns, setServiceDefaults, validateService } from './service.ts';
import { storedForm } from './stored-form.ts';
import { claimColumns, setClaimDefaults, validateClaim } from './volume-claim.ts';

interface Lease {
  readonly spec?: { readonly holderIdentity?: string };
}

const leaseColumns: readonly Column[] = [
  NAME,
  text('Holder', 'Identity of the lease holder.', (object) => as<Lease>(object).spec?.holderIdentity ?? ''),
  AGE,
];

/** The properties in which a kind differs from the others. */
type KindOptions = Pick<Resource, 'kind' | 'columns'> &
  Partial<Omit<Resource, 'schema' | 'group' | 'version'>> & { readonly apiVersion?: string };

const KINDS: readonly KindOptions[] = [
  { kind: 'ConfigMap', shortNames: ['cm'], columns: configMapColumns, check: validateConfigMap },
  { kind: 'Event', shortNames: ['ev'], columns: eventColumns, selectable: eventFields, check: validateEvent },
  {
    kind: 'Namespace',
    shortNames: ['ns'],
    namespaced: false,
    hasStatus: true,
    verbs: ALL_VERBS.filter((verb) => verb !== 'deletecollection'),
    columns: namespaceColumns,
    selectable: ['status.phase'],
    complete: setNamespaceDefaults,
  },
  {
    kind: 'Node',
    shortNames: ['no'],
    namespaced: false,
    hasStatus: true,
    columns: nodeColumns,
    selectable: ['spec.unschedulable'],
  },
  {
    kind: 'PersistentVolumeClaim',
    shortNames: ['pvc'],
    hasStatus: true,
    columns: claimColumns,
    complete: setClaimDefaults,
    check: validateClaim,
  },
  {
    kind: 'Pod',
    shortNames: ['po'],
    categories: ['all'],
    hasStatus: true,
    columns: podColumns,
    selectable: [
      'spec.nodeName',
      'spec.restartPolicy',
      'spec.schedulerName',
      'spec.serviceAccountName',
      'spec.hostNetwork',
      'status.phase',
      'status.podIP',
      'status.nominatedNodeName',
    ],
    complete: setPodDefaults,
    admit: admitPod,
    check: validatePod,
  },
  { kind: 'Secret', columns: secretColumns, selectable: ['type'], complete: setSecretDefaults, check: validateSecret },
  {
    kind: 'Service',
    shortNames: ['svc'],
    categories: ['all'],
    hasStatus: true,
    columns: serviceColumns,
    selectable: ['spec.clusterIP', 'spec.type'],
    complete: setServiceDefaults,
    admit: admitService,
    check: validateService,
  },
  { kind: 'ServiceAccount', shortNames: ['sa'], columns: [NAME, AGE] },
  {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    shortNames: ['crd', 'crds'],
    categories: ['api-extensions'],
    namespaced: false,
    hasStatus: true,
    columns: definitionColumns,
    complete: setDefinitionDefaults,
    warn: definitionWarnings,
    check: validateDefinition,
  },
  { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', columns: leaseColumns },
  {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    shortNames: ['ev'],
    columns: eventsV1Columns,
    selectable: eventsV1Fields,
    storedAs: storedAsCore,
    check: validateEventsV1,
  },
  {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    shortNames: ['pdb'],
    hasStatus: true,
    columns: budgetColumns,
    complete: setBudgetDefaults,
    check: validateBudget,
  },
];

function resourceOf({ apiVersion = 'v1', complete: completeKind, check: checkKind, ...own }: KindOptions): Resource {
  const [group = '', version = ''] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
  const singular = own.kind.toLowerCase();
  const schema = schemaOf(apiVersion, own.kind);
  /**
   * The functions of a kind rely on the types in its schema, so they run only on objects without errors other than
   * missing fields.
   */
  const fits = (object: KubeObject): boolean => check(schema, object).every(isMissing);
  return {
    group,
    version,
    plural: `${singular}s`,
    singular,
    shortNames: [],
    categories: [],
    namespaced: true,
    verbs: ALL_VERBS,
    hasStatus: false,
    schema,
    ...own,
    complete: (object: KubeObject, before: KubeObject | undefined): KubeObject => {
      // storedForm removes empty values, for which there may be a default
      const full = applyDefaults(schema, storedForm(schema, object));
      return completeKind === undefined || !fits(full) ? full : completeKind(full, before);
    },
    ...(checkKind === undefined
      ? {}
      : {
          check: (object, before) => {
            const known = check(schema, object);
            const isNew = (cause: Cause): boolean =>
              !known.some((one) => isMissing(cause) && one.field === cause.field);
            return known.every(isMissing) ? checkKind(object, before).filter(isNew) : [];
          },
        }),
  };
}

const isMissing = ({ reason }: Cause): boolean => reason === 'FieldValueRequired';

let cached: readonly Resource[] | undefined;

/** The built-in Kubernetes kinds that this cluster serves. */
export function kubernetesResources(): readonly Resource[] {
  cached ??= KINDS.map(resourceOf);
  return cached;
}
