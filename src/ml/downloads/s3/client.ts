/** Configures the AWS SDK from a grant. Its default chain of credentials is never used, since that ends at the role of the node. */
import { readFile } from 'node:fs/promises';
import { S3Client } from '@aws-sdk/client-s3';
import { fromHttp } from '@aws-sdk/credential-provider-http';
import { fromWebToken } from '@aws-sdk/credential-provider-web-identity';
import type { Dispatcher } from 'undici';
import { type Grant, S3_KEYS } from '../../../api/index.ts';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import { DataError, notData, safe } from '../../data/index.ts';
import type { Environment } from '../dispatcher.ts';
import { type Grants, optionalKey, requiredKey } from '../grants.ts';
import { requestHandlerOf } from './request-handler.ts';

type Credentials = Awaited<ReturnType<ReturnType<typeof fromHttp>>>;

/** The SDK looks in ~/.aws for each setting that it is not given. */
const commonSettings = (region: string, dispatcher: Dispatcher) => ({
  region,
  requestHandler: requestHandlerOf(dispatcher),
  defaultsMode: 'standard' as const,
  retryMode: 'standard',
  maxAttempts: 3,
  authSchemePreference: [],
  sigv4aSigningRegionSet: [region],
  useDualstackEndpoint: false,
  useFipsEndpoint: false,
  disableClockSkewCorrection: false,
  ignoreConfiguredEndpointUrls: true,
  userAgentAppId: 'murmuration',
});

export function clientFor(grant: Grant, grants: Grants, dispatcher: Dispatcher): S3Client {
  const { endpoint, secretRef, podIdentity, region = grants.env.AWS_REGION || 'us-east-1' } = grant;
  const settings = {
    ...commonSettings(region, dispatcher),
    ...(endpoint === undefined ? { followRegionRedirects: true } : { endpoint, forcePathStyle: true }),
    useArnRegion: false,
    disableS3ExpressSessionAuth: true,
    // Many compatible stores refuse the newer checksums.
    requestChecksumCalculation: 'WHEN_REQUIRED' as const,
    responseChecksumValidation: 'WHEN_REQUIRED' as const,
  };
  if (secretRef) return new S3Client({ ...settings, credentials: () => fromSecret(grants, secretRef.name) });
  if (podIdentity) return new S3Client({ ...settings, credentials: () => fromPod(grants.env, region, dispatcher) });
  // A public bucket.
  const credentials = { accessKeyId: '', secretAccessKey: '' };
  return new S3Client({ ...settings, credentials, signer: { sign: async (request) => request } });
}

async function fromSecret(grants: Grants, name: string): Promise<Credentials> {
  const [id, secret, session] = S3_KEYS;
  const sessionToken = await optionalKey(grants, name, session);
  return {
    accessKeyId: await requiredKey(grants, name, id),
    secretAccessKey: await requiredKey(grants, name, secret),
    ...(sessionToken && { sessionToken }),
  };
}

/** Uses the variables and the token that the cluster adds to a pod whose ServiceAccount has a role. */
async function fromPod(env: Environment, region: string, dispatcher: Dispatcher): Promise<Credentials> {
  const { AWS_ROLE_ARN: roleArn, AWS_WEB_IDENTITY_TOKEN_FILE: webToken, AWS_ENDPOINT_URL_STS: endpoint } = env;
  const { AWS_CONTAINER_CREDENTIALS_FULL_URI: agent, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: agentToken } = env;
  try {
    if (roleArn && webToken) {
      const clientConfig = { ...commonSettings(env.AWS_REGION || region, dispatcher), ...(endpoint && { endpoint }) };
      const webIdentityToken = await readFile(webToken, 'utf8');
      return await fromWebToken({ roleArn, roleSessionName: 'murmuration', webIdentityToken, clientConfig })();
    }
    if (agent && agentToken) {
      return await fromHttp({
        awsContainerCredentialsFullUri: agent,
        awsContainerAuthorizationTokenFile: agentToken,
        // Empty, or they are taken from process.env.
        awsContainerCredentialsRelativeUri: '',
        awsContainerAuthorizationToken: '',
      })();
    }
  } catch (error) {
    throw new DataError(
      'DataUnreachable',
      safe`The pod could not assume its role (${notData(shortErrorMessage(error))}). Check that the role trusts the ServiceAccount of the validators.`,
    );
  }
  throw new DataError(
    'DataUnreachable',
    safe`A grant has podIdentity, but the pod has no role. Set podTemplate.spec.serviceAccountName of the fleet to a ServiceAccount that has one, or use secretRef.`,
  );
}
