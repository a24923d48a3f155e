//! Decodes the length of an x86-64 instruction, after the opcode maps in volume 2 of Intel's manual.

/// Whether an opcode has a ModR/M byte, and the size of its immediate operand.
type Form = (bool, usize);

/// The length of the instruction at the start of `code`. `None` if it is unknown or incomplete.
pub fn instruction_length(code: &[u8]) -> Option<usize> {
    let is_prefix =
        |byte: &&u8| matches!(byte, 0x26 | 0x2e | 0x36 | 0x3e | 0x40..=0x4f | 0x64..=0x67 | 0xf0 | 0xf2 | 0xf3);
    let (prefixes, rest) = code.split_at(code.iter().take_while(is_prefix).count());
    let (opcode_length, (has_operand, immediate)) = match *rest {
        [0x0f, 0x38, ..] => (3, (true, 0)),
        [0x0f, 0x3a, ..] => (3, (true, 1)),
        [0x0f, opcode, ..] => (2, two_byte_form(opcode)),
        [0xc5, _, opcode, ..] => (3, vector_form(1, opcode)?),
        [0xc4, map, _, opcode, ..] => (4, vector_form(map & 0x1f, opcode)?),
        [0x62, map, _, _, opcode, ..] => (5, vector_form(map & 7, opcode)?),
        [opcode, ..] => (1, one_byte_form(prefixes, opcode, rest.get(1).map_or(0, |byte| byte >> 3 & 7))?),
        [] => return None,
    };
    let operand = if has_operand { operand_length(rest.get(opcode_length..)?)? } else { 0 };
    Some(prefixes.len() + opcode_length + operand + immediate).filter(|length| *length <= code.len())
}

/// The length of a ModR/M byte with its SIB byte and its displacement.
fn operand_length(code: &[u8]) -> Option<usize> {
    let (mode, register) = (code.first()? >> 6, code[0] & 7);
    let has_index = mode != 3 && register == 4;
    let base = if has_index { code.get(1)? & 7 } else { register };
    let displacement = match (mode, base) {
        (0, 5) | (2, _) => 4,
        (1, _) => 1,
        _ => 0,
    };
    Some(1 + usize::from(has_index) + displacement)
}

/// `extension` is the field of the ModR/M byte that extends some opcodes.
fn one_byte_form(prefixes: &[u8], opcode: u8, extension: u8) -> Option<Form> {
    let is_wide = matches!(prefixes, [.., 0x48..=0x4f]);
    let word = if prefixes.contains(&0x66) && !is_wide { 2 } else { 4 };
    Some(match opcode {
        0x00..=0x3f => {
            *[(true, 0), (true, 0), (true, 0), (true, 0), (false, 1), (false, word)].get(opcode as usize % 8)?
        }
        0x50..=0x5f | 0x6c..=0x6f | 0x90..=0x99 | 0x9b..=0x9f | 0xa4..=0xa7 | 0xaa..=0xaf => (false, 0),
        0xc3 | 0xc9 | 0xcb | 0xcc | 0xcf | 0xd7 | 0xec..=0xef | 0xf1 | 0xf4 | 0xf5 | 0xf8..=0xfd => (false, 0),
        0x6a | 0x70..=0x7f | 0xa8 | 0xb0..=0xb7 | 0xcd | 0xe0..=0xe7 | 0xeb => (false, 1),
        0xc2 | 0xca => (false, 2),
        0xc8 => (false, 3),
        0xe8 | 0xe9 => (false, 4),
        0xa0..=0xa3 => (false, if prefixes.contains(&0x67) { 4 } else { 8 }),
        0xb8..=0xbf if is_wide => (false, 8),
        0x68 | 0xa9 | 0xb8..=0xbf => (false, word),
        0x6b | 0x80 | 0x83 | 0xc0 | 0xc1 | 0xc6 => (true, 1),
        0x69 | 0x81 | 0xc7 => (true, word),
        0xf6 if extension < 2 => (true, 1),
        0xf7 if extension < 2 => (true, word),
        0x8f if extension == 0 => (true, 0),
        0x63 | 0x84..=0x8e | 0xd0..=0xd3 | 0xd8..=0xdf | 0xf6 | 0xf7 | 0xfe | 0xff => (true, 0),
        _ => return None,
    })
}

fn two_byte_form(opcode: u8) -> Form {
    match opcode {
        0x05..=0x09 | 0x0b | 0x0e | 0x30..=0x37 | 0x77 | 0xa0..=0xa2 | 0xa8..=0xaa | 0xc8..=0xcf => (false, 0),
        0x80..=0x8f => (false, 4),
        0x0f | 0x70..=0x73 | 0xa4 | 0xac | 0xba | 0xc2 | 0xc4..=0xc6 => (true, 1),
        _ => (true, 0),
    }
}

/// The form of an instruction with a VEX or EVEX prefix.
fn vector_form(map: u8, opcode: u8) -> Option<Form> {
    match map {
        1 => Some(two_byte_form(opcode)),
        2 | 5 | 6 => Some((true, 0)),
        3 => Some((true, 1)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_instruction_has_the_length_that_the_assembler_gave_it_and_none_if_it_is_cut_off() {
        let instructions: [&[u8]; 9] = [
            b"\xf3\x0f\x1e\xfa",                         // endbr64
            b"\x48\xb8\x01\x02\x03\x04\x05\x06\x07\x08", // movabs rax, N
            b"\x66\xc7\x44\x24\x08\x01\x02",             // mov word [rsp + 8], N
            b"\x64\x48\x8b\x04\x25\x28\x00\x00\x00",     // mov rax, fs:[0x28]
            b"\xf7\x05\x01\x02\x03\x04\x01\x02\x03\x04", // test dword [rip + N], N
            b"\xf7\xd8",                                 // neg eax
            b"\xc5\xf8\x77",                             // vzeroupper
            b"\xc4\xe3\x7d\x39\xc1\x01",                 // vextracti128 xmm1, ymm0, 1
            b"\x62\xf1\x7c\x48\x10\x47\x01",             // vmovups zmm0, [rdi + 64]
        ];
        for code in instructions {
            assert_eq!(instruction_length(&[code, &[0; 8]].concat()), Some(code.len()), "{code:x?}");
            assert_eq!(instruction_length(&code[..code.len() - 1]), None, "{code:x?}");
        }
    }
}
