import { DataError } from '../errors.ts';
import { categoryOf } from '../features.ts';
import type { LabelOptions } from '../label-reader.ts';
import { listed } from '../names.ts';
import { concat, fromData, type SafeText, safe } from '../safe-text.ts';
import { MAX_CLASSES } from '../schema-shape.ts';

/** A folder that may hold images of a class. */
export interface Folder {
  readonly name: string;
  /** Its parent folder. */
  readonly parent: string | undefined;
}

/** The classes of folders, after all were read. */
export interface FolderClasses {
  readonly classes: number;
  /** The label for each number that `use` returned. */
  readonly relabelled: readonly number[];
  /** Names of classes 0, 1, 2 ..., if folders are not named by class number. */
  readonly names?: readonly string[];
}

const NUMBER = /^(0|[1-9][0-9]{0,5})$/;

/** Finds the class of each folder of images: by the class names of the model, by its number, or by the order of the folder names. */
export class ClassFolders {
  readonly #file: SafeText;
  readonly #known: LabelOptions;
  /** In the order in which they were read. */
  readonly #folders = new Map<string, number>();
  /** Folders that contain other folders. */
  readonly #parents = new Set<string>();
  /** Folders that hold images. */
  readonly #used = new Set<string>();

  /** @param file the archive or folder that contains them, for messages */
  constructor(file: SafeText, known: LabelOptions) {
    this.#file = file;
    this.#known = known;
  }

  /** Adds a folder, which may have images or not. */
  add({ name, parent }: Folder): void {
    if (!this.#folders.has(name)) this.#folders.set(name, this.#folders.size);
    if (parent !== undefined) this.#parents.add(parent);
  }

  /** A provisional ID for a folder that has an image. @throws DataError if there are more such folders than classes */
  use(name: string): number {
    this.#used.add(name);
    const { classes = MAX_CLASSES } = this.#known;
    if (this.#used.size <= classes) return this.#folders.get(name) ?? 0;
    throw this.#wrong(
      concat(
        safe`has images in more than ${classes} folders (${fromData(listed([...this.#used]))}), but data.classes is ${classes}. `,
        'Set data.classes to the number of folders.',
      ),
    );
  }

  /** @throws DataError if the folders do not fit the classes */
  finish(): FolderClasses {
    const { schema, classes } = this.#known;
    if (schema?.classes !== undefined) return this.#byName(schema.classes);
    const used = [...this.#used];
    const areNumbers = used.every((name) => NUMBER.test(name));
    const count = classes ?? (used.includes('0') ? Math.max(...used.map(Number)) + 1 : used.length);
    const outside = used.find((name) => !(Number(name) < count));
    if (areNumbers && outside === undefined) {
      return { classes: Math.max(2, count), relabelled: [...this.#folders.keys()].map(Number) };
    }
    // Folders that are numbered from 1 on are treated like names.
    if (schema !== undefined || (areNumbers && (used.includes('0') || used.length !== count))) {
      throw this.#wrong(
        concat(
          safe`has images in folder ${fromData(outside)}, but with data.classes ${count}, folders must be named 0 to ${count - 1}. `,
          'Rename the folder or fix data.classes.',
        ),
      );
    }
    return this.#inOrder(used, count, areNumbers);
  }

  #inOrder(used: readonly string[], classes: number, areNumbers: boolean): FolderClasses {
    // Empty folders count as classes if there are too few others.
    const isClass = (name: string) => this.#used.has(name) || !this.#parents.has(name);
    const named = used.length === classes ? used : [...this.#folders.keys()].filter(isClass);
    if (named.length !== classes) {
      throw this.#wrong(
        concat(
          safe`has images in ${used.length} folders (${fromData(listed(used))}), but data.classes is ${classes}. `,
          safe`Use one folder for each class, or name the folders 0 to ${classes - 1}.`,
        ),
      );
    }
    const names = areNumbers ? named.toSorted((a, b) => Number(a) - Number(b)) : named.toSorted();
    const order = new Map(names.map((name, label) => [name, label]));
    return { classes, names, relabelled: this.#labels((name) => order.get(name) ?? -1) };
  }

  #byName(names: readonly string[]): FolderClasses {
    const exact = new Map(names.map((name, label) => [name, label]));
    const labelOf = (name: string): number => exact.get(name) ?? categoryOf(name, names);
    const unknown = [...this.#used].find((name) => labelOf(name) < 0);
    if (unknown !== undefined) {
      throw this.#wrong(
        concat(
          safe`has images in folder ${fromData(unknown.slice(0, 100))}, but the classes of the model's data are `,
          safe`${fromData(listed(names))}. Rename or remove the folder, or add the class to the model's data.`,
        ),
      );
    }
    return { classes: this.#known.classes ?? names.length, names, relabelled: this.#labels(labelOf) };
  }

  /** The labels of all folders. Those without images get 0, which is not used. */
  #labels(labelOf: (name: string) => number): number[] {
    return [...this.#folders.keys()].map((name) => (this.#used.has(name) ? labelOf(name) : 0));
  }

  #wrong(what: SafeText): DataError {
    return new DataError('LabelOutOfRange', safe`${this.#file} ${what}`);
  }
}
