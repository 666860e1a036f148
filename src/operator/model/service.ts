import { LABELS, type ModelSpec, PORTS, type PretrainedStatus, REASONS, serviceName } from '../../api/index.ts';
import { controllerOf, difference, type Existing, ownerReference, Service } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import { managed, validatorsOf } from '../labels.ts';
import { type Action, adoption } from '../reconcile/action.ts';
import { digestOf } from '../reconcile/digest.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { isRestored } from './plan.ts';

/** A Model and the Service with its name at one moment. */
export interface ModelService {
  readonly model: Existing<Model>;
  readonly service: Existing<Service> | undefined;
  readonly namespaceTerminating: boolean;
}

/** Annotation with the digest of a Service's settings in the spec, which shows that a setting was removed. */
export const SETTINGS = 'murmuration.dev/service-settings';
export const settingsOf = ({ metadata }: Service): string | undefined => metadata.annotations?.[SETTINGS];

/** The spec without what only the operator needs. */
export function withoutService(spec: ModelSpec): ModelSpec {
  const { service, ...serving } = spec.serving ?? {};
  return service === undefined ? spec : { ...spec, serving };
}

const isOwn = (service: Service, model: Model): boolean => controllerOf(service)?.uid === model.metadata.uid;

/** Creates the Service of a Model, and reverts changes of the fields that the operator sets. A foreign Service is not touched. */
export function planService(world: ModelService): readonly Action[] {
  const { model, service, namespaceTerminating } = world;
  if (model.metadata.deletionTimestamp !== undefined || namespaceTerminating) return [];
  const object = buildService(model);
  // An apply removes only fields that an earlier apply has set.
  if (service === undefined)
    return [{ do: settingsOf(object) === undefined ? 'create' : 'apply', kind: Service, object }];
  if (service.metadata.deletionTimestamp !== undefined) return [];
  if (isRestored(service, model)) return [adoption(Service, service, model)];
  const isChanged = difference(object, service) !== undefined || settingsOf(object) !== settingsOf(service);
  return isOwn(service, model) && isChanged ? [{ do: 'apply', kind: Service, object }] : [];
}

/** The error if a foreign Service has the name. */
export function takenService({ model, service }: ModelService): readonly Refusal[] {
  if (service === undefined || isOwn(service, model) || isRestored(service, model)) return [];
  const message = `Service ${service.metadata.name} exists, but does not belong to this Model. Delete it, or create the Model with another name.`;
  return [{ reason: REASONS.NameTaken, message }];
}

/** The URL for predictions inside the cluster. */
export const predictUrl = (model: Model, pretrained?: PretrainedStatus): string =>
  `http://${serviceName(model.metadata.name)}.${model.metadata.namespace}.svc:${PORTS.http}/v1/${routeOf(model, pretrained)}`;

function routeOf({ metadata, spec }: Model, pretrained: PretrainedStatus | undefined): string {
  if (spec.task === 'embedding') return 'embeddings';
  if (spec.task !== 'generation') return `models/${metadata.name}:predict`;
  // Every language model completes texts, but only one with a template can chat.
  return pretrained?.chat ? 'chat/completions' : 'completions';
}

/**
 * The Service selects all ready validators of the network. One that cannot answer forwards the request, so the endpoints are right
 * without the operator. Unless the spec names a type, users can change it.
 */
function buildService(model: Model): Service {
  const { name, namespace } = model.metadata;
  const { network } = model.spec;
  const settings = model.spec.serving?.service;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: serviceName(name),
      ...(namespace === undefined ? {} : { namespace }),
      labels: { ...managed, [LABELS.model]: name, [LABELS.network]: network },
      ...(settings && { annotations: { ...settings.annotations, [SETTINGS]: digestOf(settings) } }),
      ownerReferences: [ownerReference(model)],
    },
    spec: {
      ...(settings?.type && { type: settings.type }),
      selector: validatorsOf(network),
      ports: [{ name: 'http', port: PORTS.http, targetPort: 'http', protocol: 'TCP' }],
    },
  };
}
