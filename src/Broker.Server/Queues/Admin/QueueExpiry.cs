using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Health;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Services;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Queues.Admin;

// No use is stored, so a queue expires only if everything that can witness one reports none for the whole time:
//   every broker            attached consumers, heartbeats of members, repeated creations and peeks
//   every partition leader  fetches and locks
// A witness that is lost takes its knowledge along, so a change of brokers or leaders starts the wait again.

/// <summary>On the metadata leader, deletes the queues that have been unused for their configured time.</summary>
internal sealed partial class QueueExpiry(
    IClusterView cluster, MetadataWatch watch, QueueUses uses, ConsumerRegistry consumers, ShareStates states,
    QueueDeleter deleter, AuditLog audit, DiscardLog deletions, TimeProvider time, ILogger logger)
{
    private const int MaxQueried = 500;
    private const int MaxDeletions = 16;

    /// <summary>After an outage, consumers get this long to return, or the queue's expiry if that is less.</summary>
    private const long GraceMs = 60_000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private (BrokerId, ProcessIncarnation)[] _brokers = [];
    private MetadataLeadership _leadership = MetadataLeadership.None;
    private long? _warnedAt;

    /// <summary>When each queue's expiry was last postponed. It has only the first <see cref="MaxQueried"/>.</summary>
    private readonly SortedDictionary<string, long> _postponed = new(StringComparer.Ordinal);

    /// <summary>A postponed expiry is tried again within <see cref="GraceMs"/>, which renews the warning.</summary>
    public void Register(HealthConditions health) => health.Add(
        "queue_deletion_stuck", Severity.Note,
        () => Postponed() is [] ? null : "unused queues cannot expire; the broker's log has the cause",
        (_, _) => Postponed().Select(name => new Affected(Affected.Queue, name)));

    /// <summary>The state of each partition of a queue that is about to delete itself.</summary>
    /// <exception cref="AdminException">A partition is unavailable, or has dead letters to write first.</exception>
    public static async Task<ShareStateResult[]> DescribeEndingAsync(
        CallContext self, ShareStates states, QueueImage queue)
    {
        ShareStateResult[] found =
            await states.DescribeAsync(queue.Name, QueueContents.IdsOf(queue.Topic!), self.Timeout, self.Cancellation);
        foreach ((int index, ShareStateResult result) in found.Index())
        {
            AdminException.ThrowIfFailed($"{queue.Name}-{index}", result.Error);
            if (result.DeadLetterError is { } cause)
                throw new AdminException(ErrorCode.PolicyViolation, $"It has pending dead letters. {cause}");
        }

        return Array.Exists(found, each => each.PendingDeadLetters > 0)
            ? throw new AdminException(ErrorCode.NonEmptyGroup, null)
            : found;
    }

    public async Task RunAsync(CancellationToken stop)
    {
        CallContext self = CallContext.OfBroker(cluster.Self, stop) with { Timeout = StepTimeout };
        (long version, bool leads) = (0, false);
        uses.Skipping += () => CheckWitnesses();
        while (true)
        {
            await uses.WaitAsync(version, untilDue: leads, stop);
            await Task.Delay(Pause, time, stop);
            version = uses.Version;
            leads = CheckWitnesses();
            foreach (ExpiringQueue[] due in (leads ? uses.FindDue() : []).Chunk(MaxQueried))
                await ExpireAllAsync(self, due).OrCancelledAsync(stop);
        }
    }

    [LoggerMessage(LogLevel.Information,
        "Deleted queue {Queue} with {Jobs} unfinished job(s), because it was unused for {ExpiryMs} ms.")]
    private static partial void LogExpired(ILogger logger, string queue, long jobs, long expiryMs);

    [LoggerMessage(LogLevel.Warning, "The expiry of unused queue {Queue}, and perhaps of others, waits. {Cause}")]
    private static partial void LogPostponed(ILogger logger, string queue, string cause);

    /// <summary>Returns whether this broker is the metadata leader.</summary>
    private bool CheckWitnesses()
    {
        (BrokerId, ProcessIncarnation)[] brokers = consumers.Running;
        MetadataLeadership leadership = watch.Leadership;
        bool leads = leadership.Leader == cluster.Self;
        lock (_gate)
        {
            if (leads && (leadership != _leadership || !brokers.SequenceEqual(_brokers)))
                uses.TouchAll();
            (_brokers, _leadership) = (brokers, leadership);
        }

        return leads;
    }

    /// <summary>Adds what every running broker knows about these queues to this broker's uses.</summary>
    private async Task CollectAsync(string[] names, CancellationToken stop)
    {
        long[] idle = await consumers.IdleMsAsync(names, stop) ?? throw new AdminException(
            ErrorCode.BrokerNotAvailable,
            "A broker that may have consumers does not respond; restart or unregister it.");
        foreach ((string name, long idleMs) in names.Zip(idle))
            uses.Touch(name, idleMs);
    }

    private string[] Postponed()
    {
        lock (_gate)
        {
            foreach ((string name, long at) in _postponed.ToArray())
            {
                if (time.GetElapsedTime(at).TotalMilliseconds >= 2 * GraceMs)
                    _postponed.Remove(name);
            }

            return [.. _postponed.Keys];
        }
    }

    private bool IsDue(ExpiringQueue queue) => uses.IdleMsOf(queue.Name) >= queue.ExpiryMs;

    private async Task ExpireAllAsync(CallContext self, ExpiringQueue[] due)
    {
        if (await CollectAsync([.. due.Select(queue => queue.Name)], self.Cancellation).FailureAsync() is { } failure)
            Array.ForEach(due, queue => Postpone(queue, failure));

        foreach (ExpiringQueue[] unused in due.Where(IsDue).Chunk(MaxDeletions))
            await Waiting.AllAsync(unused.Select(queue => ExpireAsync(self, queue)));
    }

    private async Task ExpireAsync(CallContext self, ExpiringQueue queue)
    {
        long jobs = 0;
        string rule = JobDiscards.Explain(cluster.Image.GroupOf(queue.Name), RuleResolver.Expiry, queue.ExpiryMs);
        try
        {
            await deleter.DeleteQueueAsync(self, await ConfirmAsync(), force: true, ConfirmAgainAsync, isExpiry: true);
            audit.Changed(self, "ExpireQueue", $"{Resource.Topic(queue.Name)}", $"jobs={jobs}");
            LogExpired(logger, queue.Name, jobs, queue.ExpiryMs);
            deletions.Add(queue.Name, DiscardReason.UnusedQueue, jobs, rule);
        }
        catch (AdminException failure)
        {
            Postpone(queue, failure);
        }

        // A consumer may have arrived while the deletion checked the dead letters.
        async Task ConfirmAgainAsync()
        {
            await CollectAsync([queue.Name], self.Cancellation);
            if (!CheckWitnesses())
                uses.Touch(queue.Name);
            await ConfirmAsync();
        }

        async Task<QueueImage> ConfirmAsync()
        {
            if (cluster.Image.FindQueue(queue.Id) is not { } current || current.PriorState.IsFilling
                || current.Rules.ExpiresMs != queue.ExpiryMs)
            {
                uses.Touch(queue.Name);
                throw new AdminException(ErrorCode.NonEmptyGroup, null);
            }

            ShareStateResult[] found = await DescribeEndingAsync(self, states, current);
            uses.Touch(queue.Name, found.Min(each => each.IdleMs));
            jobs = found.Sum(each => Math.Max(0, each.Backlog));
            return IsDue(queue) ? current : throw new AdminException(ErrorCode.NonEmptyGroup, null);
        }
    }

    /// <param name="cause">NON_EMPTY_GROUP if the queue is in use.</param>
    private void Postpone(ExpiringQueue queue, AdminException cause)
    {
        if (IsDue(queue))
            uses.Touch(queue.Name, Math.Max(0, queue.ExpiryMs - GraceMs));
        lock (_gate)
        {
            bool isRecent = _warnedAt is { } at && time.GetElapsedTime(at) < WarningInterval;
            if (cause.Code == ErrorCode.NonEmptyGroup)
                return;
            if (_postponed.Count < MaxQueried || _postponed.ContainsKey(queue.Name) || Postponed().Length < MaxQueried)
                _postponed[queue.Name] = time.GetTimestamp();
            if (isRecent)
                return;
            _warnedAt = time.GetTimestamp();
        }

        LogPostponed(logger, queue.Name, cause.Message);
    }
}
