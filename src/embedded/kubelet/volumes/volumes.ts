/** Sets up and updates the volumes of one pod. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod, Volume } from '../../pod.ts';
import { type Files, writeAtomically } from './atomic-folder.ts';
import { contentOf, type VolumeContext, VolumeError } from './content.ts';

export interface VolumesOptions {
  readonly folder: string;
  readonly context: () => Omit<VolumeContext, 'pod'>;
  /** Called before a pod gets new content of ConfigMaps or Secrets. */
  readonly beforeWrite: () => void;
  /** Folder of a claim, undefined if it is not bound. */
  readonly claimFolder: (name: string) => string | undefined;
}

/** Name of the volume with the service account token. */
export const SERVICE_ACCOUNT_VOLUME = 'kube-api-access';
export const SERVICE_ACCOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';

/** The volume with the service account token, which is added to pods. */
export const serviceAccountVolume: Volume = {
  name: SERVICE_ACCOUNT_VOLUME,
  projected: {
    defaultMode: 0o644,
    sources: [
      { serviceAccountToken: { path: 'token' } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      { downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] } },
    ],
  },
};

export class Volumes {
  readonly #options: VolumesOptions;
  readonly #folders = new Map<string, string>();
  /** Content that was written last, by volume. */
  readonly #written = new Map<string, string>();

  constructor(options: VolumesOptions) {
    this.#options = options;
  }

  folderOf(volume: string): string | undefined {
    return this.#folders.get(volume);
  }

  /** Creates the volumes, and updates files from ConfigMaps and Secrets. @throws VolumeError */
  setUp(pod: Pod, volumes: readonly Volume[]): void {
    for (const volume of volumes) {
      try {
        this.#folders.set(volume.name, this.#setUpVolume(pod, volume));
      } catch (error) {
        if (!(error instanceof VolumeError)) throw error;
        throw new VolumeError(`MountVolume.SetUp failed for volume "${volume.name}" : ${error.message}`);
      }
    }
  }

  #setUpVolume(pod: Pod, volume: Volume): string {
    const folder = join(this.#options.folder, volume.name);
    const { persistentVolumeClaim: claim } = volume;
    if (claim !== undefined) {
      const of = this.#options.claimFolder(claim.claimName);
      if (of === undefined) throw new VolumeError(`persistentvolumeclaim "${claim.claimName}" is not bound`);
      return of;
    }
    const files = contentOf(volume, { ...this.#options.context(), pod });
    if (files !== undefined) this.#write(folder, files);
    else if (volume.emptyDir !== undefined) mkdirSync(folder, { recursive: true });
    else {
      const kind = Object.keys(volume).find((key) => key !== 'name') ?? 'emptyDir';
      throw new VolumeError(`the embedded cluster does not support ${kind} volumes; a kind cluster does`);
    }
    return folder;
  }

  #write(folder: string, files: Files): void {
    const text = JSON.stringify([...files].map(([path, { data, mode }]) => [path, mode, data.toString('base64')]));
    if (this.#written.get(folder) === text) return;
    this.#options.beforeWrite();
    writeAtomically(folder, files);
    this.#written.set(folder, text);
  }
}
