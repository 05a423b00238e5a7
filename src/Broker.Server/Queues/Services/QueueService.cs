using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.State;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;
using Broker.Server.Timing;

namespace Broker.Server.Queues.Services;

/// <summary>Acknowledges and acquires records in the partitions that this broker leads. Thread-safe.</summary>
internal sealed class QueueService(
    IClusterView cluster,
    PartitionFinder finder,
    ShareReplicas replicas,
    Authorizer authorizer,
    BrokerOptions options,
    ResponseMemory memory,
    Deadlines deadlines)
{
    private static readonly TimeSpan BusyRetry = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromSeconds(4);

    /// <summary>How long a fetch may exceed its wait time to finish searching the backlog.</summary>
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(3);

    /// <summary>How often the fetch of a standby or an outranked consumer checks for its turn.</summary>
    private static readonly TimeSpan StandbyInterval = TimeSpan.FromMilliseconds(500);

    private uint _rounds;

    /// <summary>Raised with the topic name and the bytes returned from a partition. Handlers must not block.</summary>
    public event Action<string, long>? Fetched;

    public required ShareGroupService Groups { private get; init; }

    public SoleConsumers SoleConsumers { get; } = new(cluster, new(cluster, replicas, deadlines.Time));

    public RenewalWatch Renewals { get; } = new(replicas);

    /// <summary>Returns why a selector cannot be used, or null. A blank one selects all records.</summary>
    public static (ErrorCode Code, string? Message)? Parse(string? text, out Selector? selector)
    {
        selector = null;
        if (string.IsNullOrWhiteSpace(text))
            return null;
        try
        {
            selector = Selector.Parse(text);
            return null;
        }
        catch (FormatException invalid)
        {
            return (ErrorCode.InvalidRequest, invalid.Message);
        }
    }

    /// <summary>Applies a selector to the round's parts. Returns why it cannot be used, or null.</summary>
    public static (ErrorCode Code, string? Message)? Select(ShareRound round, string? text)
    {
        (ErrorCode, string?)? error = Parse(text, out Selector? selector);
        foreach (SharePart part in round.Parts)
            part.Delivery.Acquisition.Selector = selector;
        return error;
    }

    public QuietShares NewQuietShares(string member) => new(member, deadlines);

    public ShareRound Begin(string group, string member) => new(group, member, memory.Budget)
    {
        // Scrambled, so that callers in a fixed rotation do not each get the same first partition every time.
        Rotation = unchecked(Interlocked.Increment(ref _rounds) * 2_654_435_761) >> 8,
    };

    /// <summary>Returns why the caller cannot use the group, or null.</summary>
    public (ErrorCode Code, string? Message)? Check(in CallContext call, string? group) =>
        string.IsNullOrEmpty(group)
            ? (ErrorCode.InvalidRequest, "The group id is empty.")
            : authorizer.Denial(call, AclOperation.Read, Resource.Group(group));

    /// <summary>
    /// Applies the acknowledgements before it first yields, unless they are transactional, and fetches while they are
    /// being committed. Returns the error of <see cref="Check"/>; all other results are in the round's parts.
    /// </summary>
    public async ValueTask<ErrorCode> RunAsync(CallContext call, ShareRound round, ShareLimits limits = default)
    {
        bool isLocated = round.Parts is [{ Share: not null }];
        round.AclVersion = isLocated ? null : authorizer.Version;
        if (!isLocated && Check(call, round.Group) is { } refusal)
            return refusal.Code;

        if (round.Transaction is { } transaction && Check(call, transaction) is { } denial)
        {
            foreach (SharePart part in round.Parts)
                (part.AcknowledgeError, part.AcknowledgeMessage) = denial;
        }

        foreach (SharePart part in round.Parts)
        {
            part.Error = isLocated ? ErrorCode.None : Locate(call, round.Group, part);
            if (part.Acknowledgements.Count > 0 && part.AcknowledgeError == ErrorCode.None)
                Acknowledge(call, round, part);
            if (part is { Claimed: not null, Share: not null })
                Keep(round.Member, part);
        }

        List<SharePart> fetching = round.Parts.FindAll(static part => part is { Fetches: true, Share: not null });
        bool hasWaited = false;
        SoleConsumers.Enter(call, round, fetching);
        try
        {
            if (fetching.Count > 0 && limits.MaxRecords > 0)
                hasWaited = await FetchAsync(call, round, fetching, limits);
            else if (fetching.Count > 0)
                await AttachAsync(call, round, fetching);
        }
        finally
        {
            SoleConsumers.Exit(fetching);
            round.StopCompeting?.Invoke();
        }

        round.Config = round.Parts.Find(static part => part.Share is not null)?.Share!.Config
            ?? options.Groups.Share.For(round.Group, cluster.Image);

        // A deposed leader must not deliver records that its successor has finished. The quorum that confirms this
        // request's acknowledgements rules that out without another round trip.
        foreach (SharePart part in fetching)
        {
            if (part.Delivery.Acquisition is { Count: > 0 } acquired)
                part.Acquired = part.Share!.ConfirmDeliveryAsync(acquired, hasWaited ? null : part.Acknowledged);
        }

        await ConfirmAsync(call, round);

        // An error would hide the results of acknowledgements. The member's next request gets it instead.
        return round.IsRevoked && round.Parts.TrueForAll(static part => part.Acknowledgements.Count == 0)
            ? Check(call, round.Group)?.Code ?? ErrorCode.None
            : ErrorCode.None;
    }

    /// <inheritdoc cref="Authorizer.Watch"/>
    public IDisposable? WatchAccess(in CallContext call, Action changed) => authorizer.Watch(call, changed);

    /// <summary>Releases a member's records in the partitions that it may no longer read.</summary>
    public void ReleaseRevoked(CallContext call, string group, string member, IEnumerable<PartitionId> partitions)
    {
        bool hasGroup = authorizer.Allows(call, AclOperation.Read, Resource.Group(group));
        Release(group, member, partitions.Where(id => cluster.Image.FindTopic(id.Topic) is { } topic
            && !(hasGroup && authorizer.Allows(call, AclOperation.Read, Resource.Topic(topic.Name)))));
    }

    /// <summary>Releases the records of a member whose session has ended.</summary>
    public void Release(string group, string member, IEnumerable<PartitionId> partitions)
    {
        foreach (PartitionId id in partitions)
            replicas.Find(id, group).Share?.Release(member);
    }

    /// <summary>Keeps the locks that a session held under the previous leader.</summary>
    public ErrorCode Claim(string group, string member, PartitionId id, IReadOnlyList<Acknowledgement> held)
    {
        (SharePartition? share, ErrorCode error) = replicas.Find(id, group);
        share?.Update(machine => machine.Succession.Claim(member, held));
        share?.Consumers.Reclaim(member, isWorking: held.Count > 0);
        return error;
    }

    private static void Keep(string member, SharePart part)
    {
        part.Share!.Update(machine => part.Kept = machine.Succession.Keep(member, part.Claimed!));
        part.Kept ??= part.Share.IsClosed ? null : new();
        part.Error = part.Kept is null ? ErrorCode.NotLeaderOrFollower : part.Error;
    }

    private static void Compete(SharePart part, FetchWait wait, bool competes)
    {
        if (competes && !part.IsCompeting)
            part.Share!.BeginFetch(part.Delivery.Acquisition, wait);
        else if (!competes && part.IsCompeting)
            part.Share!.EndFetch(part.Delivery.Acquisition, wait);
        part.IsCompeting = competes;
    }

    private static void SetCredit(List<SharePart> parts, int requested, FetchWait? wait)
    {
        int taken = parts.Sum(static part => part.Delivery.Acquisition.Count);
        int credit = parts[0].Delivery.Acquisition.Selector is null ? QueueRules.CreditAfter(requested, taken) : 0;
        foreach (SharePart part in parts)
            part.Consumers?.SetCredit(part.Presence!, Math.Max(0, credit), wait);
    }

    private static bool IsUrgent(SharePart part) => part.AcknowledgeError != ErrorCode.None
        || HasFailed(part) || part.Delivery.Ranges.Count > 0;

    private static bool HasFailed(SharePart part) =>
        part.Error is ErrorCode.NotLeaderOrFollower or ErrorCode.InvalidRequest or SoleConsumers.Refused;

    /// <summary>Whether the ready part of the logs has the fetch's minimum bytes or maximum records.</summary>
    private static async ValueTask<bool> HasEnoughAsync(List<SharePart> parts, ShareLimits limits)
    {
        (long bytes, long records) = (0, 0);
        foreach (SharePart part in parts)
        {
            (long Bytes, long Offsets) ready =
                await part.Share!.Reader.MeasureReadyAsync(part.Delivery, limits.MinBytes);
            (bytes, records) = (bytes + ready.Bytes, records + ready.Offsets);
            if (bytes >= limits.MinBytes || records >= limits.MaxRecords)
                return true;
        }

        return false;
    }

    private void Acknowledge(in CallContext call, ShareRound round, SharePart part)
    {
        if (part.Share is not { } share)
        {
            part.AcknowledgeError = part.Error == ErrorCode.None ? ErrorCode.InvalidRecordState : part.Error;
            return;
        }

        share.Consumers.Touch(round.ConsumerId);
        if (round.Transaction is { } claim)
        {
            part.InTransaction =
                new TransactionalAcknowledgement(share, claim, round.Member, part.Acknowledgements).RunAsync();
            return;
        }

        string? timedOut = part.Acknowledgements.Exists(static each => each.Type == AcknowledgeType.Renew)
            ? Renewals.OnRenewal(share, round.Member, call)
            : null;
        (part.AcknowledgeError, part.AcknowledgeMessage, part.AcknowledgeReason) =
            share.Acknowledge(round.Member, part.Acknowledgements);
        Task<bool> committed = share.Flush();
        if (part.AcknowledgeError != ErrorCode.None)
        {
            if (timedOut is not null)
                (part.AcknowledgeError, part.AcknowledgeMessage) = (ErrorCode.InvalidRecordState, timedOut);
            return;
        }

        // Without a write, as for renewals or deleted records, the leader needs a separate confirmation.
        long logStart = share.Store.LogStart;
        bool writes = part.Acknowledgements.Exists(each => each.IsDurable && each.Last >= logStart);
        part.Acknowledged = writes ? committed : share.ConfirmLeadershipAsync();
    }

    private (ErrorCode Code, string? Message)? Check(in CallContext call, TransactionClaim transaction)
    {
        if (transaction.Id.Length == 0 || transaction.Producer.Value < 0 || transaction.Epoch < 0)
            return (ErrorCode.InvalidRequest, "A transaction needs its transactional id, producer id and epoch.");
        return authorizer.Denial(call, AclOperation.Write, Resource.TransactionalId(transaction.Id));
    }

    private ErrorCode Locate(in CallContext call, string group, SharePart part)
    {
        ErrorCode error = finder.FindTopic(call, AclOperation.Read, part.Wanted, out TopicImage? topic);
        part.Topic = topic;
        if (error == ErrorCode.TopicAuthorizationFailed && part.Wanted.In(cluster.Image) is { } denied)
            part.Message = authorizer.Explain(call, AclOperation.Read, Resource.Topic(denied.Name), isNameKnown: false);
        if (topic is null)
            return error;
        if ((uint)part.Index >= topic.Partitions.Count)
            return ErrorCode.UnknownTopicOrPartition;
        if (InternalTopics.IsInternal(topic.Name))
        {
            part.Message = "A share group cannot read an internal topic.";
            return ErrorCode.InvalidTopicException;
        }

        if (replicas.Find(new PartitionId(topic.Id, part.Index)) is not { } replica)
            return ErrorCode.NotLeaderOrFollower;

        if (part.Fetches && replica.Terms.Kind.RoutesWhenDue && group == topic.Name)
        {
            part.Message = "The messages of a delayed exchange wait here. Consume a queue that is bound to it.";
            return ErrorCode.InvalidTopicException;
        }

        error = replica.Find(group, create: part.Fetches, out SharePartition? share, out string? refusal);
        part.Share = share;
        part.Message = refusal ?? part.Message;
        return error;
    }

    /// <summary>Authorizes a fetch again if the ACLs have changed since it began.</summary>
    private bool IsRevoked(in CallContext call, ShareRound round)
    {
        if (round.AclVersion is null || ReferenceEquals(round.AclVersion, authorizer.Version))
            return round.IsRevoked;

        round.AclVersion = authorizer.Version;
        round.IsRevoked |= authorizer.Denies(call, AclOperation.Read, Resource.Group(round.Group));
        foreach (SharePart part in round.Parts.Where(static part => part is { Fetches: true, Topic: not null }))
        {
            if (authorizer.Denial(call, AclOperation.Read, Resource.Topic(part.Topic!.Name)) is { } denial)
                (part.Error, part.Message, round.IsRevoked) = (denial.Code, denial.Message, true);
        }

        return round.IsRevoked;
    }

    /// <summary>Makes the member a consumer without acquiring. An exclusive one must retry while it waits.</summary>
    private async Task AttachAsync(CallContext call, ShareRound round, List<SharePart> parts)
    {
        if (parts.FindAll(static part => part.Share!.Reader.NeedsState()) is { Count: > 0 } added)
            await InitializeAsync(call, round, added);
        if (!await SoleConsumers.AdmitAsync(round, parts, attaches: true) || round.Consumer?.IsExclusive != true)
            return;
        foreach (SharePart part in parts.Where(static part => part is { IsAdmitted: false, Error: ErrorCode.None }))
        {
            part.Error = ErrorCode.LeaderNotAvailable;
            part.Message = "The exclusive consumer waits for the leader of a partition, or for the previous consumer.";
        }
    }

    /// <summary>Adds partitions to a fetch in progress.</summary>
    private void Join(in CallContext call, ShareRound round, SharePart[] added, List<SharePart> fetching)
    {
        foreach (SharePart part in added)
        {
            part.Error = Locate(call, round.Group, part);
            round.IsRevoked |= part.Error == ErrorCode.TopicAuthorizationFailed;
        }

        List<SharePart> located = [.. added.Where(static part => part.Share is not null)];
        SoleConsumers.Enter(call, round, located);
        fetching.AddRange(located);
    }

    /// <summary>Returns whether it had to wait.</summary>
    private async ValueTask<bool> FetchAsync(
        CallContext call, ShareRound round, List<SharePart> parts, ShareLimits limits)
    {
        FetchWait wait = round.Wait;
        if (limits.MaxWait > TimeSpan.Zero)
            deadlines.Add(wait.Deadline, deadlines.After(limits.MaxWait));
        else
            wait.End();
        using CancellationTokenRegistration registration =
            call.Cancellation.UnsafeRegister(static wait => ((FetchWait)wait!).End(), wait);
        using IDisposable? watch = round.AclVersion is null ? null : authorizer.Watch(call, wait.Wake);
        ITimer? standby = null;
        long? searchEnd = null;
        SetCredit(parts, limits.MaxRecords, wait);
        try
        {
            for (bool hasWaited = false; !call.Cancellation.IsCancellationRequested; hasWaited = true)
            {
                if (round.AddChanged?.Invoke() is { Length: > 0 } changed)
                {
                    Join(call, round, changed, parts);
                    SetCredit(parts, limits.MaxRecords, wait);
                }

                if (IsRevoked(call, round))
                    break;

                // Initializes all together: with "latest", a partition that is left for a later fetch would skip the
                // records that arrive until then.
                if (parts.FindAll(static part => part.Share!.Reader.NeedsState()) is { Count: > 0 } added)
                    await InitializeAsync(call, round, added);

                if (await SoleConsumers.AdmitAsync(round, parts))
                {
                    standby?.Dispose();
                    standby = deadlines.Time.CreateTimer(
                        static each => ((FetchWait)each!).Wake(), wait, StandbyInterval, Timeout.InfiniteTimeSpan);
                }

                foreach (SharePart part in parts)
                {
                    Compete(part, wait, part.IsAdmitted);
                    if (part.IsAdmitted)
                        part.Share!.Store.Partition?.Watch(wait);
                }

                // The wait also ends early, for a request that is queued behind this one.
                bool isLast = wait.IsOver;
                searchEnd ??= isLast ? deadlines.After(SearchTimeout) : null;
                bool isBusy = (isLast || limits.MinBytes <= 1 || await HasEnoughAsync(parts, limits))
                    && await AcquireAsync(parts, round.Rotation, limits);
                if ((isLast && !(isBusy && deadlines.Now < searchEnd)) || round.Parts.Exists(IsUrgent))
                    return hasWaited;

                if (isBusy)
                    await Task.Delay(BusyRetry, deadlines.Time, CancellationToken.None);
                else
                    await wait.WaitAsync();
                parts.ForEach(part => part.Share!.Store.Partition?.Unwatch(wait));
            }

            return true;
        }
        finally
        {
            standby?.Dispose();
            deadlines.Remove(wait.Deadline);
            foreach (SharePart part in parts)
            {
                part.Share!.Store.Partition?.Unwatch(wait);
                Compete(part, wait, competes: false);
            }

            SetCredit(parts, limits.MaxRecords, null);
        }
    }

    /// <summary>Creates state once the coordinator knows its topic, so that it can be listed and deleted.</summary>
    private async Task InitializeAsync(CallContext call, ShareRound round, List<SharePart> parts)
    {
        foreach (SharePart part in parts.Where(static part => part.Index > 0))
            part.Consumers?.RequireCheck();
        call = call with { Timeout = RegistrationTimeout, Cancellation = CancellationToken.None };
        var registrations = parts.Select(part => part.Topic!.Name).Distinct()
            .ToDictionary(topic => topic, topic => Groups.RegisterAsync(call, round.Group, topic));
        List<Task<bool>> created = parts.ConvertAll(part => part.Share!.Reader.InitializeAsync(
            part.Delivery,
            round.DefaultsToEarliest,
            async () => await registrations[part.Topic!.Name] is { Error: ErrorCode.None } registered
                ? registered.Precedes(part.Share.Store.Id)
                : null));
        for (int i = 0; i < parts.Count; i++)
        {
            if (await created[i])
                continue;
            (ErrorCode error, string? message) = await registrations[parts[i].Topic!.Name];
            bool isInvalid = error is ErrorCode.GroupIdNotFound or ErrorCode.InvalidGroupId;
            parts[i].Error = isInvalid ? ErrorCode.InvalidRequest
                : error == ErrorCode.PolicyViolation ? error : ErrorCode.NotLeaderOrFollower;
            parts[i].Message = message ?? parts[i].Delivery.Obstacle;
        }
    }

    /// <summary>Returns whether a partition has more to examine.</summary>
    private async ValueTask<bool> AcquireAsync(List<SharePart> parts, uint rotation, ShareLimits limits)
    {
        int records = limits.MaxRecords;
        int bytes = Math.Max(1, memory.Room(Math.Min(limits.MaxBytes, options.Requests.MaxFetchBytes)));
        bool isBusy = false;
        for (int i = 0; i < parts.Count && records > 0 && bytes > 0; i++)
        {
            SharePart part = parts[(int)((rotation + i) % parts.Count)];
            if (HasFailed(part) || !SoleConsumers.TryBeginAcquisition(part))
            {
                // It was outranked after its admission, and the next pass makes it stand by.
                isBusy |= part is { IsAdmitted: true, Error: ErrorCode.None };
                continue;
            }

            PartitionFault fault;
            try
            {
                fault = await part.Share!.Reader.AcquireAsync(part.Delivery, records, bytes, limits.CompletesBatches);
            }
            finally
            {
                part.Consumers?.EndAcquisition(part.Presence!);
            }

            isBusy |= fault == PartitionFault.Busy;
            part.Error = fault == PartitionFault.Busy ? ErrorCode.None : FaultCode.OfRead(fault);
            part.Message = part.Error == ErrorCode.None ? null : part.Delivery.Obstacle ?? part.Message;
            records -= part.Delivery.Acquisition.Count;
            bytes -= part.Delivery.Bytes;

            // Without a metadata quorum, each further partition could wait for its own timeout.
            if (fault == PartitionFault.NotLeader)
                break;
        }

        return isBusy;
    }

    private async ValueTask ConfirmAsync(CallContext call, ShareRound round)
    {
        long deadline = deadlines.After(call.Timeout);
        foreach (SharePart part in round.Parts)
        {
            if (part.Acknowledged is { } acknowledged)
                part.AcknowledgeError = await OutcomeAsync(acknowledged, deadline);
            if (part.InTransaction is { } joining)
            {
                bool isDone = await joining.WithinAsync(deadlines.Until(deadline), deadlines.Time, default);
                (part.AcknowledgeError, part.AcknowledgeMessage) =
                    isDone ? await joining : (ErrorCode.RequestTimedOut, null);
            }

            if (part.Acquired is { } acquired && await OutcomeAsync(acquired, deadline) != ErrorCode.None)
                part.Error = ErrorCode.NotLeaderOrFollower;
        }

        foreach (SharePart part in round.Parts.Where(static part => part.Acquired is not null))
        {
            if (part.Error == ErrorCode.None && !call.Cancellation.IsCancellationRequested && !IsRevoked(call, round))
            {
                if (part.Topic is { } topic)
                    Fetched?.Invoke(topic.Name, part.Delivery.Bytes);
                part.Share!.Store.Partition?.CountClientBytes(part.Delivery.Bytes);
                continue;
            }

            part.Share!.Update(machine => machine.Cancel(part.Delivery.Acquisition));
            part.Delivery.Clear();
        }
    }

    private async ValueTask<ErrorCode> OutcomeAsync(Task<bool> confirmed, long deadline)
    {
        if (!confirmed.IsCompleted && !await confirmed.WithinAsync(deadlines.Until(deadline), deadlines.Time, default))
            return ErrorCode.RequestTimedOut;
        return await confirmed ? ErrorCode.None : ErrorCode.NotLeaderOrFollower;
    }
}
