using Broker.Model;
using Broker.Replication;
using Broker.Server.Extensions;

namespace Broker.Tiering.Sites;

/// <summary>Both ends of the call by which the leader takes the brokers through a switch. Thread-safe.</summary>
internal sealed class SwitchCalls(StorageHost host, SiteFollower follower)
{
    private static readonly PeerCall<ReadOnlyMemory<byte>, SwitchVote> ApplyCall =
        new(PeerMethods.ApplySiteRecord, PeerCodec.Bytes, SwitchVote.Codec);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(8);

    private volatile bool _hasOpenedReplicas;

    public void Serve() => host.Mesh.Serve(ApplyCall, async (_, bytes, _) =>
    {
        // Storing the record blocks.
        var record = SiteRecord.Decode(bytes.ToArray(), "A site record");
        await Task.Yield();
        return await ApplyAsync(record);
    });

    public void ReplicasOpened() => _hasOpenedReplicas = true;

    /// <summary>Makes these brokers act on a record that is in the store, or vote on it.</summary>
    public async Task<SortedDictionary<BrokerId, SwitchResponse>> SendAsync(
        SiteRecord record, IEnumerable<BrokerId> brokers, CancellationToken stop)
    {
        SortedDictionary<BrokerId, SwitchResponse> responses = [];
        foreach ((BrokerId broker, Task<SwitchVote?> call) in brokers.Select(id => (id, CallAsync(id))).ToArray())
        {
            responses[broker] = await call is { } vote
                && (vote.Response == SwitchResponse.Lagging || vote.Number == record.Number)
                    ? vote.Response
                    : SwitchResponse.Absent;
        }

        return responses;

        async Task<SwitchVote?> CallAsync(BrokerId broker) => broker == host.Context.Options.Id
            ? await ApplyAsync(record)
            : (await host.Mesh.SendAsync(broker, ApplyCall, record.Encode(), CallTimeout, stop)).Value;
    }

    private async Task<SwitchVote> ApplyAsync(SiteRecord record)
    {
        if (record.Vote == ClosingVote.Prepared)
        {
            return follower.TryPrepare(record.Number)
                ? new(SwitchResponse.Prepared, record.Number)
                : new(SwitchResponse.Absent);
        }

        bool seals = record.Vote == ClosingVote.Sealed;
        await follower.ApplyAsync(seals ? record with { Vote = ClosingVote.Undecided } : record);
        if (follower.Record is { IsGivenUp: true })
            return new(SwitchResponse.Absent);

        // A broker that has closed its clients serves again only after a restart, which unseals the logs.
        if (seals && follower.Record is { Phase: SitePhase.Closing })
            host.Partitions.Seal();
        bool isDone = record.Phase == SitePhase.Closing ? await TryCommitLogsAsync()
            : record.Phase != SitePhase.Promoting || _hasOpenedReplicas;
        return isDone ? new(SwitchResponse.Done, follower.Record?.Number) : new(SwitchResponse.Lagging);
    }

    /// <summary>False while a leader has uncommitted records, which <c>acks=1</c> may have acknowledged.</summary>
    private async Task<bool> TryCommitLogsAsync()
    {
        var ends = host.Replicas.Replicas.Select(replica => (Replica: replica, End: replica.Log.NextOffset)).ToList();
        for (long began = host.Time.GetTimestamp(); ; await Task.Delay(SiteLog.FastPollInterval / 4, host.Time))
        {
            ends.RemoveAll(each => !each.Replica.Status.IsLeader
                || each.Replica.HighWatermark >= Offset.Min(each.End, each.Replica.Log.NextOffset));
            if (ends.Count == 0 || host.Time.GetElapsedTime(began) > CallTimeout / 2)
                return ends.Count == 0;
        }
    }
}
