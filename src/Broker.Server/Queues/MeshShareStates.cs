using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions.Fencing;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>Sends share state operations to the partition leaders, and serves those of other brokers.</summary>
internal sealed class MeshShareStates(IClusterView cluster, PeerMesh mesh, ShareReplicas replicas, TimeProvider time)
    : IShareStates
{
    public static readonly PeerCall<ShareStateCall, ShareStateResult[]> Call = new(
        PeerMethods.ShareState,
        PeerCodec.Json(ShareStateJson.Default.ShareStateCall),
        PeerCodec.Json(ShareStateJson.Default.ShareStateResultArray))
    {
        RequiredLevel = FeatureLevel.ShareGroups,
    };

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);
    private static readonly ShareStateResult NotLeader = new(ErrorCode.NotLeaderOrFollower);

    public void Serve() => mesh.Serve(Call, (_, call, _) => new(RunLocallyAsync(call)));

    public Task<ShareStateResult[]> DescribeAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(group, Replaces: false, [.. partitions.Select(id => TargetOf(id))]), timeout, cancellation);

    public Task<ShareStateResult[]> ResetAsync(
        string group,
        IReadOnlyList<(PartitionId Partition, long StartOffset)> offsets,
        TimeSpan timeout,
        CancellationToken cancellation) => RouteAsync(
            new(group, Replaces: true, [.. offsets.Select(each => TargetOf(each.Partition, each.StartOffset))]),
            timeout,
            cancellation);

    public Task<ShareStateResult[]> StartAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(group, false, [.. partitions.Select(id => TargetOf(id))], Starts: true), timeout, cancellation);

    public Task<ShareStateResult[]> DeleteAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(group, Replaces: true, [.. partitions.Select(id => TargetOf(id))]), timeout, cancellation);

    public Task<ShareStateResult[]> FenceAsync(
        long deletion, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new("", false, [.. partitions.Select(id => TargetOf(id))], deletion), timeout, cancellation);

    public Task<ShareStateResult[]> DescribeJobsAsync(
        string group,
        IReadOnlyList<(PartitionId Partition, long[] Offsets)> jobs,
        TimeSpan timeout,
        CancellationToken cancellation) => RouteAsync(
            new(group, false, [.. jobs.Select(each => TargetOf(each.Partition) with { Offsets = each.Offsets })]),
            timeout,
            cancellation);

    public Task<ShareStateResult[]> PurgeAsync(
        string group,
        IReadOnlyList<PartitionId> partitions,
        long? before,
        TimeSpan timeout,
        CancellationToken cancellation) => RouteAsync(
            new(group, false, [.. partitions.Select(id => TargetOf(id))], Purges: true, Before: before),
            timeout,
            cancellation);

    public Task<ShareStateResult[]> TrimAsync(
        string queue, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(queue, false, [.. partitions.Select(id => TargetOf(id))], Trims: true), timeout, cancellation);

    public Task<ShareStateResult[]> LettersAsync(
        IReadOnlyList<(PartitionId Partition, LetterRequest Request)> requests,
        TimeSpan timeout,
        CancellationToken cancellation) => RouteAsync(
            new("", false, [.. requests.Select(each => TargetOf(each.Partition) with { Letters = each.Request })]),
            timeout,
            cancellation);

    private static ShareStateResult DescribeJobs(SharePartition share, long[] offsets)
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            return machine is null ? new(ErrorCode.None) : new(ErrorCode.None)
            {
                Jobs = Array.ConvertAll(
                    offsets, at => machine.Locks.HolderOf(at) is null ? machine.Ledger.At(at).Value.NotBefore : -1),
            };
        }
    }

    private static async Task<ShareStateResult> TrimAsync(ShareReplica replica, SharePartition share)
    {
        (long first, long end) = (replica.Partition.Replica.LogStart.Value, share.Start ?? 0);
        if (!replica.Partition.Settings.IsQueue || end <= first)
            return new(ErrorCode.None);
        if (!await share.Flush()
            || (await replica.Partition.DeleteRecordsAsync(new Offset(end), AttemptTimeout, default)).Fault != default)
        {
            return NotLeader;
        }

        replica.SlowestReader = null;
        return new(ErrorCode.None) { Purged = end - first };
    }

    private static ShareStateTarget TargetOf(PartitionId id, long? start = null) =>
        new(id.Topic.Value, id.Index, start);

    private async Task<ShareStateResult[]> RouteAsync(
        ShareStateCall call, TimeSpan timeout, CancellationToken cancellation)
    {
        if (cluster.Image.Level < Call.RequiredLevel)
            return [.. call.Targets.Select(_ => new ShareStateResult(ErrorCode.UnsupportedVersion))];

        long started = time.GetTimestamp();
        ShareStateResult[] results = [.. call.Targets.Select(_ => NotLeader)];
        while (true)
        {
            Task[] attempts = [.. Enumerable.Range(0, results.Length).Where(i => results[i] == NotLeader)
                .GroupBy(i => LeaderOf(call.Targets[i])).Select(AttemptAsync)];
            await Waiting.AllAsync(attempts);
            if (!results.Contains(NotLeader))
                return results;
            if (time.GetElapsedTime(started) >= timeout)
                return [.. results.Select(result => result == NotLeader ? new(ErrorCode.RequestTimedOut) : result)];
            await Task.Delay(RetryInterval, time, cancellation);
        }

        async Task AttemptAsync(IGrouping<BrokerId?, int> led)
        {
            ShareStateCall part = call with { Targets = [.. led.Select(i => call.Targets[i])] };
            foreach ((int index, ShareStateResult result) in led.Zip(await CallAsync(led.Key, part, cancellation)))
                results[index] = result.Error == NotLeader.Error ? NotLeader : result;
        }
    }

    private BrokerId? LeaderOf(ShareStateTarget target) =>
        cluster.Image.FindTopic(new TopicId(target.Topic)) is { } topic && (uint)target.Index < topic.Partitions.Count
        && !InternalTopics.IsInternal(topic.Name)
            ? cluster.LeaderOf(topic, target.Index).Leader
            : null;

    /// <returns>No results if the leader did not respond.</returns>
    private async Task<ShareStateResult[]> CallAsync(BrokerId? leader, ShareStateCall call, CancellationToken token)
    {
        if (leader is not { } broker)
            return [.. call.Targets.Select(_ => new ShareStateResult(ErrorCode.UnknownTopicOrPartition))];
        if (broker == BrokerId.None)
            return [];
        if (broker == cluster.Self)
            return await RunLocallyAsync(call);

        return (await mesh.SendAsync(broker, Call, call, AttemptTimeout * 1.5, token)).Value ?? [];
    }

    private async Task<ShareStateResult[]> RunLocallyAsync(ShareStateCall call)
    {
        Task<ShareStateResult>[] running = [.. call.Targets.Select(target => RunLocallyAsync(call, target))];
        await Waiting.AllAsync(running).WithinAsync(AttemptTimeout, time, CancellationToken.None);
        var results = new ShareStateResult[running.Length];
        for (int i = 0; i < results.Length; i++)
            results[i] = running[i].IsCompleted ? await running[i] : NotLeader;
        return results;
    }

    private async Task<ShareStateResult> RunLocallyAsync(ShareStateCall call, ShareStateTarget target)
    {
        if (replicas.Find(new PartitionId(new TopicId(target.Topic), target.Index)) is not { } replica)
            return NotLeader;
        if (call.Fence != 0)
        {
            return replica.IsLeading && await new FenceProposal(call.Fence).ProposeAsync(replica.Partition.Replica)
                ? new ShareStateResult(ErrorCode.None)
                : NotLeader;
        }

        if (target.Letters is { } request)
        {
            return await LetterService.ServeAsync(replica, request) is { } report
                ? new ShareStateResult(ErrorCode.None) { Letters = report }
                : NotLeader;
        }

        // New state records that this broker's group config is current.
        if (call.Starts && !await cluster.BarrierAsync(AttemptTimeout / 2, CancellationToken.None))
            return NotLeader;

        bool creates = target.Start is not null || call.Purges || call.Starts;
        ErrorCode error = replica.Find(call.Group, creates, out SharePartition? share);
        if (share is null)
        {
            // A deposed leader does not know whether its successor has state to delete.
            bool isStale = error == ErrorCode.None && call.Replaces
                && !await replica.Partition.Replica.ReadBarrierAsync(CancellationToken.None);
            return isStale ? NotLeader : new ShareStateResult(error);
        }

        if (target.Offsets is { } offsets)
            return DescribeJobs(share, offsets);
        if (call.Starts)
            return await share.Replace(0, onlyIfMissing: true) ? new(ErrorCode.None) : NotLeader;
        if (call.Purges)
            return await (share.Purge = BacklogTrimmer.PurgeAsync(share, call.Before, share.Purge));
        if (call.Trims)
            return await TrimAsync(replica, share);
        if (!call.Replaces)
        {
            await share.Reader.FindOldestAsync(awaitsDownload: true);
            ShareStateResult described = share.Describe();
            if (share.IsQueue && replica.SlowestReader is { } reader)
                described = described with { SlowestReader = reader };

            // A redrive that has not seen level 11 yet would browse, and pass parked dead letters for good.
            if (share.ReceivesDeadLetters)
                described = described with { TakesDeadLetters = false };
            return await share.Flush() && await share.ConfirmLeadershipAsync() ? described : NotLeader;
        }

        (long first, long end) = (share.Partition.Replica.LogStart.Value, share.Partition.HighWatermark.Value);
        if (!await share.Replace(target.Start is { } start ? Math.Max(first, Math.Min(start, end)) : null))
            return NotLeader;
        ShareStateResult result = share.Describe();
        replica.Forget(share);
        return result;
    }
}

/// <param name="Replaces">False describes the state.</param>
/// <param name="Fence">Unless 0, the call only commits this write fence. Sent from feature level 10.</param>
internal sealed record ShareStateCall(
    string Group,
    bool Replaces,
    ShareStateTarget[] Targets,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long Fence = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Purges = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? Before = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Starts = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Trims = false);

/// <param name="Start">The new start offset. A replacement without one deletes the state.</param>
/// <param name="Offsets">Describes only these records. Sent from feature level 11.</param>
/// <param name="Letters">Runs only this request. Sent from feature level 11.</param>
internal sealed record ShareStateTarget(
    Guid Topic,
    int Index,
    long? Start,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long[]? Offsets = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LetterRequest? Letters = null);

[JsonSerializable(typeof(ShareStateCall))]
[JsonSerializable(typeof(ShareStateResult[]))]
internal sealed partial class ShareStateJson : JsonSerializerContext;
