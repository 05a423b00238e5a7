"""The commands of scripts/bench that measure one subject on this checkout alone. See docs/reference/benchmarks.md."""
