using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Cli.Output;

namespace Broker.Cli.Commands.Perf;

/// <summary>Prints a run's progress to standard error, and its summary to standard output.</summary>
internal sealed class PerfReport(string mode, PerfPlan plan, PerfRun run, Exception? error, bool isInterrupted)
{
    /// <summary>Runs until the token is cancelled.</summary>
    public static async Task ShowProgressAsync(PerfRun run, TimeSpan interval, CancellationToken token)
    {
        using PeriodicTimer timer = new(interval.TotalMilliseconds < 1 ? Timeout.InfiniteTimeSpan : interval);
        Stopwatch clock = Stopwatch.StartNew();
        for (TimeSpan last = default, now; await timer.WaitForNextTickAsync(token); last = now)
        {
            now = clock.Elapsed;
            foreach ((string name, Measurement measurement) in run.Measurements)
            {
                PerfResult result = measurement.TakeInterval(now - last);
                string latency =
                    result.Latency is { } ms ? $"  p50 {ms.P50:F2}  p99 {ms.P99:F2}  max {ms.Max:F2} ms" : "";
                string state = measurement.StartedAt is not { } start ? "  (joining)"
                    : start > Stopwatch.GetTimestamp() ? "  (warm-up)" : "";
                await Console.Error.WriteLineAsync($"{now.TotalSeconds,6:F1} s  {name,-12} "
                    + $"{result.RecordsPerSecond,10:N0} records/s {result.MibPerSecond,8:F2} MiB/s{latency}{state}");
            }
        }
    }

    public void Print(OutputFormat format)
    {
        PerfResult? produced = run.Producers?.Acknowledged.Total();
        format.Print(new(ToJson(produced), () =>
        {
            foreach ((string name, Measurement measurement) in run.Measurements)
                Print(name, measurement.Total());
        }));

        if (run.Groups.Sum(group => group.Receipts.Duplicates) is > 0 and long duplicates)
            Console.Error.WriteLine($"broker: {duplicates} repeated deliveries were not counted");
        if (run.Groups.Sum(group => group.Receipts.Unconfirmed) is > 0 and long unconfirmed)
            Console.Error.WriteLine($"broker: a failover left {unconfirmed} of the counted records unconfirmed");
        if (error is null && !isInterrupted && produced?.RecordsPerSecond < 0.9 * plan.Produce?.Rate)
            Console.Error.WriteLine("broker: --rate was not sustained; the latencies include the time behind schedule");
    }

    private static void Print(string name, PerfResult result)
    {
        string noun = result.Records == 1 ? "record" : "records";
        Console.WriteLine($"{name}: {result.Records:N0} {noun} in {result.Seconds:F2} s, "
            + $"{result.RecordsPerSecond:N0} records/s, {result.MibPerSecond:F2} MiB/s");
        if (result.Latency is { } ms)
        {
            Console.WriteLine($"  latency (ms): mean {ms.Mean:F2}  p50 {ms.P50:F2}  p95 {ms.P95:F2}  p99 {ms.P99:F2}  "
                + $"p99.9 {ms.P999:F2}  max {ms.Max:F2}");
        }
    }

    private static JsonObject ToJson(PerfResult result, IGroupLoad? group, long? duplicates) => new()
    {
        ["group"] = group?.Id,
        ["records"] = result.Records,
        ["bytes"] = result.Bytes,
        ["seconds"] = result.Seconds,
        ["recordsPerSecond"] = Math.Round(result.RecordsPerSecond, 3),
        ["mibPerSecond"] = Math.Round(result.MibPerSecond, 3),
        ["duplicates"] = duplicates,
        ["latencyMs"] = result.Latency is not { } ms ? null : new JsonObject
        {
            ["mean"] = ms.Mean,
            ["p50"] = ms.P50,
            ["p95"] = ms.P95,
            ["p99"] = ms.P99,
            ["p999"] = ms.P999,
            ["max"] = ms.Max,
        },
    };

    private JsonObject ToJson(PerfResult? produced) => new()
    {
        ["mode"] = mode,
        ["topic"] = plan.Topic,
        ["partitions"] = run.Partitions,
        ["recordSize"] = plan.Produce?.RecordBytes,
        ["targetRate"] = plan.Produce?.Rate,
        ["acks"] = plan.Produce?.Options.Acks.ToString().ToLowerInvariant(),
        ["compression"] = plan.Produce?.Options.Compression.ToString().ToLowerInvariant(),
        ["queue"] = plan.Consume?.IsQueue,
        ["produce"] = produced is null ? null : ToJson(produced, null, null),
        ["groups"] = plan.Consume is null ? null : run.Groups.Select(group => ToJson(
            group.Receipts.Measurement.Total(), group, produced is null ? null : group.Receipts.Duplicates)).ToJson(),
        ["clientCpuSeconds"] = Environment.CpuUsage.TotalTime.TotalSeconds,
        ["interrupted"] = isInterrupted,
        ["error"] = error?.Message,
    };
}
