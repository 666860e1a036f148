"""Writes the files beside it. Needs pyarrow and openpyxl."""

from pathlib import Path

import openpyxl
import pyarrow as pa
import pyarrow.parquet as pq

HERE = Path(__file__).parent
PAIRS = [(f"What is {n} plus 3?", f"It is\n{n + 3}.") for n in range(5)]


def save(name: str, rows: list[dict], **options: object) -> None:
    table = pa.Table.from_pylist(rows)
    pq.write_table(table, HERE / f"{name}.parquet", row_group_size=3, store_schema=False, **options)


def chat(question: object, answer: object) -> list[dict]:
    return [{"role": "user", "content": question}, {"role": "assistant", "content": answer}]


def parts(text: str) -> list[dict]:
    return [{"type": "text", "text": line} for line in text.split("\n")]


save("messages", [{"meta": {"a": 1, "b": [2]}, "messages": chat(q, a), "tools": []} for q, a in PAIRS])
save("parts", [{"messages": chat(parts(q), parts(a))} for q, a in PAIRS], data_page_version="2.0", compression="none")
save("alpaca", [{"instruction": q, "input": None, "output": a} for q, a in PAIRS], use_dictionary=False)
book = openpyxl.Workbook()
for row in [("Question", "Answer"), *PAIRS]:
    book.active.append(row)
book.save(HERE / "faq.xlsx")
