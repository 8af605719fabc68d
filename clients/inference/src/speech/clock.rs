// SPDX-License-Identifier: Apache-2.0
//! Compares the times that a container gives its packets with the audio that they hold.

/// Containers round their times, and count samples that the decoder drops.
pub const TOLERANCE_SECONDS: f64 = 0.2;

const ADVICE: &str = "for a player's times, convert it with \
                      `ffmpeg -i FILE -vn -af aresample=async=1:first_pts=0 recording.flac`";

/// All times are in seconds.
#[derive(Default)]
pub struct Clock {
    file_start: Option<f64>,
    pub file_end: f64,
    pub audio_start: Option<f64>,
    /// The time of the previous packet of audio, and the length of the audio before it.
    previous: Option<(f64, f64)>,
    /// The length of the audio before the first packet that came late.
    pub first_gap: Option<f64>,
    /// This is like `first_gap`, but small gaps add up.
    first_lag: Option<f64>,
}

impl Clock {
    /// Notes a packet of any track.
    pub fn note_any(&mut self, time: f64, duration: f64) {
        self.file_start.get_or_insert(time);
        self.file_end = self.file_end.max(time + duration);
    }

    /// Notes a packet of the main track, which follows `decoded` seconds of audio.
    pub fn note_audio(&mut self, time: f64, decoded: f64) {
        if time - *self.audio_start.get_or_insert(time) - decoded >= TOLERANCE_SECONDS {
            self.first_lag.get_or_insert(decoded);
        }
        if let Some((previous_time, previously_decoded)) = self.previous {
            // Matroska can lace several packets into a block, which has only one time.
            if time == previous_time {
                return;
            }
            if (time - previous_time) - (decoded - previously_decoded) >= TOLERANCE_SECONDS {
                self.first_gap.get_or_insert(decoded);
            }
        }
        self.previous = Some((time, decoded));
    }

    /// Begins the next of several joined files, which has times of its own.
    pub fn restart(&mut self) {
        (self.audio_start, self.previous) = (None, None);
    }

    /// Describes the pauses that a player makes, but that the samples do not include.
    pub fn warning(&self) -> Option<String> {
        let delay = self.audio_start.zip(self.file_start).map(|(audio, file)| audio - file);
        describe_pauses(delay, self.first_lag.or(self.first_gap))
    }

    /// Describes the start of an Ogg file. Late audio without a video is a captured broadcast.
    pub fn ogg_warning(&self, is_video: bool) -> Option<String> {
        let start = self.file_start?;
        if start < -TOLERANCE_SECONDS {
            let extra = -start;
            return Some(format!(
                "the audio begins with {extra:.2} s that were cut away, which the words and times \
                 include; {ADVICE}"
            ));
        }
        describe_pauses(is_video.then_some(start), None)
    }
}

fn describe_pauses(delay: Option<f64>, gap: Option<f64>) -> Option<String> {
    let late = delay
        .filter(|&it| it > TOLERANCE_SECONDS)
        .map(|it| format!("starts {it:.2} s into the file"));
    let gap = gap.map(|place| format!("has a gap after {place:.2} s"));
    let found = Vec::from_iter(late.into_iter().chain(gap)).join(" and ");
    (!found.is_empty()).then(|| format!("the audio {found}, which the times leave out; {ADVICE}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the warning for packets of one second at these times.
    fn warning(times: &[f64]) -> Option<String> {
        let mut clock = Clock::default();
        times.iter().zip(0..).for_each(|(&time, index)| clock.note_audio(time, index.into()));
        clock.warning()
    }

    #[test]
    fn laced_packets_leave_no_gap() {
        assert_eq!(warning(&[5.0, 5.0, 5.0, 8.0]), None);
    }

    #[test]
    fn small_gaps_add_up() {
        assert!(warning(&[0.0, 1.15, 2.3]).unwrap().contains("a gap after 2.00 s"));
    }
}
