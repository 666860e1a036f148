import { usageError } from '../../client/errors.ts';
import { Client, type ClusterConfig, Pod } from '../../lib/kube/index.ts';

/** The image of the operator's own container, so that installations without Helm name the image in one place. */
export async function imageOfPod(config: ClusterConfig, namespace: string, name: string | undefined): Promise<string> {
  if (name !== undefined) {
    const client = Client.from(config);
    try {
      const pod = await client.find(Pod, { namespace, name });
      const image = pod?.spec?.containers.find((container) => container.name === 'operator')?.image;
      if (image !== undefined) return image;
    } finally {
      await client.close();
    }
  }
  throw usageError(
    'The operator needs to know the image of validators, and it does not run in a pod with a container named "operator".',
    'Set --image, for example --image murmuration:0.7.0.',
  );
}
