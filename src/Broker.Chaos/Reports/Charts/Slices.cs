using System.Runtime.InteropServices;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports.Charts;

/// <summary>Cuts a run into stretches of the same length.</summary>
internal static class Slices
{
    private const double NanosecondsASecond = 1e9;

    public static Slice[] Of(History history, int count)
    {
        long length = Math.Max(1, (history.Operations.IsEmpty ? 0 : history.Operations[^1].Time) / count + 1);
        Tally[] tallies = [.. Enumerable.Range(0, count).Select(_ => new Tally())];
        foreach (Operation operation in history.Completions)
        {
            Tally tally = tallies[operation.Time / length];
            if (operation.Type != OperationType.Ok)
            {
                tally.Undone++;
            }
            else if (IsWrite(operation))
            {
                tally.Writes.Add(FunctionSummary.Latency(operation, history));
            }
            else if (!IsProbe(operation))
            {
                tally.Reads++;
            }
        }

        return Array.ConvertAll(tallies, tally => tally.ToSlice(length / NanosecondsASecond));
    }

    private static bool IsWrite(Operation operation) =>
        operation.Function is Functions.Send or Functions.Txn or Functions.Write;

    private static bool IsProbe(Operation operation) => operation.Function == Functions.Health
        || operation.Function.StartsWith(Functions.Probe, StringComparison.Ordinal);

    private sealed class Tally
    {
        public List<TimeSpan> Writes { get; } = [];

        public int Reads { get; set; }

        public int Undone { get; set; }

        public Slice ToSlice(double seconds)
        {
            Writes.Sort();
            ReadOnlySpan<TimeSpan> rising = CollectionsMarshal.AsSpan(Writes);
            return new Slice(
                Writes.Count / seconds,
                Reads / seconds,
                Undone / seconds,
                FunctionSummary.Percentile(rising, 0.5),
                FunctionSummary.Percentile(rising, 0.99),
                rising.IsEmpty ? TimeSpan.Zero : rising[^1]);
        }
    }
}
