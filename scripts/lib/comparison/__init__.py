"""The side-by-side benchmarks of scripts/bench. See docs/reference/benchmarks.md."""
