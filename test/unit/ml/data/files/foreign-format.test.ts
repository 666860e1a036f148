import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { zip } from '../data-files.ts';
import { problemOf } from '../read-data.ts';

/** Bytes after a mark, which are not text. */
const binary = (mark: string): Buffer =>
  Buffer.concat([Buffer.from(mark, 'latin1'), Buffer.alloc(2000, '\0\xe5', 'latin1')]);

it.each<[string, Buffer, string, string]>([
  [
    'an XLSB file',
    zip({ 'xl/media/image1.png': '', 'xl/workbook.bin': '' }),
    'Excel workbook (XLSB)',
    'Save it as XLSX',
  ],
  ['an XLS file', binary('\xd0\xcf\x11\xe0'), 'in the old format (XLS)', 'Save it as XLSX'],
  ['a gzipped Parquet file', gzipSync(binary('PAR1')), 'a gzipped Parquet file', 'Unpack it'],
  ['an HDF5 file', binary('\x89HDF\r\n\x1a\n'), 'an HDF5 file', 'read_hdf'],
  ['an xz file', binary('\xfd7zXZ\0'), 'an xz file', 'Unpack it'],
  ['a PNG', binary('\x89PNG\r\n\x1a\n'), 'a single image', 'a folder of images for each class'],
  ['a web page', Buffer.from('\ufeff<!DOCTYPE html>\n<html>'), 'a web page', 'login'],
  ['a Git LFS pointer', Buffer.from('version https://git-lfs.github.com/spec/v1\nsize 5\n'), 'Git LFS', 'git lfs pull'],
  ['ARFF', Buffer.from('% Iris\n%\n@RELATION iris\n\n@DATA\n1,2,x\n'), 'an ARFF file', '@data'],
  ['LIBSVM', Buffer.from('+1 1:0.5 3:1\n-1 2:0.25\n'), 'LIBSVM', 'load_svmlight_file'],
  ['a zip in a zip', zip({ 'data.zip': '', 'data.names': '' }), 'contains the archive data.zip', 'Unpack it'],
])('%s is refused with its name and the way out', async (_, file, name, fix) => {
  const problem = await problemOf(file);
  expect(problem).toMatch(/^DataFormatUnknown: train\.bin /);
  expect(problem).toContain(name);
  expect(problem).toContain(fix);
});
