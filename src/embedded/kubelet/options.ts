import type { Dependencies } from '../dependencies.ts';
import type { Objects } from '../objects.ts';
import type { Resources } from '../resource.ts';

/** The program that all containers run. */
export interface Program {
  /** Its name in the `command` of a container. */
  readonly name: string;
  /** The command line that starts it, to be followed by the container's arguments. */
  readonly command: readonly [string, ...string[]];
  /** Variables that its image would set, such as NODE_ENV. Containers can override them. */
  readonly env?: Readonly<Record<string, string>>;
  /** Whether an image name stands for this program. */
  readonly images: (name: string) => boolean;
  /**
   * The arguments with which it starts a program of the user. A container with such a command needs nothing of its image, so that may
   * have any name. It gets the user's environment, and sees the machine's /tmp.
   */
  readonly launcher?: readonly string[];
}

/** Address and credentials of the API server for pods. */
export interface ApiAccess {
  readonly host: string;
  readonly port: number;
  /** Certificate of the API server, PEM. */
  readonly ca: string;
  /** Bearer token of a service account. */
  readonly token: (account: { readonly namespace: string; readonly name: string }) => string;
}

export interface KubeletOptions extends Dependencies {
  readonly objects: Objects;
  readonly resources: Resources;
  /** Folder for all files of the kubelet. */
  readonly folder: string;
  readonly program: Program;
  /** Resolves when the API server is ready. Pods start after that. */
  readonly api: Promise<ApiAccess>;
  /** Environment variables of this process. Pods get only the few that a process needs on this machine. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * `own`: each pod has its own loopback address. `mapped`: ports of pods are free ports of 127.0.0.1. Default: detected.
   */
  readonly ports?: 'own' | 'mapped';
}
