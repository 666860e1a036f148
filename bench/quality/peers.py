"""peers.py TASK LEARNED FRESH [OPTIONS]: trains the usual tools on one CSV file, and scores them on another.

The label is the last column. Prints the accuracy or R² of each tool as JSON.
"""

import argparse
import json
import tempfile

import pandas as pd
from sklearn import compose, ensemble, impute, linear_model, pipeline, preprocessing

# The most categories that HistGradientBoosting takes in one column.
MAX_CATEGORIES = 255


def read(file: str, options: argparse.Namespace) -> pd.DataFrame:
    table = pd.read_csv(file, keep_default_na=False, na_values=[""], parse_dates=options.time)
    return table.drop(columns=options.group)


def with_calendar(table: pd.DataFrame) -> pd.DataFrame:
    """Replaces each date by the numbers that a user of scikit-learn would derive from it."""
    for name in table.select_dtypes("datetime"):
        dates = table[name]
        calendar = {name: dates.astype("int64"), f"{name} weekday": dates.dt.weekday, f"{name} month": dates.dt.month}
        table = table.assign(**calendar)
    return table


def scikit_learn(is_regression: bool, learned: pd.DataFrame, fresh: pd.DataFrame) -> dict[str, float]:
    label = learned.columns[-1]
    x, x_fresh = (with_calendar(table.drop(columns=label)) for table in (learned, fresh))
    texts = list(x.select_dtypes(exclude=["number", "bool"]))
    codes = [name for name in texts if x[name].nunique() > MAX_CATEGORIES]
    categories = [name for name in texts if name not in codes]

    def encoded(category_encoder: object) -> compose.ColumnTransformer:
        code_encoder = preprocessing.TargetEncoder(target_type="continuous" if is_regression else "auto")
        steps = [("categories", category_encoder, categories), ("codes", code_encoder, codes)]
        return compose.ColumnTransformer(steps, remainder="passthrough", sparse_threshold=0)

    boosting = ensemble.HistGradientBoostingRegressor if is_regression else ensemble.HistGradientBoostingClassifier
    trees = pipeline.make_pipeline(
        encoded(preprocessing.OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=float("nan"))),
        boosting(categorical_features=list(range(len(categories))) or None, random_state=0),
    )
    linear = pipeline.make_pipeline(
        encoded(preprocessing.OneHotEncoder(handle_unknown="ignore")),
        impute.SimpleImputer(),
        preprocessing.StandardScaler(),
        linear_model.Ridge() if is_regression else linear_model.LogisticRegression(max_iter=10_000),
    )
    models = {"trees": trees, "linear": linear}
    return {name: model.fit(x, learned[label]).score(x_fresh, fresh[label]) for name, model in models.items()}


def autogluon(is_regression: bool, learned: pd.DataFrame, fresh: pd.DataFrame, seconds: float) -> dict[str, float]:
    from autogluon.tabular import TabularPredictor

    label = learned.columns[-1]
    kind = "regression" if is_regression else "binary" if learned[label].nunique() == 2 else "multiclass"
    metric = "r2" if is_regression else "accuracy"
    with tempfile.TemporaryDirectory() as folder:
        predictor = TabularPredictor(label, problem_type=kind, eval_metric=metric, path=folder, verbosity=0)
        predictor.fit(learned, time_limit=seconds, excluded_model_types=["NN_TORCH", "FASTAI"])
        return {"autogluon": predictor.evaluate(fresh, auxiliary_metrics=False)[metric]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("task", "learned", "fresh"):
        parser.add_argument(name)
    parser.add_argument("--group", action="append", default=[], help="a column that fresh rows share no value of")
    parser.add_argument("--time", action="append", help="a column with dates")
    parser.add_argument("--autogluon", type=float, metavar="SECONDS", help="train AutoGluon instead of scikit-learn")
    options = parser.parse_args()
    given = (options.task == "regression", read(options.learned, options), read(options.fresh, options))
    print(json.dumps(scikit_learn(*given) if options.autogluon is None else autogluon(*given, options.autogluon)))


if __name__ == "__main__":
    main()
