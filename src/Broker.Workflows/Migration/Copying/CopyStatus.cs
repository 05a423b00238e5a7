using Broker.Model;

namespace Broker.Workflows.Migration.Copying;

/// <summary>Reports the rate and the lag of a copy, and each problem once. One caller at a time.</summary>
internal sealed class CopyStatus(CopyRun run, Action<string> print)
{
    private HashSet<string> _reported = [];
    private HashSet<(TopicPartition Partition, long Offset)> _blocked = [];
    private (long Bytes, long At) _last = (0, run.Clock.GetTimestamp());

    public void Report()
    {
        string[] problems = [.. run.Problems];
        foreach (string problem in problems.Except(_reported))
            print($"problem: {problem}");
        _reported = [.. problems];

        (IReadOnlyList<CopiedPartition> all, long bytes) = (run.Partitions, run.Bytes);
        long rate = (long)((bytes - _last.Bytes) / run.Clock.GetElapsedTime(_last.At).TotalSeconds);
        _last = (bytes, run.Clock.GetTimestamp());
        List<string> parts =
        [
            $"copied {ByteText.Of(bytes)}, now at {ByteText.Of(rate)}/s",
            $"lag: {CountText.Of(all.Sum(each => each.Lag ?? 0), "offset")} in {all.Count(each => each.Lag != 0)} of "
                + CountText.Of(all.Count, "partition"),
        ];
        if (all.Select(each => each.Topic).Distinct().Count(each => each.NeedsKeyCheck) is > 0 and var compacted)
            parts.Add($"the keys of {CountText.Of(compacted, "compacted topic")} are yet to be checked");
        var blocked = all.Where(each => each.IsAtOpenTransaction).Select(each => (each.Name, each.Copied)).ToArray();
        if (_blocked.Intersect(blocked).ToArray() is [var (partition, offset), ..])
            parts.Add($"{partition} waits for the source's open transaction at offset {offset}");
        _blocked = [.. blocked];
        if (problems is not [])
            parts.Add(CountText.Of(problems.Length, "problem"));
        string? wait = all
            .Select(each => each.Obstacle is { IsProblem: false } at ? $"{each.Name}: {at.Message}" : null)
            .FirstOrDefault(each => each is not null);
        if ((run.Outage ?? wait) is { } cause)
            parts.Add($"retrying: {cause}");
        print(string.Join("; ", parts));
    }
}
