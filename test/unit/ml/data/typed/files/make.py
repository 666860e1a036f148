"""Writes the files of this folder with pandas, pyarrow, openpyxl and Pillow: python make.py"""
import datetime as dt
import json
from decimal import Decimal

import numpy as np
import openpyxl
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
from openpyxl.cell.rich_text import CellRichText, TextBlock
from openpyxl.cell.text import InlineFont
from openpyxl.utils.datetime import CALENDAR_MAC_1904
from PIL import Image

ROWS = 12
rows = range(ROWS)
birds = pd.DataFrame({
    "wing": np.float32([0.1 * i + 1.7 for i in rows]),
    "eggs": [None if i == 4 else i * 7 % 5 for i in rows],
    "ring": [9_000_000_000 + i * i for i in rows],
    "site": pd.Categorical([["marsh", 'sea, "open"', "forêt 🌲"][i % 3] for i in rows]),
    "adult": [i % 4 == 0 for i in rows],
    "seen": [dt.datetime(2024, 1, 1 + i, i, 30) for i in rows],
    "species": [["finch", "raven"][i % 2] for i in rows],
})
birds.to_csv("birds.csv", index=False)
birds.to_json("birds.jsonl", orient="records", lines=True, date_format="iso", double_precision=5)
birds.assign(wing=birds.wing.astype(float).round(5)).to_excel("birds.xlsx", index=False)
small = {"index": False, "write_statistics": False, "store_schema": False}
birds.to_parquet("snappy.parquet")
birds.to_parquet("gzip.parquet", compression="gzip", use_deprecated_int96_timestamps=True, row_group_size=7, **small)
birds.to_parquet("zstd.parquet", compression="zstd", data_page_version="2.0", data_page_size=1, write_batch_size=5, **small)
birds.to_parquet("brotli.parquet", compression="brotli", use_dictionary=False, **small)
encodings = {"wing": "BYTE_STREAM_SPLIT", "ring": "DELTA_BINARY_PACKED", "species": "DELTA_BYTE_ARRAY", "adult": "RLE"}
birds.to_parquet("encodings.parquet", compression=None, use_dictionary=False, column_encoding=encodings, **small)
birds[["wing", "species"]].to_parquet("lz4.parquet", compression="lz4", **small)
birds[["wing", "species"]].iloc[[5, 2, 8]].to_parquet("unnamed-index.parquet")
birds[["ring", "wing", "species"]].set_index("ring").to_parquet("named-index.parquet")


def parquet(name, columns, **options):
    pq.write_table(pa.table(columns), name, store_schema=False, write_statistics=False, **options)


parquet("types.parquet", {
    "price": pa.array([Decimal("-1.25"), Decimal("300.10")], pa.decimal128(9, 2)),
    "day": [dt.date(1970, 1, 2), dt.date(1970, 1, 4)],
    "zoned": pa.array([0, 120_000_000_000], pa.timestamp("ns", "Asia/Tokyo")),
    "unsigned": pa.array([4_000_000_000, 0], pa.uint32()),
    "half": pa.array(np.float16([0.5, -2])),
    "label": [0, 1],
})
parquet("lists.parquet", {
    "place": [{"x": 1, "y": 2}] * 3,
    "embedding": pa.array([[1, 2, 3], None, [7, None, 9]], pa.list_(pa.float32())),
    "tags": [["a"], ["b", "c"], []],
    "label": [0, 1, 0],
}, compression=None, data_page_size=1, write_batch_size=2)
parquet("repeated.parquet", {"text": pa.DictionaryArray.from_arrays([0] * 20_000, ["x" * 100_000]), "label": [0, 1] * 10_000}, compression="zstd")

book = openpyxl.Workbook()
book.epoch = CALENDAR_MAC_1904
book.active.title = "About"
book.active.append(["Counts of the spring"])
hidden = book.create_sheet("Lookup")
hidden.sheet_state = "hidden"
for row in [["a", "b"], [1, 2]]:
    hidden.append(row)
sheet = book.create_sheet("Counts")
sheet["A1"] = "Birds by site"
sheet.merge_cells("A1:D1")
sheet.append([])
sheet.append(["day", "days", "share", "label"])
sheet.append([dt.date(1970, 1, 2), 3, 0.25, CellRichText("fin", TextBlock(InlineFont(b=True), "ch"))])
sheet.append([dt.date(1970, 1, 4), 5, 0.5, "raven"])
for row in list(sheet.rows)[-2:]:
    row[0].number_format, row[1].number_format, row[2].number_format = "dd.mm.yyyy", '0 "days"', "0%"
for name, cell in [("Errors", "#DIV/0!"), ("Formulas", "=A2*2")]:
    sheet = book.create_sheet(name)
    for row in [["a", "b", "label"], [1, 2, 0], [], [3, cell, 1]]:
        sheet.append(row)
book.save("sheets.xlsx")

noise = Image.fromarray(np.random.default_rng(1).integers(0, 256, (13, 17, 3), dtype=np.uint8))
noise.save("noise.png")
with open("noise-resized.txt", "w") as file:
    for height, width in [(4, 5), (15, 2)]:
        print(json.dumps([height, width, np.asarray(noise.resize((width, height), Image.BILINEAR)).ravel().tolist()]), file=file)

gradients = [Image.linear_gradient("L").resize((77, 50)), Image.radial_gradient("L").resize((77, 50))]
photo = Image.merge("RGB", [*gradients, Image.effect_mandelbrot((77, 50), (-2, -1, 1, 1), 30)])
turned = Image.Exif()
turned[274] = 6
photo.save("photo.jpg", exif=turned, optimize=True)
