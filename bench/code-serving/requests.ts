/** The request with one image for each network, and the outputs in its response. */
import type { Target } from './load.ts';

/** The networks are those of app/networks.py. */
export const NETWORKS = {
  cnn: { shape: [1, 1, 28, 28], outputs: 10 },
  resnet: { shape: [1, 3, 224, 224], outputs: 1000 },
} as const;
export type Network = keyof typeof NETWORKS;

type Request = Omit<Target, 'host' | 'port'>;

const BINARY = { 'content-type': 'application/octet-stream' };

function imageOf(network: Network): Buffer {
  const length = NETWORKS[network].shape.reduce<number>((product, side) => product * side, 1);
  return Buffer.from(Uint8Array.from({ length }, (_, at) => 128 + 127 * Math.sin(at)));
}

/** The Open Inference Protocol, with binary tensors in both directions. */
export function openInferenceRequest(network: Network): Request {
  const image = imageOf(network);
  const { shape } = NETWORKS[network];
  const json = JSON.stringify({
    inputs: [{ name: 'images', datatype: 'UINT8', shape, parameters: { binary_data_size: image.length } }],
    parameters: { binary_data_output: true },
  });
  return {
    path: `/v2/models/${network}/infer`,
    headers: { ...BINARY, 'inference-header-content-length': String(json.length) },
    body: Buffer.concat([Buffer.from(json), image]),
  };
}

export const bareRequest = (network: Network): Request => ({
  path: '/predict',
  headers: BINARY,
  body: imageOf(network),
});

/** All responses end with the outputs. */
export const outputsIn = (network: Network, response: Buffer): Float32Array =>
  new Float32Array(new Uint8Array(response.subarray(-4 * NETWORKS[network].outputs)).buffer);
