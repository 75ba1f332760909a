"""The chart of docs/benchmarks.md."""

import re
from pathlib import Path

from matplotlib import pyplot

# The lines of the benchmarks' output that are drawn, from the top.
LINES = [
    "compaction without deletes / Hive",
    "compaction with 1% deleted / Hive",
    "compaction without deletes / cp + sync",
    "compaction with 1% deleted / cp + sync",
    "compaction of small deltas / cp + sync",
    "filtered aggregate / DuckDB on Parquet",
    "the same from the cache / DuckDB on Parquet",
    "TPC-DS / DuckDB on Parquet",
    "TPC-H / DuckDB on Parquet",
    "TPC-H without the cache / DuckDB on Parquet",
    "4 one-row SELECTs / DuckDB",
    "4 one-row UPDATEs / DuckDB",
    "MERGE of 1% / deltalake",
    "CSV ingest / pyarrow",
]
TICKS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100]


def draw_chart(output: str, path: Path) -> None:
    """Draws those of the lines that `output` has."""
    ratios = {name.removeprefix("4 ").replace(" / ", " ÷ "): float(found[1])
              for name in LINES if (found := re.search(rf"^{re.escape(name)} +([\d.]+)", output, re.MULTILINE))}
    pyplot.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "skep"})
    figure, axes = pyplot.subplots(figsize=(8, 4.6), layout="constrained")
    bars = axes.barh(list(ratios), [ratio - 1 for ratio in ratios.values()], left=1, height=0.6,
                     color=["#2a7ab0" if ratio >= 1 else "#c9762b" for ratio in ratios.values()])
    axes.bar_label(bars, [f"{ratio:.3g}" for ratio in ratios.values()], padding=3)
    axes.set(xscale="log", xlabel="Skep's speed ÷ the other's")
    axes.set_xticks(TICKS, list(map(str, TICKS)))
    axes.set_xlim(min([0.35, *(ratio / 3 for ratio in ratios.values())]), 200)  # with room for the label
    axes.minorticks_off()
    axes.axvline(1, color="black", linewidth=0.8)
    axes.invert_yaxis()
    axes.spines[["top", "right", "left"]].set_visible(False)
    figure.savefig(path, metadata={"Date": None} if path.suffix == ".svg" else None)
