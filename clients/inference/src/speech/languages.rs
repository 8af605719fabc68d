// SPDX-License-Identifier: Apache-2.0
//! The names of Whisper's languages. Fine-tuned models often have one in their settings.

const CODES_AND_NAMES: &str = "\
    af=afrikaans am=amharic ar=arabic as=assamese az=azerbaijani ba=bashkir be=belarusian \
    bg=bulgarian bn=bengali bo=tibetan br=breton bs=bosnian ca=catalan ca=valencian cs=czech \
    cy=welsh da=danish de=german el=greek en=english es=spanish es=castilian et=estonian \
    eu=basque fa=persian fi=finnish fo=faroese fr=french gl=galician gu=gujarati ha=hausa \
    haw=hawaiian he=hebrew hi=hindi hr=croatian ht=haitian_creole ht=haitian hu=hungarian \
    hy=armenian id=indonesian is=icelandic it=italian ja=japanese jw=javanese ka=georgian \
    kk=kazakh km=khmer kn=kannada ko=korean la=latin lb=luxembourgish lb=letzeburgesch \
    ln=lingala lo=lao lt=lithuanian lv=latvian mg=malagasy mi=maori mk=macedonian ml=malayalam \
    mn=mongolian mr=marathi ms=malay mt=maltese my=myanmar my=burmese ne=nepali nl=dutch \
    nl=flemish nn=nynorsk no=norwegian oc=occitan pa=punjabi pa=panjabi pl=polish ps=pashto \
    ps=pushto pt=portuguese ro=romanian ro=moldavian ro=moldovan ru=russian sa=sanskrit \
    sd=sindhi si=sinhala si=sinhalese sk=slovak sl=slovenian sn=shona so=somali sq=albanian \
    sr=serbian su=sundanese sv=swedish sw=swahili ta=tamil te=telugu tg=tajik th=thai tk=turkmen \
    tl=tagalog tr=turkish tt=tatar uk=ukrainian ur=urdu uz=uzbek vi=vietnamese yi=yiddish \
    yo=yoruba yue=cantonese zh=chinese zh=mandarin";

/// Returns the code of a language that is given by its code, its English name or its token.
pub fn code_of(language: &str) -> String {
    let name = language.trim_matches(['<', '|', '>']).to_lowercase().replace(' ', "_");
    let mut pairs = CODES_AND_NAMES.split(' ').filter_map(|pair| pair.split_once('='));
    pairs.find(|pair| pair.1 == name).map_or(name, |(code, _)| code.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_language_is_known_by_its_code_name_or_token() {
        assert_eq!(["ht", "Haitian Creole", "<|ht|>"].map(code_of), ["ht"; 3]);
    }
}
