import os
from pathlib import Path

import numpy as np
import pytest
from repeated import assert_drawn, run_twice, shown_at_start
from scripted_validator import ScriptedValidator, begin, distance, with_and_without_restart, write_pulled
from served_layer import assert_serves_linear_layer

pytestmark = pytest.mark.skipif("KERAS_PYTHON" not in os.environ, reason="KERAS_PYTHON names no Python with Keras")

MODEL = """
import keras, numpy as np
import murmuration.keras

keras.utils.set_random_seed(1)
layers = [keras.layers.Dense(4, trainable=False), keras.layers.BatchNormalization(), keras.layers.Dense(1)]
model = keras.Sequential([keras.Input((2,)), *layers])
model.compile(keras.optimizers.SGD(0.1), "mse")
x = np.random.default_rng(0).normal(size=(40, 2))
y = x.sum(axis=1)
evaluate = lambda: model.evaluate(x, y, batch_size=40, verbose=0, return_dict=True)
"""
FIT = "model.fit(x, y, batch_size=8, shuffle=False, verbose=0, callbacks=[murmuration.keras.Join(evaluate, rows=40)])"
LOAD = """
layers[1].trainable = False
murmuration.keras.load(model, ".")
assert layers[2].bias.numpy() == 100
layers[0].bias.assign([1, 0, 0, 0])
murmuration.keras.load(model, ".", check_frozen=False)
print("loaded")
murmuration.keras.load(model, ".")
"""


def test_fit_is_divided_into_rounds_and_its_weights_load(validator: ScriptedValidator) -> None:
    use_keras(validator)
    (validator.folder / "train.py").write_text(MODEL + FIT)
    validator.run("train.py")
    first = validator.start()
    assert len(first.fields["frozen"]) == 64
    names = {"2.gamma", "3.beta", "4.moving_mean", "5.moving_variance", "6.kernel", "7.bias"}
    assert set(first.weights) == {*names, "murmuration.marks"}
    far = {**first.weights, "6.kernel": np.zeros((4, 1)), "7.bias": np.array([100.0])}
    # Each step takes a fifth off the error of the bias, and a round has two steps.
    assert validator.train(far).weights["7.bias"].item() == pytest.approx(64, abs=1)
    assert validator.evaluate(far).fields["loss"] == pytest.approx(10_000, rel=0.1)
    assert validator.train(far, 2).weights["7.bias"].item() == pytest.approx(64, abs=1)
    last = validator.train(far, 3)
    assert (last.fields, last.weights["7.bias"].item()) == ({"rows": 40, "finished": True}, pytest.approx(80, abs=1))
    assert validator.stop() == 0

    write_pulled(validator.folder, far, first.fields["frozen"])
    validator.python("-c", MODEL + LOAD)
    assert validator.exit_code() == 1
    assert "loaded\n" in validator.log
    assert "CodeError: . was trained with other frozen weights" in validator.log


def use_keras(validator: ScriptedValidator) -> None:
    validator.executable = os.environ["KERAS_PYTHON"]
    validator.environment["KERAS_BACKEND"] = "jax"


@pytest.mark.parametrize("arguments", ["local_epochs=1", "local_epochs=1, local=[keras.layers.BatchNormalization]"])
def test_a_replaced_pod_goes_on_with_its_optimizer_and_its_epoch(validator: ScriptedValidator, arguments: str) -> None:
    use_keras(validator)
    schedule = "keras.optimizers.Adam(keras.optimizers.schedules.CosineDecay(0.1, 20))"
    script = MODEL.replace("keras.optimizers.SGD(0.1)", schedule) + FIT.replace("rows=40", arguments)
    script = script.replace("verbose=0, callbacks", "verbose=0, epochs=4, callbacks")
    assert distance(*with_and_without_restart(validator, script, rounds=4, killed_after=2)) < 1e-6


@pytest.mark.parametrize(
    ("optimizer", "callback", "said"),
    [
        ("use_ema=True, ema_overwrite_frequency=2", "", "With ema_overwrite_frequency"),
        ("use_ema=True", "keras.callbacks.SwapEMAWeights(swap_on_epoch=True), ", "remove swap_on_epoch"),
    ],
)
def test_a_moving_average_that_replaces_merged_weights_is_refused(
    validator: ScriptedValidator, optimizer: str, callback: str, said: str
) -> None:
    use_keras(validator)
    fit = FIT.replace("rows=40", "local_epochs=1").replace("callbacks=[", f"epochs=3, callbacks=[{callback}")
    result = begin(validator, MODEL.replace("SGD(0.1)", f"SGD(0.1, {optimizer})") + fit)
    first = result.weights
    for round in (1, 2):
        result = result if "error" in result.fields else validator.train(first, round)
    assert said in result.fields["error"]


NORMALIZED = """
import keras, numpy as np
import murmuration.keras

model = keras.Sequential([keras.Input((1,)), keras.layers.Normalization(), keras.layers.Dense(1)])
x = np.array([[900.0], [1100.0]], np.float32)
model.predict(x, verbose=0)
murmuration.keras.load(model, ".")
print("predicted", model.predict(x, verbose=0).ravel().round(3).tolist())

adapted = keras.Sequential([keras.Input((512,)), keras.layers.Dense(512, use_bias=False, lora_rank=4)])
print("exchanged", list(murmuration.keras._KerasModel(lambda: adapted, float).shapes.values()))
"""


def test_normalization_follows_the_weights_and_lora_sends_only_its_adapter(validator: ScriptedValidator) -> None:
    use_keras(validator)
    numbers = {"0.mean": [1000], "1.variance": [10_000], "3.kernel": [[1]], "4.bias": [0]}
    write_pulled(validator.folder, {name: np.array(one, np.float32) for name, one in numbers.items()})
    # In a pod, it would wait for a session to learn which tensors the Model has.
    del validator.environment["MURMURATION_URL"]
    validator.python("-c", NORMALIZED)
    assert validator.exit_code() == 0, validator.log
    assert "predicted [-1.0, 1.0]" in validator.log
    assert "exchanged [(512, 4), (4, 512)]" in validator.log


NOISY = """
import keras, numpy as np
import murmuration.keras

keras.utils.set_random_seed(1)
model = keras.Sequential([keras.Input((4,)), keras.layers.GaussianNoise(1), keras.layers.Dense(1)])
model.compile(keras.optimizers.SGD(0.1), "mse")
x = keras.random.normal((8, 4))
show("rows", x)
seeds = {"keras": None, "image": keras.random.SeedGenerator(3), "mask": keras.random.SeedGenerator(3)}
show_all = lambda *_: [show(name, keras.random.normal((4,), seed=seed)) for name, seed in seeds.items()]
draw = keras.callbacks.LambdaCallback(on_epoch_begin=show_all)
join = murmuration.keras.Join(lambda: model.evaluate(x, x[:, 0], verbose=0))
model.fit(x, x[:, 0], epochs=9, shuffle=False, verbose=0, callbacks=[join, draw])
"""


def test_the_noise_of_layers_and_of_the_global_generator_is_secret(tmp_path: Path) -> None:
    both = run_twice(tmp_path, NOISY, python=os.environ["KERAS_PYTHON"], environment={"KERAS_BACKEND": "jax"})
    assert_drawn(both, same="first rows", secret="trained keras image")
    assert both[0].shown["image"] == both[0].shown["mask"]


def test_owners_build_the_same_model_without_a_seed_and_draw_other_numbers(tmp_path: Path) -> None:
    script = NOISY.replace("keras.utils.set_random_seed(1)", "")
    one, other = (shown_at_start(tmp_path, script, "a", owner, os.environ["KERAS_PYTHON"]) for owner in "ns")
    assert one["first"] == other["first"]
    assert one["rows"] != other["rows"]


SERVED = """
import os
os.environ["KERAS_BACKEND"] = "jax"
import keras, numpy as np, murmuration.keras
model = keras.Sequential([keras.Input((3,)), keras.layers.Dense(2), keras.layers.Dropout(0.5)])
model.compile("sgd", "mse")
join = murmuration.keras.Join(lambda: 1.0, local_epochs=1, predict=model)
model.fit(np.ones((8, 3)), np.ones((8, 2)), epochs=2, callbacks=[join])
"""


def test_the_model_serves_each_version(validator: ScriptedValidator) -> None:
    use_keras(validator)
    assert_serves_linear_layer(validator, SERVED, "outputs", lambda kernel: kernel)


def test_it_scores_the_weights_of_others(validator: ScriptedValidator) -> None:
    use_keras(validator)
    first = begin(validator, MODEL + FIT.replace("rows=40", "predict=model, validation=(x, y > 0)"))
    for bias in (5, -3):
        weights = {**first.weights, "6.kernel": np.zeros((4, 1)), "7.bias": np.array([float(bias)])}
        assert validator.ask({"do": "score"}, weights).weights["scores"].tolist() == [[0, bias]] * 40
