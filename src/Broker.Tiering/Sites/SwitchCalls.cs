using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Extensions;

namespace Broker.Tiering.Sites;

// An acks=1 record is acknowledged before it is committed, and a point has only committed records. So a switch is
// lossless only if every broker that was running at its request can state that:
//   - it has run ever since, because a crash loses the memory of what it acknowledged;
//   - none of its logs has dropped a record since, as that of a former leader does;
//   - all its logs were committed after every broker had closed, because an open broker forwards writes to the others.

/// <summary>Both ends of the call by which the leader takes the brokers through a switch. Thread-safe.</summary>
internal sealed class SwitchCalls(StorageHost host, SiteFollower follower)
{
    private static readonly PeerCall<ReadOnlyMemory<byte>, SwitchVote> ApplyCall =
        new(PeerMethods.ApplySiteRecord, PeerCodec.Bytes, SwitchVote.Codec);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(8);

    private volatile bool _isCommitted;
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

    /// <summary>Why the last point may lack acknowledged records; empty if it provably has all.</summary>
    public string FindDoubt(IReadOnlyDictionary<BrokerId, SwitchResponse> votes)
    {
        ClusterImage image = host.Watch.Image;
        var before = (follower.Baseline ?? SwitchBaseline.AtStart).Brokers;

        // A broker without a vote must have been down all along. A vote is its own proof, or has another doubt.
        IEnumerable<BrokerId> stopped =
            from broker in before.Keys.Union(image.Brokers.Keys)
            let then = before.GetValueOrDefault(broker)
            let isSame = then?.Process == (image.Brokers.GetValueOrDefault(broker) ?? then)?.Process
            where votes.TryGetValue(broker, out SwitchResponse vote)
                ? vote != SwitchResponse.Done && !isSame
                : !isSame || then!.IsAlive
            select broker;
        return stopped.Select(broker => $"broker {broker} stopped or restarted during the switch")
            .Concat(votes.Where(each => each.Value != SwitchResponse.Done)
                .Select(each => $"broker {each.Key} had records that were not replicated"))
            .FirstOrDefault("");
    }

    private async Task<SwitchVote> ApplyAsync(SiteRecord record)
    {
        if (record.Vote == ClosingVote.Prepared)
        {
            bool isProven = _isCommitted && follower.Baseline?.Truncations == host.Replicas.Truncations;
            return follower.TryPrepare(record.Number)
                ? new(isProven ? SwitchResponse.Done : SwitchResponse.Unproven, record.Number)
                : new(SwitchResponse.Absent);
        }

        await follower.ApplyAsync(record);
        if (follower.Record?.Vote == ClosingVote.Abandoned)
            return new(SwitchResponse.Absent);
        bool isDone = record.Phase == SitePhase.Closing ? await TryCommitLogsAsync()
            : record.Phase != SitePhase.Promoting || _hasOpenedReplicas;
        return isDone ? new(SwitchResponse.Done, follower.Record?.Number) : new(SwitchResponse.Lagging);
    }

    /// <summary>False while a leader has uncommitted records. Those of other replicas only leave a doubt.</summary>
    private async Task<bool> TryCommitLogsAsync()
    {
        _isCommitted = false;
        var ends = host.Replicas.Replicas.Select(replica => (Replica: replica, End: replica.Log.NextOffset)).ToList();
        for (long began = host.Time.GetTimestamp(); ; await Task.Delay(SiteLog.FastPollInterval / 4, host.Time))
        {
            // A log that has shrunk is counted as truncated.
            ends.RemoveAll(each => each.Replica.HighWatermark >= Offset.Min(each.End, each.Replica.Log.NextOffset));
            if (ends.Count == 0 || host.Time.GetElapsedTime(began) > CallTimeout / 2)
                break;
        }

        _isCommitted = ends.Count == 0;
        return !ends.Exists(each => each.Replica.Status.IsLeader);
    }
}
