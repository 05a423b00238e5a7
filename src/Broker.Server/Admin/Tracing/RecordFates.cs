using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Queues.Admin;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Tracing;

/// <summary>Finds what the groups of a topic have done with some of its records. Thread-safe.</summary>
internal sealed class RecordFates(
    IClusterView cluster, ITopicReaders readers, ShareStates states, GroupRequests requests, Authorizer authorizer,
    TimeProvider time)
{
    public const string Unknown = "unknown";

    private const string NotReached = "not-reached";

    /// <summary>Of each kind. Further groups are left out.</summary>
    private const int MaxGroups = 50;

    /// <summary>Takes at most three times the call's timeout.</summary>
    public async Task<TracedRecord[]> DescribeAsync(CallContext call, List<FoundRecord> found)
    {
        if (found.Count == 0)
            return [];
        FoundRecord[][] partitions =
            [.. found.GroupBy(each => $"{each.Source.Name}/{each.Record.Partition}", (_, same) => same.ToArray())];
        Dictionary<string, TopicReaders>? all =
            await readers.FindAsync(found.Select(each => each.Source.Topic!), call.Timeout / 2, call.Cancellation);
        Task<TracedRecord[]>[] described =
            [.. partitions.Select(each => DescribeAsync(call, each, all?.GetValueOrDefault(each[0].Source.Name)))];
        await Waiting.AllAsync(described);
        List<TracedRecord> records = [];
        foreach (Task<TracedRecord[]> partition in described)
            records.AddRange(await partition);
        return [.. records];
    }

    /// <param name="deliverAt">The end of the delay that the job's headers set.</param>
    public TracedGroup FateOf(string group, JobDetail job, long deliverAt)
    {
        RecordState state = new(job.State);
        long due = Math.Max(deliverAt, state.NotBefore);
        string name = job.Delivery > 0 ? "locked"
            : state.Status is RecordStatus.Finished or RecordStatus.Parked ? "finished"
            : state.Status == RecordStatus.Held ? "in-transaction"
            : state.IsDeadLetter ? "dead-lettering"
            : due > time.GetUtcNow().ToUnixTimeMilliseconds() ? "delayed"
            : "waiting";
        return new(group, IsShareGroup: true, name)
        {
            DeliveryCount = name is "finished" or "in-transaction" ? null : Math.Max(job.Delivery, state.Deliveries),
            DelayedUntil = name == "delayed" ? due : null,
            ClientId = job.ClientId,
            Host = job.Host,
        };
    }

    private static bool HasNoState(ShareStateResult result) => result is { Error: ErrorCode.None, Details: null };

    /// <param name="own">The state in the share group that has the name of the dead-letter topic, if any.</param>
    /// <param name="position">Of the redrive group; null if unknown.</param>
    private static string StateOfLetter(FoundRecord letter, ShareStateResult? own, int index, long? position)
    {
        if (own is { Error: not ErrorCode.None })
            return Unknown;
        RecordState state = new(own?.Details?[index].State ?? 0);

        // The ledger of a group that only watches also has purged letters in this state.
        return state == LetterLedger.RedrivenAhead ? (own!.TakesDeadLetters ? "redriven" : "handled")
            : state == RecordState.Finished && own!.TakesDeadLetters ? "handled"
            : position is null ? Unknown
            : letter.Record.Offset >= position ? "waiting"
            : letter.IsOmitted ? "skipped"
            : "redriven";
    }

    /// <param name="found">Of one partition.</param>
    private async Task<TracedRecord[]> DescribeAsync(CallContext call, FoundRecord[] found, TopicReaders? groups)
    {
        (TopicImage topic, int partition) = (found[0].Source.Topic!, found[0].Record.Partition);
        QueueImage own = cluster.Image.GroupOf(topic.Name);
        string[] shares = [.. Visible(call, (groups?.ShareGroups ?? []).Concat(own.Kind.OwnsTopic ? [topic.Name] : []))
            .OrderBy(group => group != topic.Name)];
        Task<ShareStateResult>[] jobs = [.. shares.Take(MaxGroups).Select(group => FindJobsAsync(call, group, found))];
        string[] failedIn = [.. found.Select(each => each.Record.DeadLetter).OfType<TracedLetter>()
            .Where(letter => letter.State != FoundRecord.Routed).Select(letter => letter.Group).Distinct()];
        Task<long?>[] redrives = [.. failedIn.Select(group => FindRedriveAsync(call, group, topic, partition))];
        ShareStateResult? letters = failedIn is not [] && own.Kind.HoldsDeadLetters
            ? await FindJobsAsync(call, topic.Name, found)
            : null;
        await Waiting.AllAsync([.. jobs, .. redrives]);

        string[] consumers = [.. Visible(call, groups?.Offsets.Keys.Except(failedIn.Select(Redriver.IdOf)) ?? [])];
        QueueDeclaration? queue = own.Declaration;
        var described = new TracedRecord[found.Length];
        for (int i = 0; i < found.Length; i++)
        {
            (TracedRecord record, TracedLetter? letter) = (found[i].Record, found[i].Record.DeadLetter);
            List<TracedGroup> fates = [];
            for (int group = 0; group < jobs.Length; group++)
                fates.Add(FateOf(shares[group], await jobs[group], i, found[i]));
            fates.AddRange(consumers.Take(MaxGroups).Select(group => new TracedGroup(
                group, false, record.Offset < groups!.Offsets[group][partition] ? "passed" : NotReached)));
            if (letter is { State: not FoundRecord.Routed })
            {
                long? position = await redrives[Array.IndexOf(failedIn, letter.Group)];
                letter = letter with { State = StateOfLetter(found[i], letters, i, position) };
            }

            described[i] = record with
            {
                Queue = queue?.Name,
                VirtualHost = queue?.VirtualHost,
                Groups = fates,
                HasAllGroups = groups is not null && Math.Max(shares.Length, consumers.Length) <= MaxGroups,
                DeadLetter = letter,
            };
        }

        return described;
    }

    private IEnumerable<string> Visible(CallContext call, IEnumerable<string> groups) => groups.Distinct()
        .Where(group => authorizer.Allows(call, AclOperation.Describe, Resource.Group(group)))
        .Order(StringComparer.Ordinal);

    private async Task<ShareStateResult> FindJobsAsync(CallContext call, string group, FoundRecord[] found)
    {
        PartitionId partition = new(found[0].Source.Id, found[0].Record.Partition);
        long[] offsets = Array.ConvertAll(found, each => each.Record.Offset);
        return (await states.RunAsync(call, group, [partition], new StateOperation.DescribeJobs(offsets)))[0];
    }

    /// <summary>A redrive commits its position in a transaction, whose marker may still be in flight.</summary>
    private async Task<long?> FindRedriveAsync(CallContext call, string group, TopicImage topic, int partition)
    {
        var positions = requests.FetchOffsetsAsync(
            call with { IsAuthorized = true }, Redriver.IdOf(group), stableIn: QueueContents.DestinationOf(topic));
        return await positions.FailureAsync() is null
            ? (await positions).GetValueOrDefault(new(topic.Name, partition)).Offset
            : null;
    }

    private TracedGroup FateOf(string group, ShareStateResult result, int index, FoundRecord found)
    {
        // A queue that nothing has fetched from has no state, and starts at its first record.
        bool isQueue = cluster.Image.FindQueue(found.Source.Topic!)?.Name == group;
        JobDetail? job = result.Details?[index] ?? (isQueue && HasNoState(result) ? new(0, 0) : null);
        return job is null
            ? new(group, IsShareGroup: true, HasNoState(result) ? NotReached : Unknown)
            : FateOf(group, job, found.DeliverAt);
    }
}
