/** How a port of a validator is reached from outside the cluster. */
import { z } from 'zod';
import { annotations } from './metadata.ts';
import { integer, text } from './rules.ts';

const PORT = '([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])';
export const HOST_PORT = new RegExp(`^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|\\[[0-9a-f:]+\\]):${PORT}$`);

/** At this port, seats expect a reverse proxy with TLS. */
export const HTTPS_PORT = 443;

export const address = (field: string, example = 'seat.example.org:4003') =>
  text(HOST_PORT, 260, `${field} must be a host and a port in lower case, such as "${example}".`);

export const service = z.object({
  type: z.enum(['NodePort', 'LoadBalancer']).describe('Type of the Service.'),
  nodePort: integer(1, 65_535).optional().describe('Port on the nodes. Default: the cluster chooses one.'),
  annotations: annotations.optional().describe('Annotations of the Service, such as settings of a load balancer.'),
});
