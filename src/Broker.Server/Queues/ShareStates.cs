using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions.Fencing;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Timing;

namespace Broker.Server.Queues;

/// <summary>
/// Administers a share group's delivery state on the partition leaders, local or remote. Calls retry until the timeout
/// and return one result per partition, in order. The caller authorizes. Thread-safe.
/// </summary>
internal sealed class ShareStates(IClusterView cluster, PeerMesh mesh, ShareReplicas replicas, TimeProvider time)
{
    public static readonly PeerCall<ShareStateCall, ShareStateResult[]> Call = new(
        PeerMethods.ShareState,
        PeerCodec.Json(ShareStateJson.Default.ShareStateCall),
        PeerCodec.Json(ShareStateJson.Default.ShareStateResultArray))
    {
        RequiredLevel = FeatureLevel.ShareGroups,
    };

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(3);
    private static readonly ShareStateResult NotLeader = new(ErrorCode.NotLeaderOrFollower);

    public void Serve() => mesh.Serve(Call, (_, call, _) => new(RunLocallyAsync(call)));

    public Task<ShareStateResult[]> DescribeAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(group, Replaces: false, [.. partitions.Select(id => TargetOf(id))]), timeout, cancellation);

    /// <summary>Discards the state and starts at the given offsets, which are clamped to the log's range.</summary>
    public Task<ShareStateResult[]> ResetAsync(
        string group,
        IReadOnlyList<(PartitionId Partition, long StartOffset)> offsets,
        TimeSpan timeout,
        CancellationToken cancellation) => RouteAsync(
            new(group, Replaces: true, [.. offsets.Select(each => TargetOf(each.Partition, each.StartOffset))]),
            timeout,
            cancellation);

    /// <summary>Starts the group at the first offset wherever it has no state. From level 11.</summary>
    public Task<ShareStateResult[]> StartAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(group, false, [.. partitions.Select(id => TargetOf(id))], Starts: true), timeout, cancellation);

    /// <summary>Discards the state, if there is any.</summary>
    public Task<ShareStateResult[]> DeleteAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(group, Replaces: true, [.. partitions.Select(id => TargetOf(id))]), timeout, cancellation);

    /// <summary>Commits a write fence for the queue deletion that has this metadata index.</summary>
    public Task<ShareStateResult[]> FenceAsync(
        long deletion, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new("", false, [.. partitions.Select(id => TargetOf(id))], deletion), timeout, cancellation);

    /// <summary>Sets <see cref="ShareStateResult.Jobs"/> where there is state. From feature level 11.</summary>
    public Task<ShareStateResult[]> DescribeJobsAsync(
        string group,
        IReadOnlyList<(PartitionId Partition, long[] Offsets)> jobs,
        TimeSpan timeout,
        CancellationToken cancellation) => RouteAsync(
            new(group, false, [.. jobs.Select(each => TargetOf(each.Partition) with { Offsets = each.Offsets })]),
            timeout,
            cancellation);

    /// <summary>Finishes all records that are not locked, held or pending dead letters. From level 11.</summary>
    /// <param name="before">Ends at the first record with at least this timestamp.</param>
    public Task<ShareStateResult[]> PurgeAsync(
        string group,
        IReadOnlyList<PartitionId> partitions,
        long? before,
        TimeSpan timeout,
        CancellationToken cancellation) => RouteAsync(
            new(group, false, [.. partitions.Select(id => TargetOf(id))], Purges: true, Before: before),
            timeout,
            cancellation);

    /// <summary>Deletes the records of a queue that precede its first unfinished job. From level 12.</summary>
    public Task<ShareStateResult[]> TrimAsync(
        string queue, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(new(queue, false, [.. partitions.Select(id => TargetOf(id))], Trims: true), timeout, cancellation);

    /// <summary>Sets <see cref="ShareStateResult.Letters"/> for a topic NAME.dlq. From level 11.</summary>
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

        ShareStateResult[] results = await new Retries(time, timeout, cancellation).RunAsync(
            call.Targets, each => LeaderOf(each) ?? BrokerId.None, SendAsync, each => each.Error == NotLeader.Error);
        cancellation.ThrowIfCancellationRequested();
        return Array.ConvertAll(results, each => each.Error == NotLeader.Error ? new(ErrorCode.RequestTimedOut) : each);

        async Task<ShareStateResult[]> SendAsync(BrokerId leader, ShareStateTarget[] led)
        {
            ShareStateCall part = call with { Targets = led };
            ShareStateResult[]? received = leader == cluster.Self ? await RunLocallyAsync(part)
                : leader == BrokerId.None ? null
                : (await mesh.SendAsync(leader, Call, part, AttemptTimeout * 1.5, cancellation)).Value;
            return received?.Length == led.Length ? received
                : [.. led.Select(each => LeaderOf(each) is null ? new(ErrorCode.UnknownTopicOrPartition) : NotLeader)];
        }
    }

    private BrokerId? LeaderOf(ShareStateTarget target) =>
        cluster.Image.FindTopic(new TopicId(target.Topic)) is { } topic && (uint)target.Index < topic.Partitions.Count
        && !InternalTopics.IsInternal(topic.Name)
            ? cluster.LeaderOf(topic, target.Index).Leader
            : null;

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

        (long first, long end) = (share.Store.LogStart, share.Store.EndOf(readCommitted: false));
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
