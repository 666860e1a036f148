import { open, rm, writeFile } from 'node:fs/promises';

/** Writes a new file, and leaves no part of it behind if that fails. @throws the disk's error, with `EEXIST` if the file exists */
export async function createFile(path: string, content: Parameters<typeof writeFile>[1], mode?: number): Promise<void> {
  await using file = await open(path, 'wx', mode);
  try {
    await writeFile(file, content);
    await file.sync();
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}
