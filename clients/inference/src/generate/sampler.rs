// SPDX-License-Identifier: Apache-2.0
//! Chooses a token from its scores.

use anyhow::{Context, Result, ensure};
use rand::SeedableRng;
use rand::distr::Distribution;
use rand::distr::weighted::WeightedIndex;
use rand::rngs::StdRng;
use serde_json::json;

use super::network::{LANES, softmax};
use super::rules::most_likely;
use crate::model::settings::Settings;

/// Below this temperature, the most probable token is taken.
const COLDEST: f64 = 1e-7;

/// Which tokens a draw leaves out, in this order.
#[derive(Clone, Copy)]
pub struct Cutoffs {
    /// All but this many, unless it is 0.
    pub top_k: usize,
    /// All but the fewest that have this share of the probability.
    pub top_p: f64,
    /// Those with less than this share of the highest probability.
    pub min_p: f64,
}

impl Cutoffs {
    /// Reads what the model says. The default of transformers, a `top_k` of 50, is not the model's.
    pub fn read(settings: &Settings) -> Result<Self> {
        settings.allow_only("/top_h", &[])?;
        settings.allow_only("/typical_p", &[json!(1)])?;
        settings.allow_only("/epsilon_cutoff", &[json!(0)])?;
        settings.allow_only("/eta_cutoff", &[json!(0)])?;
        let top_k: Option<i32> = settings.get("/top_k")?;
        Ok(Self {
            top_k: top_k.unwrap_or(0).max(0) as usize,
            top_p: settings.get::<Option<_>>("/top_p")?.unwrap_or(1.0),
            min_p: settings.get::<Option<_>>("/min_p")?.unwrap_or(0.0),
        })
    }

    /// Returns the lowest probability that stays. Tokens that are equally probable stay together.
    fn lowest(self, probabilities: &[f32]) -> f32 {
        let descending = |a: &f32, b: &f32| b.total_cmp(a);
        let highest = probabilities[most_likely(probabilities) as usize];
        let mut lowest = highest * self.min_p as f32;
        let mut kept = probabilities.to_vec();
        if (1..kept.len()).contains(&self.top_k) {
            lowest = lowest.max(*kept.select_nth_unstable_by(self.top_k - 1, descending).1);
            kept.truncate(self.top_k);
        }
        if self.top_p < 1.0 {
            let total: f64 = kept.iter().copied().map(f64::from).sum();
            // Even together, the tokens below this cannot matter, so they need no sorting.
            let negligible = (total * (1.0 - self.top_p) / kept.len() as f64) as f32;
            kept.retain(|&probability| probability >= negligible);
            kept.sort_unstable_by(descending);
            let mut missing = total * self.top_p;
            let last = kept.into_iter().find(|&probability| {
                missing -= f64::from(probability);
                missing <= 0.0
            });
            lowest = lowest.max(last.unwrap_or(negligible));
        }
        lowest.min(highest)
    }
}

pub enum Sampler {
    Greedy,
    Drawing { temperature: f64, cutoffs: Cutoffs, generator: Box<StdRng> },
}

impl Sampler {
    /// Calls `cutoffs` only if tokens are drawn.
    pub fn new(
        temperature: f64,
        seed: u64,
        cutoffs: impl FnOnce() -> Result<Cutoffs>,
    ) -> Result<Self> {
        if temperature < COLDEST {
            return Ok(Self::Greedy);
        }
        let cutoffs = cutoffs()?;
        ensure!((0.0..=1.0).contains(&cutoffs.top_p), "top_p must be from 0 to 1");
        ensure!((0.0..=1.0).contains(&cutoffs.min_p), "min_p must be from 0 to 1");
        Ok(Self::Drawing { temperature, cutoffs, generator: StdRng::seed_from_u64(seed).into() })
    }

    /// Without cutoffs, a seed gives the tokens that candle's `LogitsProcessor` draws with it.
    pub fn choose(&mut self, scores: &mut [f32]) -> Result<u32> {
        let Self::Drawing { temperature, cutoffs, generator } = self else {
            return Ok(most_likely(scores));
        };
        softmax(scores, temperature.recip() as f32, scores.len() / LANES * LANES);
        let lowest = cutoffs.lowest(scores);
        let weights = scores.iter().map(|&weight| if weight < lowest { 0.0 } else { weight });
        let tokens = WeightedIndex::new(weights).context("the settings leave no token to draw")?;
        Ok(tokens.sample(generator.as_mut()) as u32)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cutoff_leaves_out_the_least_probable_tokens() {
        let lowest =
            |top_k, top_p, min_p| Cutoffs { top_k, top_p, min_p }.lowest(&[0.15, 0.5, 0.05, 0.3]);
        assert_eq!(lowest(0, 1.0, 0.0), 0.0);
        assert_eq!(lowest(3, 1.0, 0.0), 0.15);
        assert_eq!(lowest(0, 0.6, 0.0), 0.3);
        assert_eq!(lowest(0, 1.0, 0.5), 0.25);
        // The share is that of the tokens that top_k has left.
        assert_eq!(lowest(2, 0.6, 0.0), 0.5);
    }

    #[test]
    fn a_greedy_choice_takes_the_first_of_equal_tokens() {
        assert_eq!(Sampler::Greedy.choose(&mut [1.0, 2.0, 2.0]).unwrap(), 1);
    }
}
