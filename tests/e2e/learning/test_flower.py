# SPDX-License-Identifier: Apache-2.0
"""Each kind of Flower client runs unchanged."""

import pytest

from ambient_vcp import MeshError, MeshWarning
from harness.wait import eventually


@pytest.fixture
def flower(load):
    return load("ambient_vcp.flower")


@pytest.fixture
def api(load):
    return load("flwr.app")


@pytest.fixture
def app(load):
    return load("flwr.clientapp").ClientApp()


@pytest.fixture
def reply(api):
    def make(message, arrays=None, **metrics):
        records = {"metrics": api.MetricRecord({"num-examples": 4, **metrics})}
        if arrays is not None:
            records["arrays"] = api.ArrayRecord(arrays)
        return api.Message(api.RecordDict(records), reply_to=message)
    return make


@pytest.fixture
def run(fl, mesh):
    def two_rounds(train, model=None):
        job = fl.Job.create(mesh, model or {"0": [0.0]}, rounds=2, clients=1,
                            config={"step": 1, "data": {"folds": 5}, "seed": None},
                            config_schedule=[{"from_round": 2, "config": {"step": 10}}])
        job.join(train, "a")
        return job
    return two_rounds


@pytest.fixture
def stepper(load):
    class Stepper(load("flwr.client").NumPyClient):
        evaluated = []

        def fit(self, parameters, config):
            return [each + config["step"] for each in parameters], 9, {"loss": -1, "dice": 0.5}

        def evaluate(self, parameters, config):
            self.evaluated.append(parameters[0].item())
            return parameters[0].item(), 3, {"accuracy": 0.25, "auc": 0.75}

    return Stepper()


def test_an_app_gets_settings_and_keeps_its_state(flower, api, app, reply, run):
    @app.train()
    def train(message, context):
        step = message.content["config"]["step"]
        assert context.run_config == {"step": step, "data.folds": 2}
        context.state[f"step {step}"] = api.ConfigRecord()
        [array] = message.content["arrays"].to_numpy_ndarrays()
        return reply(message, [array + step], site=context.node_config["partition-id"])

    @app.evaluate()
    def evaluate(message, context):
        return reply(message, seen=[message.content["config"]["server-round"], len(context.state)])

    job = run(flower.train(app, node_config={"partition-id": 3}, run_config={"data.folds": 2}))
    assert job.model()["0"] == 11
    assert job.round_info(2)["metrics"] == {"site": 3}
    assert job.round_info(2)["evaluation"]["metrics"] == {"seen.0": 2, "seen.1": 2}


@pytest.mark.parametrize("keys", [[str(n) for n in range(12)], [f"{n:06}" for n in range(12)],
                                  ["weight", "bias"]])
def test_an_app_gets_the_arrays_in_order(flower, app, reply, run, keys):
    @app.train()
    def train(message, context):
        arrays = message.content["arrays"]
        assert [each.item() for each in arrays.to_numpy_ndarrays()] == list(range(len(keys)))
        return reply(message, dict(reversed(list(arrays.items()))))

    first = {key: float(position) for position, key in enumerate(keys)}
    assert run(flower.train(app), first).model() == first


def test_an_app_takes_part_in_a_secure_job(fl, flower, load, app, reply, mesh, background,
                                           tmp_path):
    @app.train()
    def train(message, context):
        [array] = message.content["arrays"].to_numpy_ndarrays()
        return reply(message, [array + context.node_config["n"] * context.run_config["step"]])

    @app.evaluate()
    def evaluate(message, context):
        return reply(message, loss=message.content["arrays"]["0"].numpy().item())

    sites = {n: load("ambient_vcp.secure").Site(tmp_path / str(n)) for n in (1, 2, 6)}
    job = fl.Job.create(mesh, {"0": [0.0]}, rounds=2, clients=3, config={"step": 2},
                        max_samples_per_client=4,
                        secure={"clients": {n: site.public_key for n, site in sites.items()}})
    clients = [background(job.join, flower.train(app, node_config={"n": n}), site=site,
                          charter=job.charter().fingerprint) for n, site in sites.items()]
    for client in clients:
        client.result(120)
    assert job.model()["0"].item() == pytest.approx(12)
    evaluation = eventually(lambda: job.round_info(2).get("evaluation"), "the last evaluation")
    assert evaluation["metrics"] == pytest.approx({"loss": 12})


def test_a_list_for_a_model_with_names_needs_their_order(flower, stepper, run):
    first = {"weight": [5.0], "bias": [7.0]}
    with pytest.raises(ValueError, match="pass `names`"):
        run(flower.train(stepper), first)
    assert run(flower.train(stepper, ["bias", "weight"]), first).model()["bias"] == 18
    assert stepper.evaluated[0] == 7


def test_a_missing_setting_says_where_to_put_it(flower, app, run):
    app.train()(lambda message, context: context.node_config["partition-id"])
    with pytest.raises(KeyError, match="node_config="):
        run(flower.train(app))


def test_an_apps_error_is_raised(flower, api, app, run):
    app.train()(lambda message, context: api.Message(api.Error(1, "no data"), reply_to=message))
    with pytest.raises(MeshError, match="failed to train: no data"):
        run(flower.train(app))


def test_what_cannot_train_is_refused(flower, app, stepper):
    for client in (app, type(stepper), print):
        with pytest.raises(TypeError, match="ClientApp"):
            flower.train(client)


@pytest.mark.parametrize("kind", ["NumPyClient", "Client", "client_fn"])
@pytest.mark.parametrize("evaluates", [True, False])
def test_a_client_needs_only_fit(flower, app, stepper, run, kind, evaluates):
    if not evaluates:
        del type(stepper).evaluate
    client = {"NumPyClient": stepper, "Client": stepper.to_client(),
              "client_fn": type(app)(lambda context: stepper.to_client())}[kind]
    with pytest.raises(TypeError, match="list of initial arrays"):
        flower.model(client)
    job = run(flower.train(client), flower.model([[0.0]]))
    assert job.model()["000000"] == 11
    expected = {"loss": 11, "accuracy": 0.25, "auc": 0.75} if evaluates else None
    assert job.round_info(2).get("evaluation", {}).get("metrics") == expected


@pytest.mark.parametrize("is_wrapped", [False, True])
def test_a_rounds_metrics_have_the_evaluation_of_its_first_model(flower, stepper, run, is_wrapped):
    train = flower.train(stepper)
    with pytest.warns(MeshWarning, match="fit_loss"):
        job = run((lambda weights: train(weights)) if is_wrapped else train)
    assert [job.round_info(number)["metrics"] for number in (1, 2)] == [
        {"loss": loss, "accuracy": 0.25, "dice": 0.5, "fit_loss": -1} for loss in (0, 1)]
    assert stepper.evaluated == ([0, 1] if is_wrapped else [0, 1, 11])


@pytest.mark.parametrize("method", ["fit", "evaluate"])
def test_a_result_without_metrics_is_explained(flower, stepper, run, method):
    setattr(stepper, method, lambda parameters, config: (parameters, 1))
    with pytest.raises(TypeError, match=f"{method} must return"):
        run(flower.train(stepper))


def test_a_client_that_was_not_adapted_is_explained(stepper, run):
    with pytest.raises(TypeError, match=r"pass flower\.train"):
        run(stepper)


@pytest.mark.parametrize("nothing", [None, []])
def test_a_client_that_returns_no_parameters_is_told_so(flower, nothing):
    class Empty:
        def get_parameters(self, config):
            return nothing

    with pytest.raises(ValueError, match="Empty.get_parameters returned no arrays"):
        flower.model(Empty())
