"""Writes the reference results of Keras 3 for keras-models.test.ts, one model per line.

    pip install keras==3.16.0 jax
    KERAS_BACKEND=jax python keras-models.py > keras-models.jsonl
"""

import json

import keras
import numpy as np
from keras import constraints, layers, regularizers

ROWS, TOKENS, LEARNING_RATE = 4, 7, 0.5


def sequential(shape, *stack):
    return keras.Sequential([keras.Input(shape), *stack])


def softmax(**options):
    return layers.Dense(3, activation="softmax", **options)


def residual():
    image = keras.Input((4, 4, 2))
    x = layers.Conv2D(2, 3, padding="same", use_bias=False)(image)
    x = layers.ReLU()(layers.BatchNormalization()(x))
    x = layers.Add()([x, image])
    x = x + layers.Conv2D(2, 1, activation="tanh")(x)
    x = layers.Concatenate()([layers.GlobalAveragePooling2D()(x), layers.GlobalMaxPooling2D()(x)])
    return keras.Model(image, layers.Softmax()(layers.Dense(3)(x)))


def wide_and_deep():
    row = keras.Input((4,))
    deep = layers.Dense(3, activation="selu")(layers.Dense(3, activation="elu")(row))
    other = layers.Dense(2, activation="softplus")(row)
    return keras.Model(row, layers.Dense(1, activation="sigmoid")(layers.Concatenate()([row, deep, other])))


def functional_gru():
    series = keras.Input((4, 2))
    return keras.Model(series, layers.Dense(1)(layers.GRU(3, reset_after=False)(series)))


MODELS = {
    "perceptron": sequential((5,), layers.Flatten(), layers.Dense(4, activation="relu"), softmax()),
    "regularizers": sequential(
        (5,),
        layers.Dense(4, activation="relu", kernel_regularizer="l2", bias_regularizer=regularizers.L1(0.05)),
        layers.Dense(3, activity_regularizer=regularizers.L1L2(0.03, 0.05)),
        softmax(kernel_regularizer=regularizers.L1L2(0.02, 0.1)),
    ),
    "constraints": sequential(
        (5,),
        layers.Dense(4, activation="relu", kernel_constraint=constraints.MaxNorm(0.9), bias_constraint="non_neg"),
        layers.Dense(3, kernel_constraint=constraints.UnitNorm(axis=1)),
        softmax(kernel_constraint=constraints.MinMaxNorm(0.8, 0.9, rate=0.5)),
    ),
    "convolutions": sequential(
        (6, 6, 1),
        layers.Rescaling(0.5, offset=0.1),
        layers.ZeroPadding2D(((1, 0), (0, 1))),
        layers.Conv2D(2, 2, activation="relu", kernel_initializer="he_normal"),
        layers.MaxPooling2D(),
        layers.AveragePooling2D(2, padding="same"),
        layers.Flatten(),
        layers.Dropout(0.0),
        softmax(),
    ),
    "residual": residual(),
    "depthwise": sequential(
        (5, 6, 2),
        layers.Conv2D(2, 1),
        layers.DepthwiseConv2D((3, 2), strides=2, padding="same", depth_multiplier=2, depthwise_regularizer="l2"),
        layers.ReLU(max_value=0.6),
        layers.SeparableConv2D(2, 2, activation="silu", pointwise_constraint=constraints.MaxNorm(0.5, axis=[0, 1, 2])),
        layers.LeakyReLU(0.1),
        layers.Flatten(),
        softmax(),
    ),
    "wide and deep": wide_and_deep(),
    "masked lstm": sequential(
        (None,),
        layers.Embedding(TOKENS, 2, mask_zero=True, embeddings_regularizer="l2"),
        layers.LSTM(3, go_backwards=True, recurrent_regularizer=regularizers.L2(0.1)),
        layers.Dense(1, activation="sigmoid"),
    ),
    "stacked lstm": sequential(
        (5,),
        layers.Embedding(TOKENS, 2, mask_zero=True),
        layers.LSTM(2, return_sequences=True),
        layers.LSTM(2),
        softmax(),
    ),
    "gru": sequential((4, 2), layers.GRU(3, return_sequences=True), layers.GRU(2, use_bias=False), softmax()),
    "functional gru": functional_gru(),
    "masked mean": sequential(
        (5,), layers.Embedding(TOKENS, 3, mask_zero=True), layers.GlobalAveragePooling1D(), softmax()
    ),
    "text convolution": sequential(
        (5,),
        layers.Embedding(TOKENS, 2),
        layers.Conv1D(3, 2, padding="same", activation="mish"),
        layers.AveragePooling1D(3, strides=1, padding="same"),
        layers.MaxPooling1D(2),
        layers.GlobalMaxPooling1D(),
        softmax(),
    ),
    "regression": sequential(
        (4,),
        layers.Dense(4, activation="gelu"),
        layers.LayerNormalization(gamma_regularizer="l2"),
        layers.ReLU(negative_slope=0.2, threshold=0.1),
        layers.Dense(1),
    ),
    "frozen layers": sequential(
        (3, 2),
        layers.Dense(2, trainable=False, kernel_regularizer="l2"),
        layers.BatchNormalization(axis=1, center=False, momentum=0.5),
        layers.BatchNormalization(trainable=False),
        layers.Flatten(),
        softmax(),
    ),
}
WEIGHT_DECAY = {"regularizers": 0.1, "masked lstm": 0.05, "frozen layers": 0.1}


def numbers(array):
    return [round(float(x), 6) for x in np.ravel(array)]


def weights_of(model):
    return [
        {"name": f"{layer.name}/{weight.name}", "shape": weight.shape, "values": numbers(weight.numpy())}
        for layer in model.layers
        for weight in layer.weights
    ]


def reference(name, model):
    random = np.random.default_rng(len(name))
    for weight in model.weights:
        least = 0.2 if weight.name in ("moving_variance", "gamma") else -0.8
        weight.assign(random.uniform(least, 0.8, weight.shape).round(3) + 0.0005)
    shape = (ROWS, *(side or 5 for side in model.input_shape[1:]))
    inputs = random.uniform(-1, 1, shape).round(2)
    if isinstance(model.layers[0], layers.Embedding):
        inputs = random.integers(1, TOKENS, shape)
        inputs[0, 3:] = inputs[1, :2] = inputs[2, 2] = 0
    activation = model.layers[-1].get_config().get("activation", "softmax")
    loss, classes = {
        "softmax": ("sparse_categorical_crossentropy", 3),
        "sigmoid": ("binary_crossentropy", 2),
        "linear": ("mean_squared_error", 0),
    }[activation]
    labels = np.arange(ROWS) % classes if classes else random.uniform(-1, 1, ROWS).round(2)
    result = {
        "name": name,
        "model": json.loads(model.to_json()),
        "classes": classes,
        "learningRate": LEARNING_RATE,
        "weightDecay": WEIGHT_DECAY.get(name, 0),
        "inputs": [numbers(row) for row in inputs],
        "labels": numbers(labels),
        "weights": weights_of(model),
        "outputs": numbers(model(inputs)),
    }
    optimizer = keras.optimizers.SGD(LEARNING_RATE, weight_decay=WEIGHT_DECAY.get(name))
    optimizer.exclude_from_weight_decay(var_names=["bias", "gamma", "beta"])
    model.compile(optimizer, loss)
    model.train_on_batch(inputs, labels)
    return {**result, "trained": [weight["values"] for weight in weights_of(model)]}


for name, model in MODELS.items():
    print(json.dumps(reference(name, model), separators=(",", ":")))
