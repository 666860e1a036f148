"""Prints the accuracy on new rows of a pulled model of samples/code/resnet."""

import sys

from train import resnet, stripes, validate

import murmuration

model = resnet().eval()
murmuration.load(model, sys.argv[1])
print(validate(model, stripes(512, seed=999))["accuracy"])
