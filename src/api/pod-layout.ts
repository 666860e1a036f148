// Ports and paths inside a validator's pod: the operator writes them into pods, and the command line has them as defaults.
// Imports nothing, so that `murmur --help` can use it without loading the kinds.

/** Ports of a validator's pod. `blocks` listens on the pod's loopback address only; use port-forward to reach it. */
export const PORTS = {
  p2p: 4001,
  lines: 4002,
  joint: 4003,
  workers: 4004,
  code: 4005,
  http: 8080,
  blocks: 8081,
} as const;

/** Folders that are mounted into the containers of a validator's pod. */
export const MOUNTS = {
  /** Only in the signer. */
  stakeKey: '/keys/stake',
  identityKey: '/keys/identity',
  charter: '/etc/murmuration/charter',
  /** The volume. The validator mounts only its folder `validator`. */
  state: '/var/lib/murmuration',
  validatorState: '/var/lib/murmuration/validator',
  /** Shared by the signer and the validator. */
  run: '/run/murmuration',
  /** Data of models, as `configmap/<name>`, `claim/<name>` and `own`, and tokens of hubs, as `secret/<name>/<key>`. */
  data: '/data',
  /** Has the volumes `models` and `run`, which the validator shares with vLLM. */
  vllm: '/srv/vllm',
} as const;

/** The folder below `MOUNTS.data` with the Secret that `spec.proxy` of a Network names. Only seats have it. */
export const PROXY_FOLDER = 'proxy';
/** Keys of the data of that Secret. */
export const PROXY_FILES = { proxy: 'HTTPS_PROXY', exceptions: 'NO_PROXY', authorities: 'ca.crt' } as const;

/** Paths below `MOUNTS.vllm`. The validator writes `models`, and the sidecar `run`. */
export const VLLM_FILES = {
  launch: 'models/launch.json',
  bases: 'models/bases',
  adapters: 'models/adapters',
  status: 'run/status.json',
  socket: 'run/api.sock',
} as const;

/** Paths in a training pod. Its init container fills `folder` with the upload and the Python package. */
export const CODE_FILES = {
  folder: '/murmuration',
  upload: '/murmuration/code',
  python: '/murmuration/python',
  token: '/keys/code/token',
  /** The secret from which the Python package seeds its generators. It looks for this name beside the token. */
  seed: '/keys/code/seed',
} as const;

/** Environment variables of the containers of a training pod. */
export const CODE_VARIABLES = {
  url: 'MURMURATION_URL',
  tokenFile: 'MURMURATION_TOKEN_FILE',
  validator: 'MURMURATION_VALIDATOR',
  /** Only in a serving pod: the id of its code, and that code's `config` and `nodeConfig` as JSON. */
  predictor: 'MURMURATION_PREDICTOR',
  config: 'MURMURATION_CONFIG',
} as const;

/** Keys of the data of the Secrets that hold a validator's keys, and so the names of the mounted files. */
export const KEY_FILE = { identity: 'identity.key', stake: 'stake.key' } as const;

/** Key of the data of the ConfigMap that holds a network's charter, and so the name of the mounted file. */
export const CHARTER_FILE = 'charter.bin';
/** Key of a voting set in the same ConfigMap, before its digest. */
export const SET_FILE = 'set-';

/** Files in those folders. */
export const FILES = {
  stakeKey: `${MOUNTS.stakeKey}/${KEY_FILE.stake}`,
  identityKey: `${MOUNTS.identityKey}/${KEY_FILE.identity}`,
  charter: `${MOUNTS.charter}/${CHARTER_FILE}`,
  signerSocket: `${MOUNTS.run}/signer.sock`,
} as const;

/** Data keys of the rotation statements in these Secrets. In one, the previous key names this key as its successor. */
export const ROTATION_FILE = { identity: 'identity.rotation', stake: 'stake.rotation' } as const;

/** Environment variable of the signer: the public stake key that is reserved for its pod, in lower-case hex. */
export const STAKE_KEY_VARIABLE = 'STAKE_PUBLIC_KEY';

/** Environment variables of the signer: the mounted charter, who signs it for which network, and the uids of the pod and of its claim. */
export const SIGNER_VARIABLES = {
  charter: 'CHARTER_FILE',
  authority: 'CHARTER_AUTHORITY',
  network: 'CHARTER_NETWORK',
  pod: 'POD_UID',
  volume: 'VOLUME_UID',
} as const;

/** Data key in the Secret of a stake key: the id of the gap in its history that a person has confirmed. */
export const CONFIRMATION_FILE = 'stake.confirmed';
