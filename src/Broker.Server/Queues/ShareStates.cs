using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions.Fencing;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Security;
using Broker.Server.Timing;
using static Broker.Server.Queues.StateOperation;
using Step = (Broker.Model.PartitionId Partition, Broker.Server.Queues.StateOperation Operation);

namespace Broker.Server.Queues;

/// <summary>
/// Administers a share group's delivery state on the partition leaders, local or remote. Calls retry until the timeout
/// and return one result per partition, in order. The caller authorizes, and a leader checks protections. Thread-safe.
/// </summary>
internal sealed class ShareStates(
    IClusterView cluster, PeerMesh mesh, ShareReplicas replicas, ProtectionGuard protection, TimeProvider time)
{
    public static readonly PeerCall<ShareStateCall, ShareStateResult[]> Call = new(
        PeerMethods.ShareState,
        PeerCodec.Json(ShareStateJson.Default.ShareStateCall),
        PeerCodec.Json(ShareStateJson.Default.ShareStateResultArray));

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(3);
    private static readonly ShareStateResult NotLeader = new(ErrorCode.NotLeaderOrFollower);

    private readonly LetterLeases _leases = new(time);

    private CallContext Self => CallContext.OfBroker(cluster.Self, default) with { Timeout = AttemptTimeout };

    public void Serve() => mesh.Serve(Call, (_, call, _) => new(RunLocallyAsync(call.Group, call.Steps())));

    public Task<ShareStateResult[]> DescribeAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        RouteAsync(group, [.. partitions.Select(id => (id, new Describe()))], timeout, cancellation);

    public Task<ShareStateResult[]> RunAsync(
        CallContext call, string group, IEnumerable<PartitionId> ids, StateOperation operation) =>
        RunAsync(call, group, [.. ids.Select(id => (id, operation))]);

    /// <summary>
    /// The sender checks protections too, so that a refusal changes no partition. A leader of 1.4.0 never does.
    /// </summary>
    /// <param name="steps">Their operations have one type.</param>
    /// <param name="prepare">Runs first, unless a protection refuses the steps.</param>
    public async Task<ShareStateResult[]> RunAsync(
        CallContext call, string group, Step[] steps, Func<Task>? prepare = null)
    {
        ShareStateResult[]? results = await RefuseAsync(call, group, steps);
        if (results is null && prepare is not null)
            await prepare();
        CancellationToken cancellation = RemovalOf(steps) is null ? call.Cancellation : AuditLog.Uncancelled;
        results ??= await RouteAsync(group, steps, call.Timeout, cancellation);
        if (Array.Find(results, each => each.Refusal is not null)?.Refusal is not { } refusal)
            return results;
        refusal = protection.Deny(call, $"{RemovalOf(steps)}", group, refusal);
        return Array.ConvertAll(results, each => each.Refusal is null ? each : each with { Refusal = refusal });
    }

    /// <summary>
    /// Returns, for each message id, whether a reachable partition has stored it within its window. Those count as
    /// dropped repeats.
    /// </summary>
    public async Task<bool[]> FindIdsAsync(string queue, IReadOnlyList<PartitionId> partitions, UInt128[] ids)
    {
        ShareStateResult[] results = await RunAsync(Self, queue, partitions, new FindIds(ids));
        return [.. ids.Select((_, i) => Array.Exists(results, each => each.KnownIds?[i] == true))];
    }

    private static ShareStateResult JobsOf(SharePartition share, long[] offsets)
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine is null)
                return share.IsClosed || !share.Store.IsAttached ? NotLeader : new(ErrorCode.None);

            JobDetail[] details = Array.ConvertAll(offsets, offset => JobDetail.At(machine, offset));
            return new(ErrorCode.None) { Details = details, TakesDeadLetters = machine.Ledger.TakesDeadLetters };
        }
    }

    private static async Task<ShareStateResult> DropRepeatsAsync(SharePartition share, UInt128[] ids)
    {
        bool[] known = await MessageIds.FindAsync(share, ids);
        if (known.Count(isKnown => isKnown) is > 0 and int repeats)
            share.Update(machine => machine.Failures.CountWithdrawn(DeliveryEvent.Deduplicated, repeats));
        return new(ErrorCode.None) { KnownIds = known };
    }

    private static async Task<ShareStateResult> TrimAsync(ShareReplica replica, SharePartition share)
    {
        (long first, long end) = (replica.Partition.Replica.LogStart.Value, share.Start ?? 0);
        if (!replica.Terms.Kind.OwnsTopic || end <= first)
            return new(ErrorCode.None);
        if (!await share.Flush()
            || (await replica.Partition.DeleteRecordsAsync(new Offset(end), AttemptTimeout, default)).Fault != default)
        {
            return NotLeader;
        }

        replica.SlowestReader = null;
        return new(ErrorCode.None) { Purged = replica.OffsetGaps.Distance(first, end) };
    }

    private async Task<ShareStateResult> DescribeAsync(ShareReplica replica, SharePartition share)
    {
        await BacklogCounter.UpdateAsync(share).WithinAsync(BacklogCounter.MaxWait, time, CancellationToken.None);
        await share.Reader.FindOldestAsync(awaitsDownload: true);
        ShareStateResult described = share.Describe();
        if (share.Kind.OwnsRecords && replica.SlowestReader is { } reader)
            described = described with { SlowestReader = reader };

        // A redrive that takes this topic for a queue would browse, and pass parked dead letters for good.
        if (share.Kind.HoldsDeadLetters)
            described = described with { TakesDeadLetters = false };
        return await share.Flush() && await share.ConfirmLeadershipAsync() ? described : NotLeader;
    }

    /// <param name="start">Null deletes the state.</param>
    private static async Task<ShareStateResult> ReplaceAsync(ShareReplica replica, SharePartition share, long? start)
    {
        (long first, long end) = (share.Store.LogStart, share.Store.EndOf(readCommitted: false));
        if (!await share.Replace(start is { } wanted ? Math.Max(first, Math.Min(wanted, end)) : null))
            return NotLeader;

        ShareStateResult result = share.Describe();
        replica.Forget(share);
        return result;
    }

    /// <summary>Null for an operation that discards no unfinished job, such as a trim or a step of a redrive.</summary>
    private static Removal? RemovalOf(Step[] steps) => steps.FirstOrDefault().Operation switch
    {
        Purge => Removal.PurgeJobs,
        Reset => Removal.AlterShareGroupOffsets,
        Delete => Removal.DeleteShareGroupOffsets,
        _ => null,
    };

    /// <summary>Refuses all steps if a protection forbids those in the group's own topic; otherwise null.</summary>
    private async ValueTask<ShareStateResult[]?> RefuseAsync(CallContext call, string group, Step[] steps)
    {
        if (RemovalOf(steps) is not { } removal
            || Array.FindAll(steps, each => cluster.Image.FindTopic(each.Partition.Topic)?.Name == group)
                is not [_, ..] own
            || await protection.FindAsync(call, group, removal) is not { } refusal)
        {
            return null;
        }

        // A reset that only goes back passes no job. A start offset that is unknown counts as 0.
        bool rewinds = removal == Removal.AlterShareGroupOffsets
            && own.Zip(await DescribeAsync(group, [.. own.Select(at => at.Partition)], call.Timeout, call.Cancellation))
                .All(each => ((Reset)each.First.Operation).StartOffset <= Math.Max(0, each.Second.StartOffset));
        ShareStateResult refused = new(ErrorCode.PolicyViolation) { Refusal = refusal };
        return rewinds ? null : Array.ConvertAll(steps, _ => refused);
    }

    private async Task<ShareStateResult[]> RouteAsync(
        string group, Step[] steps, TimeSpan timeout, CancellationToken cancellation)
    {
        ShareStateResult[] results = await new Retries(time, timeout, cancellation).RunAsync(
            steps, each => LeaderOf(each) ?? BrokerId.None, SendAsync, each => each.Error == NotLeader.Error);
        cancellation.ThrowIfCancellationRequested();
        return Array.ConvertAll(results, each => each.Error == NotLeader.Error ? new(ErrorCode.RequestTimedOut) : each);

        async Task<ShareStateResult[]> SendAsync(BrokerId leader, Step[] led)
        {
            var call = ShareStateCall.Of(group, led);
            ShareStateResult[]? received = leader == cluster.Self ? await RunLocallyAsync(group, led)
                : leader == BrokerId.None ? null
                : (await mesh.SendAsync(leader, Call, call, AttemptTimeout * 1.5, cancellation)).Value;
            return received?.Length == led.Length ? received
                : [.. led.Select(each => LeaderOf(each) is null ? new(ErrorCode.UnknownTopicOrPartition) : NotLeader)];
        }
    }

    private BrokerId? LeaderOf(Step step) =>
        cluster.Image.FindTopic(step.Partition.Topic) is { } topic && !InternalTopics.IsInternal(topic.Name)
        && (uint)step.Partition.Index < topic.Partitions.Count
            ? cluster.LeaderOf(topic, step.Partition.Index).Leader
            : null;

    internal async Task<ShareStateResult[]> RunLocallyAsync(string group, Step[] steps)
    {
        if (RemovalOf(steps) is not null && await RefuseAsync(Self, group, steps) is { } refused)
            return refused;
        Task<ShareStateResult>[] running = [.. steps.Select(step => RunLocallyAsync(group, step))];
        await Waiting.AllAsync(running).WithinAsync(AttemptTimeout, time, CancellationToken.None);
        return Array.ConvertAll(running, each => each.IsCompleted ? each.GetAwaiter().GetResult() : NotLeader);
    }

    private async Task<ShareStateResult> RunLocallyAsync(string group, Step step)
    {
        if (replicas.Find(step.Partition) is not { } replica)
            return NotLeader;

        switch (step.Operation)
        {
            case Fence(long deletion):
                return replica.IsLeading && await new FenceProposal(deletion).ProposeAsync(replica.Partition.Replica)
                    ? new(ErrorCode.None)
                    : NotLeader;
            case CountRecords((long first, long end)) when replica.IsLeading:
                LogGaps gaps = replica.Gaps;
                await gaps.FindAsync(first);
                return new(ErrorCode.None, Backlog: end - first - gaps.CountIn(first, end, readCommitted: true));
            case Letters({ Action: LetterAction.Lease or LetterAction.SharedLease or LetterAction.Release } lease):
                return replica.IsLeading
                    ? new(ErrorCode.None) { Letters = _leases.Serve(step.Partition, lease) }
                    : NotLeader;
            case Letters(LetterRequest request):
                return await LetterService.ServeAsync(replica, request) is { } report
                    ? new(ErrorCode.None) { Letters = report }
                    : NotLeader;

            // New state records that this broker's group config is current.
            case Start when !await cluster.BarrierAsync(AttemptTimeout / 2, CancellationToken.None):
                return NotLeader;
        }

        ErrorCode error = replica.Find(group, step.Operation is Reset or Purge or Start, out SharePartition? share);
        if (share is null)
        {
            // A deposed leader does not know whether its successor has state to delete.
            bool isStale = error == ErrorCode.None && step.Operation is Reset or Delete
                && !await replica.Partition.Replica.ReadBarrierAsync(CancellationToken.None);
            return isStale ? NotLeader : new ShareStateResult(error);
        }

        return step.Operation switch
        {
            DescribeJobs(long[] offsets) => JobsOf(share, offsets),
            FindIds(var ids) => await DropRepeatsAsync(share, ids),
            Start => await share.Replace(0, onlyIfMissing: true) ? new(ErrorCode.None) : NotLeader,
            Purge(var before) => await (share.Purge = BacklogTrimmer.PurgeAsync(share, before, share.Purge)),
            Trim => await TrimAsync(replica, share),
            Reset(long start) => await ReplaceAsync(replica, share, start),
            Delete => await ReplaceAsync(replica, share, null),
            _ => await DescribeAsync(replica, share),
        };
    }
}
