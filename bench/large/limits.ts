/** Enforces what the embedded cluster does not: memory with a cgroup, and the size of a volume with a file system of its own. Needs root. */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';

export interface Limits {
  /** For the images of the volumes. */
  readonly folder: string;
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

const IS_V2 = existsSync('/sys/fs/cgroup/cgroup.controllers');
const run = (program: string, ...words: readonly string[]): string =>
  execFileSync(program, words, { encoding: 'utf8' }).trim();

export const canEnforce = (): boolean => process.getuid?.() === 0 && existsSync('/dev/loop-control');

/** The cgroup and the volume of one pod. Both outlast its processes. */
export class Confinement {
  readonly #limits: Limits;
  readonly #cgroup: string;
  readonly #image: string;
  /** A link to the mount point. */
  readonly #mounted: string;

  constructor(limits: Limits, pod: string) {
    // In version 2, a cgroup with processes cannot have limited children.
    const parent = IS_V2 ? '' : `memory${/:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1]}`;
    this.#limits = limits;
    this.#cgroup = join('/sys/fs/cgroup', parent, `${basename(limits.folder)}-${pod}`);
    this.#image = join(limits.folder, `${pod}.ext4`);
    this.#mounted = join(limits.folder, pod);
  }

  /** Limits this process. @param state the folder that becomes its volume */
  enter(state: string): void {
    if (!existsSync(this.#image)) this.#mount(realpathSync(state));
    mkdirSync(this.#cgroup, { recursive: true });
    writeFileSync(join(this.#cgroup, IS_V2 ? 'memory.max' : 'memory.limit_in_bytes'), `${this.#limits.memoryBytes}`);
    writeFileSync(join(this.#cgroup, 'cgroup.procs'), `${process.pid}`);
  }

  /** Undefined between two runs of the container. */
  get pid(): number | undefined {
    return Number.parseInt(readFileSync(join(this.#cgroup, 'cgroup.procs'), 'utf8'), 10) || undefined;
  }

  get usedDiskBytes(): number {
    if (!existsSync(this.#mounted)) return 0;
    const { blocks, bfree, bsize } = statfsSync(this.#mounted);
    return (blocks - bfree) * bsize;
  }

  deleteVolume(): void {
    if (!existsSync(this.#mounted)) return;
    run('umount', '--lazy', realpathSync(this.#mounted));
    for (const path of [this.#mounted, this.#image]) rmSync(path);
  }

  /** Its process must have ended. */
  deleteCgroup(): void {
    if (existsSync(this.#cgroup)) rmdirSync(this.#cgroup);
  }

  #mount(target: string): void {
    run('mkfs.ext4', '-q', '-m0', '-b4096', this.#image, `${this.#limits.diskBytes / 1024}k`);
    // With buffered I/O, the cgroup would pay for each cached page twice.
    const device = run('losetup', '--find', '--show', '--direct-io=on', this.#image);
    run('mount', '-o', 'discard', device, target);
    run('losetup', '--detach', device); // takes effect after umount
    symlinkSync(target, this.#mounted);
  }
}
