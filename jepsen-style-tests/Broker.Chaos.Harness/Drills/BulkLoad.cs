using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Harness.Drills;

/// <summary>One run of <c>scripts/load</c>, the librdkafka load driver.</summary>
internal sealed class BulkLoad : IDisposable
{
    private readonly LaunchedProcess _process;
    private readonly string _log;

    /// <param name="acked">The file of acknowledged records, which producers write and <c>verify</c> reads.</param>
    public BulkLoad(string acked, IEnumerable<string> arguments)
    {
        (Acked, _log) = (acked, $"{acked}.log");
        File.Delete(_log);
        _process = new([Path.Combine(Tree.Root, "scripts", "load"), .. arguments, "-f", acked], _log);
    }

    public string Acked { get; }

    public bool IsRunning => _process.IsRunning;

    private long AckedBytes => new FileInfo(Acked) is { Exists: true } file ? file.Length : 0;

    /// <summary>Makes a paced load send the rest without throttling.</summary>
    public Task UnthrottleAsync() => Tool.TryAsync("sh", ["-c", $"kill -USR1 {_process.Id}"]);

    /// <summary>Waits until more records are acknowledged, or the load has ended.</summary>
    public Task WaitForAcksAsync(CancellationToken token)
    {
        long before = AckedBytes;
        return Deadline.UntilAsync(
            "acknowledgements",
            TimeSpan.FromMinutes(1),
            () => Task.FromResult(AckedBytes > before || !IsRunning),
            token);
    }

    /// <summary>Waits for the end, and returns the driver's line of JSON, whatever its exit code.</summary>
    public async Task<JsonNode> ResultAsync(TimeSpan timeout, CancellationToken token)
    {
        await Deadline.UntilAsync("the load to finish", timeout, () => Task.FromResult(!IsRunning), token);
        return File.ReadLines(_log).LastOrDefault(line => line.StartsWith('{')) is { } result
            ? JsonNode.Parse(result)!
            : throw new ClusterException($"the load driver gave no result; {LaunchedProcess.Tail(_log)}");
    }

    /// <summary>Waits for the end, and requires that exactly this many records were acknowledged.</summary>
    public async Task<string> ExpectAsync(int records, TimeSpan timeout, CancellationToken token)
    {
        JsonNode result = await ResultAsync(timeout, token);
        int acked = (int)result["acked"]!;
        return acked == records
            ? $"{acked} records were acknowledged; longest pauses [at second, ms]: {result["pauses"]?.ToJsonString()}"
            : throw new ClusterException($"{records - acked} of {records} records were not acknowledged");
    }

    public void Dispose() => _process.Dispose();
}
