"""The terminal's table, with the baseline and the targets, and that of docs/reference/benchmarks.md, without them."""

from pathlib import Path

from brokers import ROOT

from .figures import ROWS, SYSTEMS, UNITS, Row, rows_of
from .results import Results, replace_text

PAGE, STORED = Path(ROOT, "docs/reference/benchmarks.md"), Path(ROOT, "docs/benchmarks/comparison.json")
BEGIN, END = "<!-- measured: begin -->", "<!-- measured: end -->"


def number(value: float) -> str:
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}"


def figure(results: Results, row: Row, system: str, with_range: bool) -> str:
    median, values = results.median(row, system), results.values(row, system)
    if median is None:
        return ""
    low, high = number(min(values)), number(max(values))
    return number(median) + (f" ({low}–{high})" if with_range and low != high else "")


def failed(results: Results, workload: str, system: str) -> str:
    count = sum((failure["workload"], failure["system"]) == (workload, system) for failure in results.failures)
    return f"failed {count}×" if count else ""


def markdown(header: list[str], lines: list[list[str]]) -> str:
    """Leaves out empty columns."""
    columns = [index for index in range(len(header)) if any(line[index] for line in lines)]
    return "\n".join(f"| {' | '.join(line[index] for index in columns)} |"
                     for line in (header, ["---"] * len(header), *lines)) if lines else ""


def terminal_table(results: Results) -> str:
    lines = []
    for row in ROWS:
        cells = [figure(results, row, system, True) or failed(results, row.workload, system) for system in SYSTEMS]
        ratio = results.ratio(row)
        if any(cells):
            lines.append([row.name, *cells, f"{ratio:.2f}× {row.reference}" if ratio and row.reference else "",
                          row.target_text, {True: "met", False: "**missed**", None: ""}[results.is_met(row)]])
    return markdown(["figure", *SYSTEMS.values(), "ratio", "target", "result"], lines)


def page_table(results: Results) -> str:
    def cell(workload: str, system: str) -> str:
        # A row without a reference that follows others is derived from them.
        shown = [row for index, row in enumerate(rows_of(workload)) if row.reference or index == 0]
        parts = [f"{text} {UNITS[row.metric]}".replace(" %", "%").replace(" ×", "×")
                 for row in shown if (text := figure(results, row, system, row is shown[0]))]
        return "; ".join(filter(None, [*parts, failed(results, workload, system)]))

    lines = [[f"`{workload}`", *(cell(workload, system) for system in SYSTEMS)]
             for workload in dict.fromkeys(row.workload for row in ROWS)]
    return markdown(["workload", *SYSTEMS.values()], [line for line in lines if any(line[1:])])


def provenance(results: Results) -> str:
    """One line for each combination of command, version and machine; each but the largest names its workloads."""
    groups: dict[str, set[str]] = {}
    for key, run in results.runs.items():
        version = run.get("version") or "unknown"
        about = f"`{run['command']}` with version {version}, on {run['machine']}. {run['note']}".strip()
        groups.setdefault(about, set()).add(key.split("/")[0])
    ordered = sorted(groups, key=lambda about: -len(groups[about]))
    return "\n".join(f"- {', '.join(f'`{name}`' for name in sorted(groups[about]))}: {about}" if index else f"- {about}"
                     for index, about in enumerate(ordered))


def publish(results: Results) -> None:
    """Merges the results into the stored ones, and rewrites the page from those."""
    stored = results.for_users().merged_over(Results.read(STORED) if STORED.exists() else Results())
    stored.write(STORED)
    text = PAGE.read_text(encoding="utf-8")
    before, after = text[:text.index(BEGIN)], text[text.index(END):]
    replace_text(PAGE, f"{before}{BEGIN}\n{page_table(stored)}\n\nMeasured with:\n\n{provenance(stored)}\n{after}")
