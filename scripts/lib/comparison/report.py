"""The table and the chart of docs/benchmarks.md."""

import math
from pathlib import Path

from brokers import ROOT

from .results import ROWS, SYSTEMS, Results, Row

DOCS = Path(ROOT, "docs")
BEGIN, END = "<!-- measured: begin -->", "<!-- measured: end -->"
COLORS = {True: "#2171b5", False: "#d9730d", None: "#9aa3ad"}


def number(value: float) -> str:
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}"


def cell(results: Results, row: Row, system: str) -> str:
    median, values = results.median(row, system), results.values(row, system)
    failed = sum((failure["workload"], failure["system"]) == (row.workload, system) for failure in results.failures)
    if median is None:
        return "failed" if failed else ""
    spread = f" ({number(min(values))}–{number(max(values))})" if system == "current" and len(values) > 1 else ""
    return number(median) + spread + (f", {failed} failed" if failed else "")


def table(results: Results) -> str:
    lines = [["workload", *SYSTEMS.values(), "current ÷ baseline", "target", "result"],
             ["---", *["--:"] * (len(SYSTEMS) + 1), "---", "---"]]
    for row in ROWS:
        cells = [cell(results, row, system) for system in SYSTEMS]
        ratio = results.ratio(row)
        verdict = {True: "met", False: "**missed**", None: ""}[results.is_met(row)]
        if verdict and row.reference not in ("baseline", None):
            verdict += f" ({results.ratio(row, row.reference):.2f}×)"
        if any(cells):
            lines.append([row.name, *cells, f"{ratio:.2f}×" if ratio else "", row.target_text, verdict])
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def chart(results: Results) -> str:
    """Bars on a logarithmic axis. Costs are inverted, so that right is always better."""
    def doublings(row: Row, ratio: float) -> float:
        return math.log2(ratio) * (1 if row.is_rate else -1)

    bars = [(row, doublings(row, ratio)) for row in ROWS if row.reference and (ratio := results.ratio(row))]
    extent = [-1, 3, *(gain for _, gain in bars)]
    low, high, bottom = math.floor(min(extent)), math.ceil(max(extent)), 60 + 20 * len(bars)

    def x(gain: float) -> int:
        return round(210 + 480 * (gain - low) / (high - low))

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="760" height="{bottom + 28}" font-family="sans-serif" '
             'font-size="12">', '<rect width="100%" height="100%" fill="white"/>',
             '<text x="210" y="22" font-size="14" font-weight="bold">Times better than the baseline</text>',
             '<path d="M570 33v14" stroke="black" stroke-width="2"/><text x="578" y="44">target</text>']
    for at, color, label in zip((210, 330, 450), COLORS.values(), ("target met", "missed", "other"), strict=True):
        parts.append(f'<path d="M{at} 34h12v12h-12z" fill="{color}"/><text x="{at + 17}" y="44">{label}</text>')
    for step in range(low, high + 1):
        parts.append(f'<path d="M{x(step)} 56V{bottom}" stroke="{"#ddd" if step else "#555"}"/>'
                     f'<text x="{x(step)}" y="{bottom + 16}" text-anchor="middle">{2**step:g}×</text>')
    for y, (row, gain) in zip(range(60, bottom, 20), bars, strict=True):
        target = row.target if row.reference == "baseline" else None
        color = COLORS[results.is_met(row) if target else None]
        parts.append(f'<text x="200" y="{y + 11}" text-anchor="end">{row.name}</text>'
                     f'<path d="M{x(0)} {y}H{x(gain)}v14H{x(0)}z" fill="{color}"/>'
                     f'<text x="748" y="{y + 11}" text-anchor="end">{2**gain:.2f}×</text>')
        if target:
            parts.append(f'<path d="M{x(doublings(row, target))} {y - 2}v18" stroke="black" stroke-width="2"/>')
    return "\n".join([*parts, "</svg>\n"])


def publish(results: Results) -> None:
    results.write(DOCS / "benchmarks/comparison.json")
    (DOCS / "benchmarks/comparison.svg").write_text(chart(results), encoding="utf-8")
    about = (f"`{results.command}` at commit {results.commit}, on {results.machine}. Rounds: {results.rounds}; "
             f"[all samples](benchmarks/comparison.json). {results.note}").strip()
    image = "![Each figure as a ratio to the baseline](benchmarks/comparison.svg)"
    page = DOCS / "benchmarks.md"
    text = page.read_text(encoding="utf-8")
    before, after = text[:text.index(BEGIN)], text[text.index(END):]
    page.write_text(f"{before}{BEGIN}\n{about}\n\n{image}\n\n{table(results)}\n{after}", encoding="utf-8")
