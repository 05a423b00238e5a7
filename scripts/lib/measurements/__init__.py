"""The commands of scripts/bench that measure one subject on this checkout alone. See docs/benchmarks.md."""
