// SPDX-License-Identifier: Apache-2.0
//! Finds the boundaries of words for vocabularies that do not mark them, such as RoBERTa's.

use unicode_categories::UnicodeCategories;

/// The boundary between a token and the one before it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Boundary {
    /// Both are parts of one word.
    None,
    /// They touch, but a name can end here: beside punctuation, or in a script without spaces.
    Possible,
    Certain,
}

impl Boundary {
    /// Returns the boundary before the character that contains a byte of the text.
    pub fn at(text: &str, byte: usize) -> Self {
        let (before, after) = text.split_at(text.floor_char_boundary(byte));
        match (before.chars().next_back(), after.chars().next()) {
            (None, _) => Self::Certain,
            (Some(last), _) if last.is_whitespace() => Self::Certain,
            (_, Some(next)) if next.is_whitespace() => Self::Certain,
            (Some(last), Some(next))
                if !is_attached(next) && [last, next].into_iter().any(stands_alone) =>
            {
                Self::Possible
            }
            _ => Self::None,
        }
    }
}

/// Accents, soft hyphens and joiners belong to the character before them.
fn is_attached(character: char) -> bool {
    character.is_mark() || character.is_other_format()
}

fn stands_alone(character: char) -> bool {
    let lacks_spaces = matches!(
        u32::from(character),
        0x0e00..=0x0eff // Thai and Lao
            | 0x1000..=0x109f // Burmese
            | 0x1780..=0x17ff // Khmer
            | 0x3040..=0x30ff // Japanese syllables
            | 0x3400..=0x9fff | 0xf900..=0xfaff | 0x20000..=0x3ffff // Chinese characters
    );
    lacks_spaces || !(character.is_alphanumeric() || is_attached(character))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(expected: Boundary, texts: &[&str]) {
        for text in texts {
            assert_eq!(
                Boundary::at(&text.replace('|', ""), text.find('|').unwrap()),
                expected,
                "{text}"
            );
        }
    }

    #[test]
    fn spaces_end_a_word() {
        check(Boundary::Certain, &["|Rome", "to |Rome", "to| Rome", "to\n|Rome"]);
    }

    #[test]
    fn punctuation_and_scripts_without_spaces_may_end_a_word() {
        check(Boundary::Possible, &["(|Rome", "Rome|,", "«|Rome", "Rome|’s", "Rome|🙂", "在|北京"]);
    }

    #[test]
    fn letters_digits_and_accents_do_not_end_a_word() {
        check(Boundary::None, &["Zü|rich", "Zu|\u{308}rich", "Zu\u{308}|rich", "U|2", "Мос|ква"]);
    }
}
