/** Explains why a request of the page to the API server failed, and what to do. Pure. */

import { errorMessage } from '../lib/base/index.ts';
import { CredentialsUnavailable, Forbidden, KubeError, NotFound, Unauthorized } from '../lib/kube/index.ts';
import type { Trouble } from './page-state.ts';

export function troubleOf(error: unknown, namespace: string): Trouble {
  if (error instanceof NotFound) {
    return {
      title: 'Murmuration is not installed in this cluster.',
      text: 'Install the operator with one of these commands. This page then continues by itself.',
      commands: ['murmur up', 'helm install murmuration charts/murmuration'],
    };
  }
  if (error instanceof Forbidden) {
    return {
      title: `You have no permission to see the fleets in namespace ${namespace}.`,
      text: `Ask an administrator for the role "view" in this namespace, or look into another one. The API server says: ${messageOf(error)}`,
      commands: ['murmur ui --namespace NAME'],
    };
  }
  if (error instanceof Unauthorized) {
    return {
      title: 'The cluster rejects your credentials.',
      text: 'Renew the credentials of this context, and start murmur ui again.',
    };
  }
  if (error instanceof CredentialsUnavailable) {
    return {
      title: 'There are no credentials for the cluster.',
      text: `Sign in again. The reason: ${messageOf(error)}`,
    };
  }
  return {
    title: 'The cluster does not answer.',
    text: `Check that it is running. This page continues by itself. The reason: ${messageOf(error)}`,
  };
}

const messageOf = (error: unknown): string =>
  error instanceof KubeError ? (error.status?.message ?? error.message) : errorMessage(error);
