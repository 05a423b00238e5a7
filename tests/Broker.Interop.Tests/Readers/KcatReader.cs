using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.Interop.Tests.Readers;

/// <summary>kcat as a member of a group. It reads on and commits by itself, and takes no orders meanwhile.</summary>
internal sealed partial class KcatReader : Reader
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _printed = new();

    public KcatReader(string bootstrap, ReaderSettings settings)
    {
        Requires.Programs("kcat");
        List<string> arguments =
        [
            "-b", bootstrap, "-G", settings.Group, "-u", "-f", "%p:%o\n",
            "-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=200",
            "-X", $"session.timeout.ms={settings.SessionMilliseconds}", "-X", "heartbeat.interval.ms=500",
            "-X", $"partition.assignment.strategy={(settings.Cooperative ? "cooperative-sticky" : "range")}",
        ];
        if (settings.Instance is not null)
            arguments.AddRange(["-X", $"group.instance.id={settings.Instance}"]);
        _process = Process.Start(new ProcessStartInfo("kcat", [.. arguments, settings.Topic])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        }) ?? throw new InvalidOperationException("kcat did not start");
        _process.OutputDataReceived += (_, line) => _printed.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _printed.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public override async Task PollAsync()
    {
        if (_printed.IsEmpty)
            await Task.Delay(Pause);
        while (_printed.TryDequeue(out string? line))
        {
            if (RecordLine().Match(line) is { Success: true } record)
                Note(Number(record.Groups[1]), Number(record.Groups[2]));
            else if (RebalanceLine().Match(line) is { Success: true } rebalance)
                Note(new Rebalance(
                    rebalance.Groups[1].Value == "assign",
                    [.. PartitionText().Matches(rebalance.Groups[2].Value).Select(each => Number(each.Groups[1]))]));
        }
    }

    public override Task CommitAsync(int partition, long offset) => throw new NotSupportedException();

    public override Task SeekAsync(int partition, long offset) => throw new NotSupportedException();

    public override Task PauseAsync() => throw new NotSupportedException();

    public override Task ResumeAsync() => throw new NotSupportedException();

    public override Task LeaveAsync() => throw new NotSupportedException();

    public override void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static int Number(Group text) => int.Parse(text.Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^(\d+):(\d+)$")]
    private static partial Regex RecordLine();

    // "assigned: topic [0]", or "incremental assignment of 1 partition(s) (...): topic [0]".
    [GeneratedRegex(@"rebalanced.*?(assign|revoke)\w*.*?: (.*)$")]
    private static partial Regex RebalanceLine();

    [GeneratedRegex(@"\[(\d+)\]")]
    private static partial Regex PartitionText();
}
