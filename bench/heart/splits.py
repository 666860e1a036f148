"""splits.py DATA FOLDER paper|all SEED...: writes SEED/HOSPITAL.csv and SEED/test.csv, and prints scikit-learn's results as JSON.

With seed 43, the 254 test rows are those of FLamby's Fed-Heart-Disease. `paper` trains on its 486 rows and ten columns, and `all` on all
666 other rows and 13 columns, with their "?" marks. The files get a header, and a label of 0 or 1.
"""

import json
import sys
from pathlib import Path

import pandas as pd
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.metrics import roc_auc_score
from sklearn.model_selection import train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

NAMES = "age sex cp trestbps chol fbs restecg thalach exang oldpeak slope ca thal disease".split()
SPARSE = ["slope", "ca", "thal"]


def split(file, rows, seed):
    """The training and test rows of one hospital."""
    table = pd.read_csv(file, names=NAMES, dtype=str)
    table["disease"] = (table.disease != "0").astype(int)
    whole = table.drop(columns=SPARSE).loc[lambda t: (t != "?").all(axis=1)]
    strata = whole.disease if whole.disease.value_counts().min() > 2 else None
    _, held = train_test_split(whole.index, train_size=0.66, test_size=1 - 0.66, random_state=seed, stratify=strata)
    used = whole if rows == "paper" else table
    return used.drop(held), used.loc[held]


def numbers(table):
    return table.drop(columns="disease").apply(pd.to_numeric, errors="coerce")


def pooled(train, test):
    model = make_pipeline(SimpleImputer(), StandardScaler(), LogisticRegression())
    risks = model.fit(numbers(train), train.disease).predict_proba(numbers(test))[:, 1]
    return {"accuracy": ((risks > 0.5) == test.disease).mean(), "auc": roc_auc_score(test.disease, risks)}


def write(data, folder, rows, seed):
    folder.mkdir(parents=True)
    files = sorted(Path(data).glob("processed.*.data"))
    trains, tests = zip(*(split(file, rows, seed) for file in files))
    for file, train in zip(files, trains):
        train.to_csv(folder / f"{file.name.split('.')[1]}.csv", index=False)
    pd.concat(tests).to_csv(folder / "test.csv", index=False)
    return pooled(pd.concat(trains), pd.concat(tests))


if __name__ == "__main__":
    data, root, variant, *seeds = sys.argv[1:]
    print(json.dumps([write(data, Path(root, seed), variant, int(seed)) for seed in seeds]))
