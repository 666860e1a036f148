/** Binds PersistentVolumeClaims to folders, and deletes the folders with the claims. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolderSync } from '../../../lib/disk/index.ts';
import { type Ref, refOf, withoutFinalizer } from '../../json.ts';
import type { Claim } from '../../kinds/index.ts';
import type { Objects } from '../../objects.ts';
import type { Resource } from '../../resource.ts';
import type { Retries } from '../../retries.ts';
import type { EventRecorder } from '../events.ts';

export interface ClaimControllerOptions {
  readonly objects: Objects;
  readonly claims: Resource;
  readonly events: EventRecorder;
  readonly retries: Retries;
  readonly folder: string;
  /** Whether a pod uses the claim. */
  readonly isUsed: (claim: Ref) => boolean;
}

/** The only storage class, which is also the default. */
const STORAGE_CLASS = 'standard';
/** Finalizer that protects a claim while pods use it. */
const PROTECTION_FINALIZER = 'kubernetes.io/pvc-protection';

export class ClaimController {
  readonly #options: ClaimControllerOptions;
  #end: () => void = () => undefined;

  constructor(options: ClaimControllerOptions) {
    this.#options = options;
  }

  start(): void {
    const { objects, claims, folder } = this.#options;
    makeFolderSync(folder);
    const known = new Set(objects.list(claims).items.map(({ metadata }) => metadata.uid));
    for (const uid of readdirSync(folder)) if (!known.has(uid)) this.#removeFolder(uid);
    this.#end = objects.follow(claims, ({ type, object }) => {
      if (type === 'deleted') this.#removeFolder(object.metadata.uid ?? '');
      // Deferred, since other listeners are still being notified of this change.
      else queueMicrotask(() => this.sync(refOf(object)));
    });
  }

  close(): void {
    this.#end();
  }

  /** Folder of a claim, undefined if it does not exist or is not bound. */
  folderOf(ref: Ref): string | undefined {
    const claim = this.#options.objects.find(this.#options.claims, ref) as Claim | undefined;
    return claim?.status?.phase === 'Bound' ? join(this.#options.folder, claim.metadata.uid ?? '') : undefined;
  }

  /** Handles a new or changed claim, or one whose pod has ended. */
  sync(ref: Ref): void {
    const { objects, claims, retries, isUsed } = this.#options;
    retries.run(`claim ${ref.namespace}/${ref.name}`, () => {
      const claim = objects.find(claims, ref);
      if (claim === undefined) return;
      if (claim.metadata.deletionTimestamp === undefined) this.#bind(claim as Claim, ref);
      else if (!isUsed(ref)) objects.amend(claims, ref, (now) => withoutFinalizer(now, PROTECTION_FINALIZER));
    });
  }

  #bind(claim: Claim, ref: Ref): void {
    const { objects, claims, events, folder } = this.#options;
    const { uid = '', finalizers = [] } = claim.metadata;
    const { storageClassName = STORAGE_CLASS, accessModes = [], resources } = claim.spec;
    if (storageClassName !== STORAGE_CLASS) {
      const message = `storageclass.storage.k8s.io "${storageClassName}" not found. The embedded cluster has only "${STORAGE_CLASS}".`;
      const isNew = claim.status?.phase !== 'Pending';
      objects.amend(claims, ref, (now) => ({ ...now, status: { phase: 'Pending' } }));
      if (isNew) {
        events.record(claims, claim, {
          type: 'Warning',
          reason: 'ProvisioningFailed',
          message,
          by: 'persistentvolume-controller',
        });
      }
      return;
    }
    makeFolderSync(join(folder, uid));
    // Folders have no size limit, so a resize is complete at once.
    objects.amend(claims, ref, (now) => ({
      ...now,
      metadata: {
        ...now.metadata,
        finalizers: finalizers.includes(PROTECTION_FINALIZER) ? finalizers : [...finalizers, PROTECTION_FINALIZER],
      },
      spec: { ...(now as Claim).spec, storageClassName, volumeName: `pvc-${uid}` },
      status: { phase: 'Bound', accessModes, capacity: { storage: resources?.requests?.storage ?? '0' } },
    }));
  }

  #removeFolder(uid: string): void {
    const { objects, retries, folder } = this.#options;
    if (uid === '') return;
    retries.run(`removal of volume ${uid}`, () => {
      // Otherwise a power cut could bring back the claim without its data.
      objects.sync();
      rmSync(join(folder, uid), { recursive: true, force: true });
    });
  }
}
