//! Amounts in Chinese financial numerals (大写).

const DIGITS: [char; 10] = ['零', '壹', '贰', '叁', '肆', '伍', '陆', '柒', '捌', '玖'];

pub(super) fn capitals(fen: u128) -> String {
    let yuan = fen / 100;
    let jiao = (fen / 10 % 10) as usize;
    let fen = (fen % 10) as usize;
    let whole = if yuan > 0 || jiao + fen == 0 {
        number(yuan) + "元"
    } else {
        String::new()
    };
    match (jiao, fen) {
        (0, 0) => whole + "整",
        (0, _) if yuan == 0 => format!("{}分", DIGITS[fen]),
        (0, _) => format!("{whole}零{}分", DIGITS[fen]),
        (_, 0) => format!("{whole}{}角", DIGITS[jiao]),
        _ => format!("{whole}{}角{}分", DIGITS[jiao], DIGITS[fen]),
    }
}

fn number(value: u128) -> String {
    let units = [
        (100_000_000, '亿'),
        (10_000, '万'),
        (1_000, '仟'),
        (100, '佰'),
        (10, '拾'),
    ];
    let Some((size, unit)) = units.into_iter().find(|(size, _)| value >= *size) else {
        return DIGITS[value as usize].to_string();
    };
    let rest = match value % size {
        0 => String::new(),
        rest if rest < size / 10 => format!("零{}", number(rest)),
        rest => number(rest),
    };
    format!("{}{unit}{rest}", number(value / size))
}

#[cfg(test)]
mod tests {
    #[test]
    fn chinese_financial_numerals_write_consecutive_zeros_once() {
        for (fen, text) in [
            (140_950, "壹仟肆佰零玖元伍角"),
            (600_714, "陆仟零柒元壹角肆分"),
            (1_640_902, "壹万陆仟肆佰零玖元零贰分"),
            (10_005_000, "壹拾万零伍拾元整"),
            (10_000_000_100, "壹亿零壹元整"),
            (5, "伍分"),
            (0, "零元整"),
        ] {
            assert_eq!(super::capitals(fen), text);
        }
    }
}
