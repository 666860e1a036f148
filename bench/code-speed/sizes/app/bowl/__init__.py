"""A Flower app whose rounds cost little more than their exchange."""
