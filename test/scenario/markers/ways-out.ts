/**
 * Every HTTP route and every protocol, and who gets it. test/unit/ways-out.test.ts and protocols.test.ts fail for one that is missing here.
 * markers.long.test.ts calls each route, and listens to all that seats send to each other.
 */

/** Who else than the owner gets an answer: anyone who reaches the port, or nobody. No answer may have a marker. */
export type Audience = 'anyone' | 'owner';

export type Routes = Readonly<Record<string, Audience>>;

const all = (audience: Audience, ...routes: readonly string[]): Routes =>
  Object.fromEntries(routes.map((route) => [route, audience]));

/** A route for POST, and the one that says so to other methods. */
const posted = (others: string, ...paths: readonly string[]): readonly string[] =>
  paths.flatMap((path) => [`POST ${path}`, `${others} ${path}`]);

const PAGE_FILES = [
  'GET /:place',
  'GET /:place/',
  'GET /:place/style.css',
  'GET /:place/icon.svg',
  'GET /:place/page/:file',
];
const PAGE_DATA = ['GET /:place/live', 'POST /:place/models/:model/:route'];

/** By the file that makes the server. */
export const SERVERS = {
  'src/validator/http/server.ts': {
    ...all(
      'anyone',
      ...['GET /healthz', 'GET /readyz', 'GET /metrics', 'GET /v1/models', 'GET /public/v1/models'],
      ...['GET /v1/models/:name', 'GET /v1/models/:name/metadata', 'GET /v1/models/:name/history'],
      ...['GET /v1/models/:name/versions/:version', 'GET /v1/models/:name/versions/:version/metadata'],
      ...posted('PUT,PATCH,DELETE,OPTIONS', '/v1/models/:call', '/v1/models/:name/versions/:call'),
      ...['GET /v2', 'GET /v2/health/live', 'GET /v2/health/ready'],
      ...['/v2/models/:name', '/v2/models/:name/versions/:version'].flatMap((path) => [
        ...[`GET ${path}`, `GET ${path}/ready`, `POST ${path}/infer`],
      ]),
      ...posted(
        'GET,PUT,PATCH,DELETE,OPTIONS',
        ...['/v1/embeddings', '/v1/completions', '/v1/chat/completions', '/v1/rerank', '/v1/responses'],
        ...['/v1/messages', '/v1/messages/count_tokens', '/tokenize', '/detokenize'],
      ),
    ),
    ...all(
      'owner',
      ...['GET /status', 'GET /v1/traffic', 'GET /v1/evidence', 'GET /v1/evidence/:id', 'POST /v1/evidence'],
      ...['certificate', 'evaluation', 'rounds', 'alone'].map((what) => `GET /v1/models/:name/${what}`),
    ),
  },
  // The log and the files of code can have rows, and so have the blocks of an upload.
  'src/validator/http/block-gateway.ts': all(
    'owner',
    ...['GET /ipfs/:cid', 'GET /blocks', 'PUT /uploads/:upload/:block'],
    ...['GET /code/:uid/outputs', 'GET /code/:uid/output', 'GET /code/:uid/log'],
  ),
  'src/validator/code/server.ts': all(
    'owner',
    ...['GET /v1/code', 'POST /v1/next', 'GET /v1/presence', 'GET /v1/state', 'PUT /v1/state', 'POST /v1/log'],
    ...['GET /v1/tensors', 'GET /v1/outputs', 'GET /v1/output', 'PUT /v1/output', 'DELETE /v1/output'],
    ...['GET /v1/predictors/:id/code', 'GET /v1/predictors/:id/settings', 'POST /v1/predictors/:id/next'],
  ),
  'src/network/trust/signer/signer-server.ts': all(
    'owner',
    ...['GET /healthz', 'GET /v1/identity', 'GET /v1/history', 'POST /v1/consent', 'POST /v1/votes'],
  ),
  'src/operator/http.ts': all('anyone', 'GET /metrics', 'GET /healthz', 'GET /readyz'),
  'src/ui/local-page.ts': all('owner', ...PAGE_FILES, ...PAGE_DATA),
  'src/ui/shared-page.ts': {
    ...all('anyone', 'GET /', ...PAGE_FILES, 'POST /:place/session', 'DELETE /:place/session'),
    ...all('owner', ...PAGE_DATA),
  },
} as const satisfies Readonly<Record<string, Routes>>;

/** Other files that make a server, and why it needs no routes here. */
export const OTHER_LISTENERS: Readonly<Record<string, string>> = {
  'src/validator/json-server.ts': 'It makes the empty servers of a validator.',
  'src/ui/server.ts': 'It makes the servers of the page.',
  'src/embedded/server/server.ts': 'It is the API server, which needs the token of the kubeconfig.',
  'src/embedded/kubelet/network/addresses.ts': 'It closes each connection.',
  'src/embedded/store/folder-lock.ts': 'It closes each connection.',
  'src/embedded/kubelet/network/node-ports.ts': 'It passes connections on to the ports of pods.',
  'src/client/pod/tunnels.ts': 'It passes connections of its user on to the ports of pods.',
  'src/cli/commands/code/relay.ts': 'It passes connections of the code on to its validator.',
  'src/cli/trial-chain/chain-process.ts': 'It only finds a free port.',
  'src/network/overlay/joint/transport/listener.ts': 'It carries the protocols.',
  'src/network/overlay/direct-channels/sockets.ts': 'It carries the protocols.',
};

/** The protocols that can carry rows, or what a client has asked, and to whom on purpose. No seat of another owner may call them. */
export const WITH_ROWS: Readonly<Record<string, string>> = {
  data: 'Validators of one owner copy the uploads that its Models name.',
  embeddings: 'Validators of one owner share what they have computed from the shared rows.',
  forgeries: 'Validators of one owner examine a task of a worker.',
  predict: 'Validators of one owner forward a request.',
  'predict-stream': 'The same.',
  stage: 'The same, for the layers of a pipeline.',
  user: 'A user lends rows to the validators that have invited it.',
  'worker/task': 'An invited worker gets rows to train on.',
  'worker/stream': 'The same.',
};

/**
 * Seats may call these, but get rows only if the agreement says so: the proofs of audits have the batches that were trained on, and a
 * checked answer has its request. Both need `learning.audit`, which needs rows that all owners share.
 */
export const WITH_AGREED_ROWS: readonly string[] = ['accusations', 'audit', 'check-answer'];

/** They carry weights, and what describes a version, a member or a payment. */
export const WITHOUT_ROWS: readonly string[] = [
  ...['adapters', 'agreements', 'base-chunk', 'base-share', 'block', 'challenge', 'charter', 'chunks', 'hello'],
  ...['learn', 'line', 'payroll', 'piece', 'report', 'result', 'round-notes', 'round-sums', 'round-weights'],
  ...['settlement', 'statements', 'versions', 'voting-set', 'worker/chunk', 'worker/join', 'worker/result'],
];
