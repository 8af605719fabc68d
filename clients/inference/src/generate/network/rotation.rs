// SPDX-License-Identifier: Apache-2.0
//! Rotary position embeddings (RoPE).

use std::f32::consts::TAU;

use anyhow::{Result, ensure};
use serde_json::json;

use crate::model::settings::Settings;

/// The angle per position, for each pair of a head's numbers.
#[derive(Clone)]
pub struct Rotation(Vec<f32>);

/// The sines and cosines for one position.
pub struct Turn {
    sines: Vec<f32>,
    cosines: Vec<f32>,
}

impl Rotation {
    /// Reads the object at `pointer`. `base` counts unless that has its own.
    pub fn read(settings: &Settings, pointer: &str, base: f32, head_size: usize) -> Result<Self> {
        let member = |name: &str| format!("{pointer}/{name}");
        let number = |name: &str| settings.get::<f32>(&member(name));
        let base = settings.get::<Option<f32>>(&member("rope_theta"))?.unwrap_or(base);
        settings.allow_only(&member("partial_rotary_factor"), &[json!(1)])?;
        // The older name counts only without the newer.
        settings.harmless(pointer, &["type"]);
        let has_newer = !settings.peek(&member("rope_type")).is_null();
        let kind = member(if has_newer { "rope_type" } else { "type" });
        settings.allow_only(&kind, &[json!("default"), json!("linear"), json!("llama3")])?;

        let plain = (0..head_size).step_by(2).map(|i| 1.0 / base.powf(i as f32 / head_size as f32));
        let angles: Vec<f32> = match settings.peek(&kind).as_str() {
            Some("linear") => {
                let factor = number("factor")?;
                plain.map(|angle| angle / factor).collect()
            }
            Some("llama3") => {
                let (factor, context) =
                    (number("factor")?, number("original_max_position_embeddings")?);
                let (low, high) = (number("low_freq_factor")?, number("high_freq_factor")?);
                // Pairs that turn often within the original context stay as they are.
                let scaled = |angle: f32| {
                    let kept = ((context / (TAU / angle) - low) / (high - low)).clamp(0.0, 1.0);
                    (1.0 - kept) * angle / factor + kept * angle
                };
                plain.map(scaled).collect()
            }
            _ => plain.collect(),
        };
        ensure!(
            angles.iter().all(|angle| angle.is_finite()),
            "unsupported model: rope_theta or the scaling of RoPE in config.json is invalid"
        );
        Ok(Self(angles))
    }

    pub fn at(&self, position: usize) -> Turn {
        let angles = self.0.iter().map(|angle| position as f32 * angle);
        Turn {
            sines: angles.clone().map(f32::sin).collect(),
            cosines: angles.map(f32::cos).collect(),
        }
    }
}

impl Turn {
    /// Turns the heads of one token. A pair has one number in each half of a head.
    pub fn apply(&self, heads: &mut [f32]) {
        for head in heads.chunks_exact_mut(2 * self.sines.len()) {
            let (first, second) = head.split_at_mut(self.sines.len());
            let pairs = first.iter_mut().zip(second);
            for ((x, y), (sin, cos)) in pairs.zip(self.sines.iter().zip(&self.cosines)) {
                (*x, *y) = (*x * cos - *y * sin, *x * sin + *y * cos);
            }
        }
    }
}
