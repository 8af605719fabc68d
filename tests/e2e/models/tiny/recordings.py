# SPDX-License-Identifier: Apache-2.0
"""Writes and decodes recordings with FFmpeg's libraries."""

import io
from fractions import Fraction
from struct import pack, unpack_from
from types import SimpleNamespace
from typing import Any, NamedTuple

import av
import numpy as np

from . import speech

SECONDS = 4
WAV = speech.sound(SECONDS)
SAMPLES = np.frombuffer(WAV[44:], "<i2")


def encoded(
    kind: str,
    samples: np.ndarray = SAMPLES,
    *,
    rate: int = 16000,
    start: float = 0,
    video_seconds: int = 0,
    second_track: bool = False,
    tagged: bool = False,
    piped: bool = False,
    **options: str,
) -> bytes:
    """Encodes samples of 16 kHz. `kind` has FFmpeg's names for a container and a codec, and
    `options` are those of the container. A negative `start` cuts as `-ss` does with `-c copy`."""
    file, (container, codec) = io.BytesIO(), kind.split("/")
    target: Any = SimpleNamespace(write=file.write) if piped else file
    with av.open(target, "w", container, options={"fflags": "+bitexact", **options}) as output:
        sources: list[tuple[Any, list[Any]]] = []
        if video_seconds:
            video_codec = "libvpx" if container == "ogg" else "mpeg4"
            video = output.add_stream(video_codec, 2, width=16, height=16)
            sources.append((video, [picture() for _ in range(2 * video_seconds)]))
        for track in [samples, np.tile(samples, 2)][: 1 + second_track]:
            layout = "stereo" if codec == "vorbis" else "mono"
            settings = {"strict": "experimental", "aac_coder": "fast", "abr": "1", "b": "48k"}
            audio = output.add_stream(codec, rate, settings, layout=layout)
            sources.append((audio, frames_of(track, start)))
        if tagged:
            output.metadata["title"] = "A long title. " * 50
        if tagged and container in ("mp3", "flac", "mp4"):
            cover: Any = output.add_stream("png", 1, width=16, height=16, pix_fmt="rgb24")
            cover.disposition = av.stream.Disposition.attached_pic
            sources.insert(0, (cover, [picture()]))
        for stream, frames in sources:
            output.mux([packet for frame in [*frames, None] for packet in stream.encode(frame)])
    return file.getvalue()


def picture() -> Any:
    return av.VideoFrame.from_ndarray(np.zeros((16, 16, 3), np.uint8))


def frames_of(samples: np.ndarray, start: float) -> list[Any]:
    frames = []
    for first in range(0, len(samples), 1000):
        frame = av.AudioFrame.from_ndarray(samples[None, first : first + 1000], "s16", "mono")
        frame.sample_rate, frame.time_base = 16000, Fraction(1, 16000)
        frame.pts = round(16000 * start) + first
        frames.append(frame)
    return frames


def decoded(file: bytes) -> tuple[float, np.ndarray]:
    """Returns the time at which the first audio track starts, and its samples at 16 kHz."""
    with av.open(io.BytesIO(file), "r") as source:
        frames = list(source.decode(audio=0))
    start, resampler = frames[0].time, av.AudioResampler("s16", "mono", 16000)
    parts = [part for frame in [*frames, None] for part in resampler.resample(frame)]
    return start, np.concatenate([part.to_ndarray()[0] for part in parts])


class Edit(NamedTuple):
    start: float | None  # None is a pause
    seconds: float
    speed: int = 1


def edited(samples: np.ndarray, edits: list[Edit], *, wide: bool = False) -> bytes:
    """Returns an MP4 file with an edit list that FFmpeg would not write. In a `wide` file, that
    list, the offsets of chunks and the sizes of the index's boxes have 64 bits."""
    edit_list = pack(">B3xI", wide, len(edits))
    for start, seconds, speed in edits:
        first = -1 if start is None else round(16000 * start)
        edit_list += pack(">Qqh2x" if wide else ">Iih2x", round(1000 * seconds), first, speed)

    def rewrite(boxes: bytes) -> bytes:
        if not boxes:
            return b""
        size, name = unpack_from(">I4s", boxes)
        body = edit_list if name == b"elst" else boxes[8:size]
        if name in (b"moov", b"trak", b"edts", b"mdia", b"minf", b"stbl"):
            body = rewrite(body)
        elif name == b"stco" and wide:
            name, body = b"co64", body[:8] + np.frombuffer(body[8:], ">u4").astype(">u8").tobytes()
        head = pack(">I4sQ", 1, name, 16 + len(body)) if wide else pack(">I4s", 8 + len(body), name)
        return head + body + rewrite(boxes[size:])

    file = encoded("mp4/alac", samples, movie_timescale="1000")
    index = file.rindex(b"moov") - 4
    return file[:index] + rewrite(file[index:])
