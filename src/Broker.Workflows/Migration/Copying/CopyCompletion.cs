using System.Collections.Concurrent;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Migration.Copying;

/// <summary>Establishes that the target has every record of a quiet source. It reads one batch per partition.</summary>
internal sealed class CopyCompletion(ClusterPair clusters)
{
    private readonly CopyRequests _requests = new(clusters.Target.Client, clusters.Token);

    /// <summary>The partitions whose copy is complete.</summary>
    private readonly ConcurrentDictionary<TopicPartition, LogEnds> _complete = new();

    /// <summary>The source's leader epochs of the complete partitions, by topic.</summary>
    public ILookup<string, int> SourceEpochs =>
        _complete.ToLookup(each => each.Key.Topic, each => each.Value.Source.Epoch);

    public static IEnumerable<TopicPartition> PartitionsOf(ClusterRoutes source, IEnumerable<CopyState> copies) =>
        copies.SelectMany(copy => source.Topics.TryGetValue(copy.Topic, out var topic)
            && topic.Id.Value == copy.SourceTopic
                ? topic.Partitions.Select(each => new TopicPartition(copy.Topic, each.PartitionIndex))
                : throw new IOException($"topic '{copy.Topic}' has just been deleted in the source; try again"));

    // Records that the source has deleted since the copy last ran must not return.
    public async Task MoveLogStartsAsync()
    {
        Dictionary<string, CopyState> copies = await _requests.ListAsync();
        foreach (var led in _complete.Values.Where(each => each.LogStart > 0)
            .GroupBy(each => (each.Target.Leader, copies.GetValueOrDefault(each.Target.Partition.Topic)?.Owner)))
        {
            CopyRecordsRequest request = new() { Owner = led.Key.Owner ?? 0, TimeoutMs = 20_000 };
            foreach (LogEnds ends in led)
                ends.Target.AddTo(request, ends.LogStart, RecordBytes.Empty);
            var response = await clusters.Target.Client.SendToBrokerAsync(led.Key.Leader, request, clusters.Token);
            if (response.Partitions.FirstOrDefault(each => each.ErrorCode != ErrorCode.None) is { } failed)
                throw new RequestException(failed.ErrorCode, "no topic was opened, so try again", failed.ErrorMessage);
        }
    }

    /// <summary>Returns the obstacles that are left.</summary>
    public async Task<IEnumerable<string>> AwaitAsync(CopyState[] copies, TimeSpan timeout)
    {
        CopyObstacle[] obstacles = [];
        await Waiting.UntilAsync(FindTransientAsync, timeout, Report, clusters.Clock, clusters.Token);
        return obstacles.Select(each => each.Message).Order(StringComparer.Ordinal);

        void Report(string line)
        {
            if (timeout > TimeSpan.Zero)
                clusters.Progress(line);
        }

        async Task<IEnumerable<string>> FindTransientAsync()
        {
            try
            {
                obstacles = await FindObstaclesAsync(copies);
            }
            catch (Exception e) when (CopyObstacle.Of(e) is { IsProblem: false } obstacle)
            {
                obstacles = [obstacle];
            }

            return obstacles.Any(each => each.IsProblem) ? [] : obstacles.Select(each => each.Message);
        }
    }

    private async Task<CopyObstacle[]> FindObstaclesAsync(CopyState[] copies)
    {
        const string Remedy = "see the output of 'broker migrate copy', which must be running";
        ClusterRoutes source = await ClusterRoutes.ReadAsync(clusters.Source.Client, "source", clusters.Token);
        ClusterRoutes target = await ClusterRoutes.ReadAsync(clusters.Target.Client, "target", clusters.Token);
        ConcurrentDictionary<TopicPartition, CopyObstacle> found = new();
        await clusters.ForEachAsync(
            PartitionsOf(source, copies).Except(_complete.Keys),
            async partition =>
            {
                try
                {
                    LogEnds ends = await TailCheck.RunAsync(source, target, partition);
                    if (ends.LastStable < ends.HighWatermark)
                        throw new IOException("the source has an open transaction; wait until it ends");
                    if (ends.Copied < ends.HighWatermark)
                        throw new IOException($"copied up to offset {ends.Copied} of {ends.HighWatermark}; {Remedy}");
                    _complete[partition] = ends;
                }
                catch (Exception e) when (CopyObstacle.Of(e) is { } obstacle)
                {
                    found[partition] = obstacle with { Message = $"{partition}: {obstacle.Message}" };
                }
            });

        // After the logs, because a copy sets the flag before it passes a gap.
        Dictionary<string, CopyState> states = await _requests.ListAsync();
        return
        [
            .. found.Values,
            .. from copy in copies
               where states.GetValueOrDefault(copy.Topic) is { NeedsKeyCheck: true }
               select new CopyObstacle($"topic '{copy.Topic}': its key check has not passed; {Remedy}", false),
        ];
    }
}
