// SPDX-License-Identifier: Apache-2.0
//! Converts between arrays of the types that a graph declares and the fewer types that rten has.

use std::borrow::Cow;

use anyhow::{Result, bail, ensure};
use half::f16;
use rten::Value;
use rten_tensor::Tensor;
use rten_tensor::prelude::*;
use safetensors::Dtype;

use crate::onnx::ports::name_of;

/// numpy allows no more.
pub const MAX_AXES: usize = 64;

pub struct Array<'a> {
    pub dtype: Dtype,
    pub shape: Vec<usize>,
    pub bytes: Cow<'a, [u8]>,
    /// Whether the first index changes fastest.
    pub is_transposed: bool,
    /// Whether these are JSON's numbers, which take the type that the graph wants.
    pub adapts: bool,
}

impl<'a> Array<'a> {
    pub fn stored(
        dtype: Dtype,
        shape: Vec<usize>,
        bytes: impl Into<Cow<'a, [u8]>>,
    ) -> Result<Self> {
        let bytes = bytes.into();
        // rten computes strides from the other sizes even if one is zero.
        let room = shape
            .iter()
            .try_fold(1i32, |room, &size| room.checked_mul(size.max(1).try_into().ok()?));
        ensure!(room.is_some() && shape.len() <= MAX_AXES, "an array's shape is too large");
        let bits = shape.iter().product::<usize>() as u64 * dtype.bitsize() as u64;
        ensure!(bits == 8 * bytes.len() as u64, "its data does not fit the shape {shape:?}");
        Ok(Self { dtype, shape, bytes, is_transposed: false, adapts: false })
    }

    /// Converts a result to the type that the graph declares for it.
    pub fn of(value: &Value, dtype: Dtype) -> Result<Self> {
        let bytes = match (value, dtype) {
            (Value::FloatTensor(x), Dtype::F32) => encode(x, f32::to_le_bytes),
            (Value::FloatTensor(x), Dtype::F64) => encode(x, |x| f64::from(x).to_le_bytes()),
            (Value::FloatTensor(x), Dtype::F16) => encode(x, |x| f16::from_f32(x).to_le_bytes()),
            (Value::Int32Tensor(x), Dtype::I64) => encode(x, |x| i64::from(x).to_le_bytes()),
            (Value::Int32Tensor(x), Dtype::I32) => encode(x, i32::to_le_bytes),
            (Value::Int32Tensor(x), Dtype::BOOL) => encode(x, |x| [u8::from(x != 0)]),
            (Value::Int8Tensor(x), Dtype::I8) => encode(x, i8::to_le_bytes),
            (Value::UInt8Tensor(x), Dtype::U8) => encode(x, u8::to_le_bytes),
            _ => bail!("it is declared as {}, but computed as {}", name_of(dtype), value.dtype()),
        };
        Self::stored(dtype, value.shape().to_vec(), bytes)
    }

    /// Returns the elements. A double holds each exactly, except integers that rten cannot take.
    pub fn numbers(&self) -> Box<dyn Iterator<Item = f64> + '_> {
        match self.dtype {
            Dtype::F32 => self.decode(|bytes| f32::from_le_bytes(bytes).into()),
            Dtype::F64 => self.decode(f64::from_le_bytes),
            Dtype::F16 => self.decode(|bytes| f16::from_le_bytes(bytes).into()),
            Dtype::I64 => self.decode(|bytes| i64::from_le_bytes(bytes) as f64),
            Dtype::I32 => self.decode(|bytes| i32::from_le_bytes(bytes).into()),
            Dtype::I8 => self.decode(|bytes| i8::from_le_bytes(bytes).into()),
            _ => self.decode(|[byte]| byte.into()),
        }
    }

    fn decode<const N: usize>(
        &self,
        number: impl Fn([u8; N]) -> f64 + 'static,
    ) -> Box<dyn Iterator<Item = f64> + '_> {
        Box::new(self.bytes.as_chunks().0.iter().map(move |&bytes| number(bytes)))
    }

    /// Returns the value for an input of this type. A message continues the input's name.
    pub fn into_value(self, wanted: Dtype) -> Result<Value> {
        ensure!(
            self.adapts || converts(self.dtype, wanted),
            "has the type {}",
            name_of(self.dtype)
        );
        let whole = |x: f64| (x.fract() == 0.0).then_some(x as i64);
        let fits = |x: f64, narrow: f32| (narrow.is_finite() == x.is_finite()).then_some(narrow);
        Ok(match wanted {
            Dtype::F32 | Dtype::F64 => self.tensor("float32", |x| fits(x, x as f32))?.into(),
            Dtype::F16 => self.tensor("float16", |x| fits(x, f16::from_f64(x).into()))?.into(),
            Dtype::I8 => self.tensor("int8", |x| i8::try_from(whole(x)?).ok())?.into(),
            Dtype::U8 => self.tensor("uint8", |x| u8::try_from(whole(x)?).ok())?.into(),
            Dtype::BOOL => {
                self.tensor("bool", |x| (x == 0.0 || x == 1.0).then_some(x as i32))?.into()
            }
            _ => self.tensor("int32", |x| i32::try_from(whole(x)?).ok())?.into(),
        })
    }

    fn tensor<T: Copy>(&self, kind: &str, narrow: impl Fn(f64) -> Option<T>) -> Result<Tensor<T>> {
        let mut values = Vec::with_capacity(self.shape.iter().product());
        for number in self.numbers() {
            let Some(value) = narrow(number) else {
                bail!("holds {number:?}, which the engine cannot represent as {kind}");
            };
            values.push(value);
        }
        if !self.is_transposed {
            return Ok(Tensor::from_data(&self.shape, values));
        }
        let reversed = Vec::from_iter(self.shape.iter().rev().copied());
        Ok(Tensor::from_data(&reversed, values).transposed().to_tensor())
    }
}

/// Returns whether an array may stand for an input of another type. NumPy chooses wide types by
/// default, whereas bytes for a float input are probably pixels that have not been scaled.
fn converts(given: Dtype, wanted: Dtype) -> bool {
    let is_float = |dtype| matches!(dtype, Dtype::F16 | Dtype::F32 | Dtype::F64);
    given == wanted
        || matches!(given, Dtype::I32 | Dtype::I64)
        || is_float(given) && is_float(wanted)
}

fn encode<T: Copy, const N: usize>(values: &Tensor<T>, bytes: impl Fn(T) -> [u8; N]) -> Vec<u8> {
    Vec::from_iter(values.to_slice().iter().map(|&value| bytes(value))).into_flattened()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn convert(given: Dtype, bytes: &[u8], wanted: Dtype) -> Result<f64> {
        let value = Array::stored(given, vec![1], bytes)?.into_value(wanted)?;
        Ok(Array::of(&value, wanted)?.numbers().sum())
    }

    #[test]
    fn the_default_types_of_numpy_are_narrowed() {
        assert_eq!(
            convert(Dtype::F64, &0.1f64.to_le_bytes(), Dtype::F32).unwrap(),
            f64::from(0.1f32)
        );
        assert_eq!(convert(Dtype::I64, &7i64.to_le_bytes(), Dtype::F32).unwrap(), 7.0);
        assert!(convert(Dtype::F64, &f64::NAN.to_le_bytes(), Dtype::F16).unwrap().is_nan());
    }

    #[test]
    fn a_conversion_that_changes_the_meaning_is_refused() {
        assert!(convert(Dtype::F64, &1e39f64.to_le_bytes(), Dtype::F32).is_err());
        assert!(convert(Dtype::I64, &256i64.to_le_bytes(), Dtype::U8).is_err());
        assert!(convert(Dtype::F64, &1f64.to_le_bytes(), Dtype::I64).is_err());
        assert!(convert(Dtype::U8, &[255], Dtype::F32).is_err());
    }
}
