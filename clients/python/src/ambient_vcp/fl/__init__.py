# SPDX-License-Identifier: Apache-2.0
"""Federated learning: `pip install "ambient-vcp[fl]"`.

def train(weights):                      # a dict of numpy arrays
    ...
    return weights, len(my_data)

fl.Job(mesh, "019c14…").join(train)      # returns when the job has ended
"""

from .job import Job
from .learner import Evaluate, Train, Weights
from .statistics.evaluation import Confusion, Estimate, Evaluation
from .statistics.job import Statistics
from .statistics.policy import Policy
from .statistics.summary import Errors, Summary
from .tensors import MEDIA_TYPE, Array

__all__ = [
    "MEDIA_TYPE",
    "Array",
    "Confusion",
    "Errors",
    "Estimate",
    "Evaluate",
    "Evaluation",
    "Job",
    "Policy",
    "Statistics",
    "Summary",
    "Train",
    "Weights",
]
