"""Draws messages a second as bars. As a program, it draws the table that `tertulia-peers compare` prints."""

import re
import sys
from collections.abc import Mapping

BAR_MAX = 460
LINE = 34


def bar_chart(rates: Mapping[str, float]) -> str:
    height = LINE * len(rates) + 40
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 760 {height}" font-family="system-ui, sans-serif" '
        'font-size="15" role="img" aria-label="Messages a second, by server">',
        f'<rect width="760" height="{height}" fill="#fff"/>',
        '<text x="12" y="22" font-weight="600">Messages a second</text>',
    ]
    for row, (server, rate) in enumerate(rates.items()):
        top = 36 + LINE * row
        width = max(2, round(BAR_MAX * rate / max(1, *rates.values())))
        colour = "#0b6e4f" if server == "Tertulia" else "#8a97a6"
        lines.append(
            f'<text x="12" y="{top + 16}">{server}</text>'
            f'<rect x="150" y="{top}" width="{width}" height="22" rx="3" fill="{colour}"/>'
            f'<text x="{158 + width}" y="{top + 16}">{rate:,.0f}</text>'
        )
    return "\n".join([*lines, "</svg>", ""])


if __name__ == "__main__":
    rows = re.findall(r"^\| ([^|]+) \| ([\d,]+) \|", sys.stdin.read(), re.MULTILINE)
    print(bar_chart({server: float(rate.replace(",", "")) for server, rate in rows}), end="")
