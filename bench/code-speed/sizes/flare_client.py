"""flare_client.py SEED FOLDER is a site of the app, with NVFlare's client API."""

import sys

import numpy as np
import nvflare.client as flare
from bowl.task import Site

flare.init()
site = Site(int(sys.argv[1]), int(flare.get_site_name().removeprefix("site-")) - 1, sys.argv[2])
while flare.is_running():
    [(name, tensors)] = flare.receive().params.items()
    metrics = {"loss": site.loss(tensors)}
    trained = {name: np.stack(site.train(tensors))}
    flare.send(flare.FLModel(params=trained, metrics=metrics, meta={"NUM_STEPS_CURRENT_ROUND": site.rows}))
