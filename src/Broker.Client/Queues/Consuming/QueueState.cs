using Broker.Client.Telemetry;
using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Queues.Consuming;

/// <summary>What a queue consumer's readers, heartbeats and sessions share. Guarded by <see cref="Lock"/>.</summary>
internal sealed class QueueState(ClientOptions options, QueueConsumerOptions settings)
{
    private static readonly TimeSpan AcknowledgementLinger = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxUnreadTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly Queue<RecordLock> _unread = [];
    private readonly Dictionary<string, long> _quietUntil = [];
    private readonly ILogger _log = options.CreateLogger();
    private TaskCompletionSource? _changed;
    private long _unreadBytes;

    public Lock Lock { get; } = new();

    public ClientOptions Options => options;

    public QueueConsumerOptions Settings => settings;

    public string GroupId => settings.GroupId!;

    public string MemberId { get; } = KafkaUuid.Format(Guid.NewGuid());

    /// <summary>Wakes the <see cref="ShareFetcher"/>.</summary>
    public Signal Signal { get; } = new(options.Clock);

    public Demand Demand { get; } = new(settings.MaxPrefetch);

    public LastDeliveryGate LastDeliveries => field ??= new(this);

    /// <summary>0 if the broker does not report it.</summary>
    public int DeliveryLimit { get; set; }

    public bool HasDeadLetterTopic { get; set; }

    /// <summary>Other brokers would ignore the transaction in a request, and acknowledge at once.</summary>
    public bool SupportsTransactions { get; set; }

    /// <summary>Whether the brokers pass this consumer's locks on in a leadership transfer.</summary>
    public bool MovesLocks { get; set; }

    /// <summary>Other brokers would ignore the option, so an exclusive consumer does not fetch until then.</summary>
    public bool SupportsExclusive { get; set; }

    /// <summary>It could not become the exclusive consumer. Only a read makes it try again.</summary>
    public bool IsRefused { get; set; }

    public string[] Topics { get; set; } = [];

    public (TopicId Topic, int Index)[] Assigned { get; set; } = [];

    public bool NeedsMetadata { get; set; }

    public bool IsClosed { get; set; }

    /// <summary>Thrown by the next read.</summary>
    public Exception? Error { get; set; }

    /// <summary>The fetcher has stopped. Thrown by every read.</summary>
    public Exception? FatalError { get; set; }

    /// <summary>When the pending acknowledgements must be sent.</summary>
    public long? AcknowledgeAt { get; set; }

    public long Unconfirmed { get; set; }

    public TimeSpan LockDuration { get; set; } = TimeSpan.FromSeconds(30);

    public Task Changed => (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>How many records to fetch now. Refills start at half the demand, so that they are large.</summary>
    public long Shortfall
    {
        get
        {
            long total = Demand.Total;
            bool isLow = _unread.Count <= total / 2 && _unreadBytes < settings.MaxBytes;
            return isLow && !IsClosed ? total - _unread.Count : 0;
        }
    }

    public void NotifyReaders()
    {
        _changed?.SetResult();
        _changed = null;
    }

    public void Fail(Exception error)
    {
        Error = error;
        NotifyReaders();
    }

    /// <summary>Logs each step's failure at most every 10 s.</summary>
    public void Warn(string step, string cause)
    {
        options.ReportWait($"the {step} of group '{GroupId}'", cause);
        if (!Deadlines.HasPassed(options, _quietUntil.GetValueOrDefault(step)))
            return;
        _quietUntil[step] = Deadlines.After(options, WarningInterval);
        _log.GroupStepFailed(GroupId, step, cause);
    }

    public void AddUnread(RecordLock record)
    {
        _unread.Enqueue(record);
        _unreadBytes += record.Bytes;
        LastDeliveries.Fetched(record);
    }

    /// <summary>Takes the next record whose lock is still good.</summary>
    public object? Take(long now)
    {
        ReleaseUnread(now);
        if (!_unread.TryPeek(out RecordLock? next) || !LastDeliveries.Allows(next))
            return null;
        (next.IsRead, next.Since) = (true, now);
        ClientMetrics.Delivered(next.Partition.Name, GroupId);
        return Dequeue();
    }

    /// <summary>Returns the records that were not read in time to the group.</summary>
    public void ReleaseUnread(long now)
    {
        while (_unread.TryPeek(out RecordLock? next))
        {
            // While fetching is paused, a last delivery waits for acknowledgements and not for a reader.
            long maxUnread = Demand.IsPaused ? long.MaxValue : Deadlines.Ticks(options, MaxUnreadTime);
            long limit = Math.Min(maxUnread, (next.ExpiresAt - next.Since) / 3);
            if (next is { Result: null, IsAcknowledged: false } && !IsClosed && now - next.Since < limit)
                return;
            Dequeue();
            next.Enqueue(AckType.Release);
            Demand.Reset();
        }
    }

    public void ReleaseUnreadExcept(RecordLock? kept)
    {
        for (int left = _unread.Count; left > 0; left--)
        {
            RecordLock next = _unread.Peek();
            if (next == kept)
            {
                _unread.Enqueue(_unread.Dequeue());
                continue;
            }

            Dequeue();
            next.Enqueue(AckType.Release);
        }
    }

    public void ScheduleAcknowledgements()
    {
        if (AcknowledgeAt is not null)
            return;
        AcknowledgeAt = Deadlines.After(options, AcknowledgementLinger);
        Signal.Set();
    }

    public void SendAcknowledgements()
    {
        if (AcknowledgeAt is null or long.MinValue)
            return;
        AcknowledgeAt = long.MinValue;
        Signal.Set();
    }

    /// <summary>Counts an application's acknowledgement once it has both its type and its result.</summary>
    public void Count(RecordLock record)
    {
        if (record is not { IsRead: true, Type: { } type, Result: { } result })
            return;
        ClientMetrics.Acknowledged(record.Partition.Name, GroupId, type, result);
        if (result == AckResult.Confirmed)
            return;
        Unconfirmed++;
        Warn("acknowledgement", $"{result}; {record.Partition.Name} may deliver offset {record.First} again");
    }

    private object? Dequeue()
    {
        RecordLock first = _unread.Dequeue();
        (object? record, first.Record) = (first.Record, null);
        _unreadBytes -= first.Bytes;
        return record;
    }
}
