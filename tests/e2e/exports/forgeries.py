# SPDX-License-Identifier: Apache-2.0
"""Forgeries of the kept folder by someone who can rewrite everything, but lacks the log's key."""

import hashlib
import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

Json = dict[str, Any]


def canonical(value: object) -> bytes:
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()


def hash_of(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


class Forger:
    """Changes a folder, and keeps its manifest in agreement. Rows are chosen by their names."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.manifest = json.loads((folder / "manifest.json").read_bytes())

    def entry(self, row: str) -> Json:
        return next(entry for entry in self.manifest["tasks"] if entry["name"] == row)

    def path(self, row: str) -> str:
        return f"receipts/{self.entry(row)['task_id']}.json"

    def receipt(self, row: str) -> Json:
        return dict(json.loads((self.folder / self.path(row)).read_bytes())["receipt"])

    def write(self, path: str, content: bytes) -> str:
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_bytes(content)
        return path

    def save(self, **members: Any) -> str:
        return self.write("manifest.json", canonical(self.manifest | members))

    def relist(self, row: str, **members: Any) -> str:
        self.entry(row).update(members)
        return self.save()

    def store(self, content: bytes) -> Json:
        self.write(f"content/{hash_of(content)[7:]}", content)
        return {"sha256": hash_of(content), "size": len(content)}

    def store_files(self, files: dict[str, bytes]) -> Json:
        listed = [{"path": path, **self.store(content)} for path, content in files.items()]
        return self.store(canonical(listed)) | {"size": sum(map(len, files.values()))}

    def change(self, row: str, **members: Any) -> str:
        """Changes a receipt together with its answers, and returns the task's id."""
        evidence = json.loads((self.folder / self.path(row)).read_bytes())
        receipt = evidence["receipt"]
        receipt.update(members)
        for answer in receipt["answers"]:
            answer.update(output_sha256=receipt["output"]["sha256"], gas_used=receipt["gas_used"])
            if "output_files" in receipt:
                answer["files_sha256"] = receipt["output_files"]["sha256"]
        self.write(self.path(row), canonical(evidence))
        self.relist(row, sha256=hash_of(canonical(evidence)))
        return str(receipt["task_id"])

    def drop(self, row: str) -> str:
        """Removes a task with its receipt and its results, and returns its id."""
        entry = self.entry(row)
        (self.folder / self.path(row)).unlink()
        (self.folder / f"results/{row}.stdout").unlink(missing_ok=True)
        shutil.rmtree(self.folder / f"results/{row}", ignore_errors=True)
        self.manifest["tasks"].remove(entry)
        self.save()
        return str(entry["task_id"])


LITTER = [
    ".DS_Store",
    "results/sweep/.DS_Store",
    "results/._sweep",
    "results/Thumbs.db:Zone.Identifier",
    "results/sweep/0.stdout:Zone.Identifier",
    "results/sweep/1.stdout\uf03aZone.Identifier",
    "results/sweep/0.stdout~",
    "results/sweep/#0.stdout#",
    "results/sweep/.0.stdout.swp",
    "results/sweep/~$0.stdout",
    "results/sweep/.ipynb_checkpoints/0-checkpoint.stdout",
]


def mark_in_doubt(forger: Forger) -> None:
    """Marks two rows, beside cells that only look like marks."""
    index = (
        b"name,task_id,status,failure,in_doubt,labels\n"
        b'a,1,completed,"x,""y"",\n,,,,yes,",no,yes\n'
        b'b,2,completed,,yes,"{""n"":1}"\r\nc,3,completed,yes,yesterday,\nd,4,completed,",",yes,\n'
    )
    forger.write("index.csv", index)
    forger.save(documents=forger.manifest["documents"] | {"index.csv": hash_of(index)})


def other_output(forger: Forger, row: str = "sweep/0") -> str:
    forger.write(f"results/{row}.stdout", b"better")
    return forger.change(row, output=forger.store(b"better"))


def other_files(forger: Forger) -> str:
    forger.write("results/merge/0/table", b"better")
    return forger.change("merge/0", output_files=forger.store_files({"table": b"better"}))


def hidden_output(forger: Forger) -> str:
    (forger.folder / "results/sweep/0.stdout").unlink()
    return forger.change("sweep/0", output=forger.receipt("sweep/0")["output"] | {"size": 0})


def other_size(forger: Forger) -> str:
    content = forger.receipt("sweep/0")["input"]
    forger.change("sweep/0", input=content | {"size": content["size"] + 1})
    return f"content/{content['sha256'][7:]}"


def result_without_receipt(forger: Forger) -> str:
    forger.drop("sweep/0")
    return forger.write("results/sweep/0.stdout", b"better")


def receipt_of_another(forger: Forger) -> str:
    forger.relist("fit/1", sha256=forger.entry("fit/0")["sha256"])
    return forger.write(forger.path("fit/1"), (forger.folder / forger.path("fit/0")).read_bytes())


def false_continuation(forger: Forger) -> str:
    forger.relist("merge/0", continues=forger.entry("fit/0")["task_id"])
    return str(forger.entry("merge/0")["task_id"])


def hidden_continuation(forger: Forger) -> str:
    del forger.entry("run/0")["continues"]
    forger.save()
    return str(forger.entry("run/0")["task_id"])


def with_input_files(*paths: str) -> Callable[[Forger], str]:
    def forge(forger: Forger) -> str:
        files = forger.store_files(dict.fromkeys(paths, b"x"))
        forger.change("sweep/0", files=files)
        return f"content/{files['sha256'][7:]}"

    return forge


def with_limits(**limits: int) -> Callable[[Forger], str]:
    return lambda f: f.change("sweep/0", limits=f.receipt("sweep/0")["limits"] | limits)


class Forgery(NamedTuple):
    forge: Callable[[Forger], str]  # returns the file or the task that the report must name
    replayed: int = 1  # the exit code of a replay without a key
    verified: int = 1  # the exit code of a check with the key


FORGERIES = {
    "output": Forgery(other_output),
    "last-segment": Forgery(lambda f: other_output(f, "run/0")),
    "output-files": Forgery(other_files),
    "hidden-output": Forgery(hidden_output),
    "input": Forgery(lambda f: f.change("sweep/0", input=f.store(b"[7]"))),
    "input-size": Forgery(other_size),
    "gas": Forgery(lambda f: f.change("sweep/0", gas_used=1)),
    "machine-code": Forgery(lambda f: f.change("sweep/0", module_id=f.store(b"\x7fELF")["sha256"])),
    "wrong-type": Forgery(lambda f: f.change("sweep/0", argv=7)),
    "no-ranks": Forgery(lambda f: f.change("sweep/0", size=0)),
    "source": Forgery(lambda f: f.change("split/0", owner="another")),
    "state": Forgery(lambda f: f.change("run/0", files=f.store_files({"state/n": b"7"}))),
    "segment-clock": Forgery(lambda f: f.change("run/0", clock_ns=10**12)),
    "false-continuation": Forgery(false_continuation),
    "hidden-continuation": Forgery(hidden_continuation),
    "receipt-of-another": Forgery(receipt_of_another),
    "result-without-receipt": Forgery(result_without_receipt),
    "table": Forgery(lambda f: f.write("results/._x/table.csv", b"better")),
    "copy": Forgery(lambda f: f.write("results/sweep/0 (1).stdout", b"better")),
    "backup-of-nothing": Forgery(lambda f: f.write("results/sweep/9.stdout~", b"better")),
    "escaping-path": Forgery(with_input_files("../x")),
    "unsorted-paths": Forgery(with_input_files("b", "a")),
    "file-as-folder": Forgery(with_input_files("a", "a.b", "a/b")),
    "escaping-name": Forgery(lambda f: f.relist("sweep/0", name="../x")),
    "escaping-id": Forgery(lambda f: f.relist("sweep/0", task_id="../manifest")),
    "circle": Forgery(lambda f: f.relist("run/0-segment-1", continues=f.entry("run/0")["task_id"])),
    "counted-twice": Forgery(lambda f: f.save(tasks=f.manifest["tasks"] + [f.entry("sweep/0")])),
    "no-tasks": Forgery(lambda f: f.save(tasks=[])),
    "later-format": Forgery(lambda f: f.save(format=2)),
    "called-a-proof": Forgery(lambda f: f.change("sweep/0", task_type="zk_proof"), replayed=3),
    "huge-memory": Forgery(with_limits(memory_mb=1 << 20), replayed=3),
    # Only the cited hash reveals that a task was left out, but a missing source is named.
    "dropped-source": Forgery(lambda f: f.drop("split/0"), replayed=0, verified=0),
    "dropped-ending": Forgery(lambda f: f.drop("run/0") and "run/0-segment-2", 3, 3),
}
