"""Prints the steps of "A first test" in docs/guides/rust-services.md as a shell script.

A block of `sh` is copied. Any other block becomes the file that its first line names.
"""

import re
import sys
from pathlib import Path


def translate(language: str, block: str) -> str:
    if language == "sh":
        return block
    name = block.splitlines()[0].lstrip("#/ ")
    return f"mkdir -p {Path(name).parent}\ncat >{name} <<'END_OF_BLOCK'\n{block}END_OF_BLOCK\n"


def main() -> None:
    section = Path(sys.argv[1]).read_text().split("\n## A first test\n")[1].split("\n## ")[0]
    for language, block in re.findall(r"^```(\w+)\n(.*?)^```$", section, re.MULTILINE | re.DOTALL):
        print(translate(language, block))


if __name__ == "__main__":
    main()
