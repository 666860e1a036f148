/** Routes for version, health, discovery and OpenAPI documents. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { reviewResources } from './access-reviews.ts';
import { aggregated, coreVersions, groupList, oneGroup, resourceList } from './discovery.ts';
import { OpenApi } from './openapi.ts';
import { acceptedTypes } from './output-format.ts';
import { type Cluster, resourceNotFound, respond } from './request.ts';

/** Reported Kubernetes version, by which clients choose API features. */
const VERSION = {
  major: '1',
  minor: '33',
  gitVersion: 'v1.33.0+embedded',
  gitCommit: '',
  gitTreeState: 'clean',
  buildDate: '1970-01-01T00:00:00Z',
  goVersion: '',
  compiler: '',
  platform: `${process.platform}/${process.arch}`,
};

const DISCOVERY = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

const wantsAggregated = ({ headers }: FastifyRequest): boolean =>
  acceptedTypes(headers.accept).some(
    ({ type, parameters }) =>
      type === 'application/json' &&
      parameters.get('as') === 'APIGroupDiscoveryList' &&
      parameters.get('g') === 'apidiscovery.k8s.io' &&
      parameters.get('v') === 'v2',
  );

/**
 * An OpenAPI v2 document without schemas, as protobuf: field 1 is the version, "2.0". kubectl asks for it when it applies a List, and
 * leaves the check of kinds that are not in it to the server.
 */
const OPENAPI_V2 = Buffer.from('\x0a\x032.0', 'latin1');
const OPENAPI_V2_TYPE = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';

export function serveDocuments(http: FastifyInstance, { resources }: Pick<Cluster, 'resources'>): void {
  const all = () => [...resources.all, ...reviewResources];
  const found = (reply: FastifyReply, document: Parameters<typeof respond>[1] | undefined): FastifyReply => {
    if (document === undefined) throw resourceNotFound();
    return respond(reply, document);
  };
  const openApi = new OpenApi();

  http.get('/version', async (_request, reply) => respond(reply, VERSION));
  for (const path of ['/healthz', '/livez', '/readyz']) http.get(path, async (_request, reply) => reply.send('ok'));

  http.get('/api', async (request, reply) =>
    wantsAggregated(request)
      ? respond(reply, aggregated(all(), 'api'), 200, DISCOVERY)
      : respond(reply, coreVersions(request.headers.host ?? '')),
  );
  http.get('/apis', async (request, reply) =>
    wantsAggregated(request)
      ? respond(reply, aggregated(all(), 'apis'), 200, DISCOVERY)
      : respond(reply, groupList(all())),
  );
  http.get<{ Params: { version: string } }>('/api/:version', async ({ params }, reply) =>
    found(reply, resourceList(all(), '', params.version)),
  );
  http.get<{ Params: { group: string } }>('/apis/:group', async ({ params }, reply) =>
    found(reply, oneGroup(all(), params.group)),
  );
  http.get<{ Params: { group: string; version: string } }>('/apis/:group/:version', async ({ params }, reply) =>
    found(reply, resourceList(all(), params.group, params.version)),
  );

  http.get('/openapi/v2', async (_request, reply) => reply.type(OPENAPI_V2_TYPE).send(OPENAPI_V2));
  http.get('/openapi/v3', async (_request, reply) => respond(reply, openApi.index(resources.all)));
  http.get<{ Params: { '*': string } }>('/openapi/v3/*', async ({ params }, reply) => {
    const text = openApi.text(resources.all, params['*']);
    if (text === undefined) throw resourceNotFound();
    return reply.type('application/json').send(text);
  });
}
