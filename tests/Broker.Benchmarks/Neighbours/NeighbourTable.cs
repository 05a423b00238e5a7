using System.Diagnostics;

namespace Broker.Benchmarks.Neighbours;

/// <summary>Prints how each operation's CPU time changes when one kind of idle resource grows a hundredfold.</summary>
internal static class NeighbourTable
{
    private const double MaxRatio = 2;
    private const int Samples = 3;
    private static readonly TimeSpan SampleTime = TimeSpan.FromMilliseconds(150);

    /// <param name="executable">The broker.</param>
    /// <param name="only">Prefixes of the rows and columns to measure. If none selects a row, all rows are measured,
    /// and likewise for columns.</param>
    /// <returns>1 if a ratio is too high, and 2 for a prefix that selects nothing.</returns>
    public static async Task<int> RunAsync(string executable, string[] only)
    {
        string[] names = [.. Operation.All.Select(each => each.Name), .. Neighbour.All.Select(each => each.Name)];
        if (only.FirstOrDefault(prefix => !names.Any(name => HasPrefix(name, prefix))) is { } unknown)
        {
            await Console.Error.WriteLineAsync($"--only {unknown} matches none of {string.Join(", ", names)}");
            return 2;
        }

        Operation[] operations = Select(Operation.All, each => each.Name, only);
        Column baseline = await MeasureAsync(executable, null, operations);
        List<Column> columns = [];
        foreach (Neighbour neighbour in Select(Neighbour.All, each => each.Name, only))
            columns.Add(await MeasureAsync(executable, neighbour, operations));
        return Print(operations, baseline, columns) ? 0 : 1;
    }

    private static bool HasPrefix(string name, string prefix) => name.StartsWith(prefix, StringComparison.Ordinal);

    private static T[] Select<T>(IReadOnlyList<T> all, Func<T, string> nameOf, string[] only) =>
        all.Where(each => only.Any(prefix => HasPrefix(nameOf(each), prefix))).ToArray() is [_, ..] selected
            ? selected
            : [.. all];

    private static async Task<Column> MeasureAsync(string executable, Neighbour? grown, Operation[] operations)
    {
        long start = Stopwatch.GetTimestamp();
        await using var broker = new BrokerProcess(executable);
        await using Testbed bed = await Testbed.CreateAsync(broker);
        foreach (Neighbour each in Neighbour.All)
            await each.CreateAsync(bed, each.BaseCount * (each == grown ? Neighbour.Growth : 1));
        TimeSpan setup = Stopwatch.GetElapsedTime(start);
        double idle = await SettleAsync(broker);
        List<double> costs = [];
        foreach (Operation operation in operations)
            costs.Add(await CostAsync(bed, operation, idle));
        await Console.Error.WriteLineAsync($"{grown?.Name ?? "base"}: set up in {setup.TotalSeconds:F0} s, "
            + $"measured in {(Stopwatch.GetElapsedTime(start) - setup).TotalSeconds:F0} s");
        return new(grown, idle, costs);
    }

    // New partitions stay awake for a while. Returns the share of a core that is used once it has stopped falling.
    private static async Task<double> SettleAsync(BrokerProcess broker)
    {
        double previous = double.MaxValue;
        await Task.Delay(TimeSpan.FromSeconds(3));
        while (true)
        {
            (long start, TimeSpan before) = (Stopwatch.GetTimestamp(), broker.CpuTime);
            await Task.Delay(TimeSpan.FromSeconds(1));
            double share = (broker.CpuTime - before) / Stopwatch.GetElapsedTime(start);
            if (share > 0.8 * previous)
                return Math.Min(share, previous);
            previous = share;
        }
    }

    // The median of the samples after a warm-up, in microseconds, so that one periodic task does not decide a cell.
    private static async Task<double> CostAsync(Testbed bed, Operation operation, double idle)
    {
        Func<int, Task> run = await operation.PrepareAsync(bed);
        List<double> samples = [];
        for (int done = 0; samples.Count <= Samples;)
        {
            await Task.Delay(operation.Pause);
            (long start, TimeSpan before, int first) = (Stopwatch.GetTimestamp(), bed.Broker.CpuTime, done);
            do
                await run(done++);
            while (done - first < operation.MaxCount / (Samples + 1) && Stopwatch.GetElapsedTime(start) < SampleTime);
            TimeSpan used = bed.Broker.CpuTime - before - (idle * Stopwatch.GetElapsedTime(start));
            samples.Add(used.TotalMicroseconds / (done - first));
        }

        return samples.Skip(1).Order().ElementAt(Samples / 2);
    }

    private static bool Print(Operation[] operations, Column baseline, List<Column> columns)
    {
        bool isFlat = true;
        PrintRow("operation", "base", columns.Select(column => column.Grown!.Name));
        PrintRow("---", "--:", columns.Select(_ => "--:"));
        PrintRow("count", "", columns.Select(column => $"{column.Grown!.BaseCount * Neighbour.Growth}"));
        PrintRow("idle, of a core", $"{100 * baseline.Idle:F1}%", columns.Select(each => $"{100 * each.Idle:F1}%"));
        foreach ((int row, Operation operation) in operations.Index())
        {
            PrintRow(operation.Name, $"{baseline.Costs[row]:F0} µs", columns.Select(column =>
            {
                double ratio = column.Costs[row] / baseline.Costs[row];
                if (column.Costs[row] <= 0 || baseline.Costs[row] <= 0)
                {
                    isFlat = false;
                    return "**not measurable**";
                }

                if (operation.GrowsWith.Contains(column.Grown!.Name))
                    return $"({ratio:F1})";
                isFlat &= ratio <= MaxRatio;
                return ratio <= MaxRatio ? $"{ratio:F1}" : $"**{ratio:F1}**";
            }));
        }

        Console.WriteLine($"\nCPU time per operation, relative to the base. Bold: above {MaxRatio}. "
            + "In parentheses: the response grows too.");
        return isFlat;
    }

    private static void PrintRow(string name, string baseline, IEnumerable<string> cells) =>
        Console.WriteLine($"| {name,-18} | {baseline,8} | {string.Join(" | ", cells.Select(cell => $"{cell,11}"))} |");

    private sealed record Column(Neighbour? Grown, double Idle, List<double> Costs);
}
