import { readFileSync } from 'node:fs';
import { zip } from '../data-files.ts';

/** A file that `files/make.py` wrote with pandas, pyarrow, openpyxl or Pillow. */
export const fixture = (name: string): Buffer => readFileSync(new URL(`./files/${name}`, import.meta.url));

const RELATION = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships';

/** The files of a workbook with shared texts, as Excel writes it. Style 1 is a date, and style 2 a time. */
export const workbookParts = (rows: string, texts = '') => ({
  'xl/workbook.xml': Buffer.from('<workbook><sheets><sheet name="One" r:id="a"/></sheets></workbook>'),
  'xl/_rels/workbook.xml.rels': Buffer.from(
    `<Relationships>${[
      ['a', 'worksheet'],
      ['b', 'sharedStrings'],
      ['c', 'styles'],
    ]
      .map(([id, type]) => `<Relationship Id="${id}" Type="${RELATION}/${type}" Target="${type}.xml"/>`)
      .join('')}</Relationships>`,
  ),
  'xl/worksheet.xml': Buffer.from(`<x:worksheet><x:sheetData>${rows}</x:sheetData></x:worksheet>`),
  'xl/sharedStrings.xml': Buffer.from(`<sst>${texts}</sst>`),
  'xl/styles.xml': Buffer.from(
    '<styleSheet><cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="20"/></cellXfs></styleSheet>',
  ),
});

export const workbook = (rows: string, texts = ''): Buffer => zip(workbookParts(rows, texts), { deflate: true });

/** The rows and texts of a small workbook with formulas, dates and times. */
export const CALCULATED = [
  '<row r="2"><c t="s"><v>0</v></c><c t="s"><v>1</v></c><c t="s"><v>2</v></c><c t="s"><v>3</v></c></row>' +
    '<row r="3"><c><f>1+1</f><v>2</v></c><c s="1"><v>25569.5</v></c><c s="2"><v>0.25</v></c><c t="s"><v>4</v></c></row>' +
    '<row r="4"><c><f t="shared"/><v>3</v></c><c s="1"><v>25570.5</v></c><c s="2"><v>0.5</v></c>' +
    '<c r="D4" t="str"><f>"b"</f><v>b &amp; &#128038;</v></c></row>',
  '<si><t>sum</t></si><si><t>day</t></si><si><t>at</t></si><si><t>label</t></si>' +
    '<si><r><t>a</t></r><r><t>_x0041_</t></r><rPh><t>aid</t></rPh></si>',
] as const;
