import path from 'node:path';
import { namesIn, readIfThere, realDisk, removeIfThere, replaceFile } from '../../lib/disk/index.ts';
import { type Certificate, decodeCertificate, encodeCertificate } from '../../network/trust/index.ts';

/** The newest certificates of each model, on disk as `<model uid>/<age>.cert`. */
export class CertificateStore {
  readonly #folder: string;
  readonly #kept = new Map<string, Certificate[]>();

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Opens the folder. Files that cannot be read are ignored: the other validators have the same certificates. */
  static async open(folder: string, onUnreadable: (file: string, error: unknown) => void): Promise<CertificateStore> {
    const store = new CertificateStore(folder);
    for (const model of await namesIn(realDisk, folder)) {
      for (const name of await namesIn(realDisk, path.join(folder, model))) {
        if (!name.endsWith('.cert')) continue;
        const file = path.join(folder, model, name);
        try {
          const bytes = await readIfThere(realDisk, file);
          if (bytes !== undefined) store.#keep(decodeCertificate(bytes));
        } catch (error) {
          onUnreadable(file, error);
        }
      }
    }
    return store;
  }

  /** Newest of each model first. */
  list(model?: string): readonly Certificate[] {
    return model === undefined ? [...this.#kept.values()].flat() : (this.#kept.get(model) ?? []);
  }

  /**
   * Adds a certificate, in memory at once and then on disk, and deletes the oldest beyond `keep`.
   * @param spared CIDs of versions whose certificates stay
   */
  async add(certificate: Certificate, keep: number, spared: readonly string[] = []): Promise<void> {
    const kept = this.#keep(certificate);
    const older = kept.splice(keep);
    const dropped = older.filter(({ version }) => !spared.includes(version));
    kept.push(...older.filter(({ version }) => spared.includes(version)));
    await replaceFile(realDisk, this.#file(certificate), encodeCertificate(certificate));
    for (const old of dropped) await removeIfThere(realDisk, this.#file(old));
  }

  /** Deletes the certificate of a version, if it is here. */
  async remove(model: string, version: string): Promise<void> {
    const certificate = this.list(model).find((one) => one.version === version);
    if (certificate === undefined) return;
    this.#kept.set(
      model,
      this.list(model).filter((one) => one !== certificate),
    );
    await removeIfThere(realDisk, this.#file(certificate));
  }

  /** Forgets a model whose folder was deleted. */
  forget(model: string): void {
    this.#kept.delete(model);
  }

  #keep(certificate: Certificate): Certificate[] {
    const kept = (this.#kept.get(certificate.model) ?? []).filter(({ age }) => age !== certificate.age);
    kept.push(certificate);
    kept.sort((a, b) => b.age - a.age);
    this.#kept.set(certificate.model, kept);
    return kept;
  }

  #file({ model, age }: Certificate): string {
    return path.join(this.#folder, path.basename(model), `${age}.cert`);
  }
}
