import type { Cause } from '../cause.ts';
import { check, complete } from '../fields/index.ts';
import type { KubeObject } from '../json.ts';
import type { Column, Resource } from '../resource.ts';
import { ALL_VERBS } from '../resource.ts';
import { AGE, as, NAME, text } from './columns.ts';
import { definitionWarnings } from './custom/custom-resources.ts';
import { checkDefinition, completeDefinition, definitionColumns } from './custom-resource-definition.ts';
import { budgetColumns, checkBudget, completeBudget } from './disruption-budget.ts';
import {
  checkEvent,
  checkNewEvent,
  eventColumns,
  eventFields,
  newEventColumns,
  newEventFields,
  storedAsCore,
} from './event.ts';
import { completeNamespace, namespaceColumns } from './namespace.ts';
import { nodeColumns } from './node.ts';
import { checkPod } from './pod/check.ts';
import { podColumns } from './pod/columns.ts';
import { admitPod, completePod } from './pod/defaults.ts';
import { schemaOf } from './schemas/schemas.ts';
import {
  checkConfigMap,
  checkSecret,
  completeSecret,
  configMapColumns,
  secretColumns,
} from './secret-and-config-map.ts';
import { admitService, checkService, completeService, serviceColumns } from './service.ts';
import { storedForm } from './stored-form.ts';
import { checkClaim, claimColumns, completeClaim } from './volume-claim.ts';

interface Lease {
  readonly spec?: { readonly holderIdentity?: string };
}

const leaseColumns: readonly Column[] = [
  NAME,
  text('Holder', 'Who has the lease.', (object) => as<Lease>(object).spec?.holderIdentity ?? ''),
  AGE,
];

/** The properties in which a kind differs from the others. */
type Own = Pick<Resource, 'kind' | 'columns'> &
  Partial<Omit<Resource, 'schema' | 'group' | 'version'>> & { readonly apiVersion?: string };

const KINDS: readonly Own[] = [
  { kind: 'ConfigMap', shortNames: ['cm'], columns: configMapColumns, check: checkConfigMap },
  { kind: 'Event', shortNames: ['ev'], columns: eventColumns, selectable: eventFields, check: checkEvent },
  {
    kind: 'Namespace',
    shortNames: ['ns'],
    namespaced: false,
    hasStatus: true,
    verbs: ALL_VERBS.filter((verb) => verb !== 'deletecollection'),
    columns: namespaceColumns,
    selectable: ['status.phase'],
    complete: completeNamespace,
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
    complete: completeClaim,
    check: checkClaim,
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
    complete: completePod,
    admit: admitPod,
    check: checkPod,
  },
  { kind: 'Secret', columns: secretColumns, selectable: ['type'], complete: completeSecret, check: checkSecret },
  {
    kind: 'Service',
    shortNames: ['svc'],
    categories: ['all'],
    hasStatus: true,
    columns: serviceColumns,
    selectable: ['spec.clusterIP', 'spec.type'],
    complete: completeService,
    admit: admitService,
    check: checkService,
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
    complete: completeDefinition,
    warn: definitionWarnings,
    check: checkDefinition,
  },
  { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', columns: leaseColumns },
  {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    shortNames: ['ev'],
    columns: newEventColumns,
    selectable: newEventFields,
    storedAs: storedAsCore,
    check: checkNewEvent,
  },
  {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    shortNames: ['pdb'],
    hasStatus: true,
    columns: budgetColumns,
    complete: completeBudget,
    check: checkBudget,
  },
];

function resourceOf({ apiVersion = 'v1', complete: completeKind, check: checkKind, ...own }: Own): Resource {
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
      const full = complete(schema, storedForm(schema, object));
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

let made: readonly Resource[] | undefined;

/** The built-in Kubernetes kinds that this cluster serves. */
export function kubernetesResources(): readonly Resource[] {
  made ??= KINDS.map(resourceOf);
  return made;
}
