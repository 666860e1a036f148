// Schema, defaults, validation and columns of each kind. Built-in kinds use the schemas of Kubernetes from
// data/kubernetes.json.gz, custom resources those of their CustomResourceDefinitions.
export { kubernetesResources } from './builtin.ts';
export { resourcesOf } from './custom/custom-resources.ts';
export { murmurationDefinitions } from './custom/murmuration-kinds.ts';
export { openApiOf } from './schemas/openapi.ts';
export { hasNodePorts, NODE_PORTS, type Service, type ServicePort } from './service.ts';
export type { Claim } from './volume-claim.ts';
