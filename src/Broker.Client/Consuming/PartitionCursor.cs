using Broker.Model;

namespace Broker.Client.Consuming;

/// <summary>
/// The state of one assigned partition, guarded by <see cref="ConsumerState.Lock"/>. Once it has a position,
/// Stored &lt;= Delivered &lt;= Position &lt;= FetchOffset. A partition that is assigned again gets a new cursor.
/// </summary>
internal sealed class PartitionCursor(TopicPartition partition, CursorChanges? changes = null)
{
    public const int NoEpoch = -1;
    public static readonly Offset Unknown = new(-1);
    public static readonly Offset NoLimit = new(long.MaxValue);

    private CancellationTokenSource? _decoding;

    public TopicPartition Partition => partition;

    /// <summary>Its index in the assignment; null once it is removed.</summary>
    public int? Slot { get; set; }

    /// <summary>The topic that the position refers to; null until the first fetch.</summary>
    public TopicId? TopicId { get; set; }

    /// <summary>Whether the application was notified that <see cref="TopicId"/> names a deleted topic.</summary>
    public bool IsRecreationReported { get; set; }

    public bool HasPosition { get; private set; }

    /// <summary>Without a position: where to start; null for the group's committed offset.</summary>
    public StartPosition? Start { get; private set; }

    /// <summary>The next offset to return.</summary>
    public Offset Position
    {
        get;
        set
        {
            field = value;
            if (value >= Limit)
                changes?.Invalidate();
        }
    } = Unknown;

    /// <summary>The leader epoch of the offset before <see cref="Position"/>.</summary>
    public int PositionEpoch { get; set; } = NoEpoch;

    /// <summary>The offset after the last returned record. No visible record lies from here to the position.</summary>
    public Offset Delivered { get; set; } = Unknown;

    /// <summary>Every record before this offset is processed.</summary>
    public Offset Stored { get; set; } = Unknown;

    /// <summary>The group's committed offset, if known.</summary>
    public Offset Committed { get; set; } = Unknown;

    public string CommittedMetadata { get; set; } = "";

    /// <summary>The first offset of the running loop iteration; null if that has no record of this partition.</summary>
    public Offset? IterationStart { get; set; }

    /// <summary>The first offset of the iteration in which the last loop ended, until the next loop begins.</summary>
    public Offset? InterruptedAt { get; set; }

    /// <summary>The first record that the next loop returns again, unless the application stores it first.</summary>
    public Offset? Unfinished => FirstUnstored(InterruptedAt);

    /// <summary>Sorted offsets after <see cref="Stored"/> that are processed, and are not returned again.</summary>
    public long[] Completed { get; set; } = [];

    /// <summary>Where an aborted transaction rewinds to: the last commit or seek.</summary>
    public Offset Checkpoint { get; set; } = Unknown;

    /// <summary>Where the current read ends.</summary>
    public Offset Limit { get; set; } = NoLimit;

    /// <summary>The end of the readable log at the last fetch.</summary>
    public Offset LogEnd { get; set; } = Unknown;

    /// <summary>As of the last fetch response.</summary>
    public OffsetGaps Gaps { get; set; } = OffsetGaps.None;

    public Offset FetchOffset { get; private set; }
    public int FetchEpoch { get; private set; } = NoEpoch;
    public Queue<FetchedBatches> Buffered { get; } = [];

    /// <summary>Changes whenever responses to earlier requests become obsolete.</summary>
    public int Version { get; private set; }

    /// <summary>Whether a <see cref="BrokerFetch"/> or a lookup has this version.</summary>
    public bool IsBusy { get; set; }

    public bool IsPaused
    {
        get;
        set
        {
            field = value;
            changes?.Invalidate();
        }
    }

    /// <summary>Thrown to the reader after the buffered records. Fetching stops until then.</summary>
    public Exception? Error
    {
        get;
        set
        {
            field = value;
            changes?.Invalidate();
            changes?.Note(this);
        }
    }

    /// <summary>The next record, if it could not be deserialized.</summary>
    public RecordDeserializationException? Undecodable { get; set; }

    /// <summary>The next record, while it is being deserialized.</summary>
    public PendingDecode? Pending { get; set; }

    /// <summary>Cancelled when <see cref="Pending"/> is discarded.</summary>
    public CancellationToken DecodeToken => (_decoding ??= new()).Token;

    /// <summary>When a fetch last returned records. The partition that has waited longest is requested first.</summary>
    public long LastServed { get; set; }

    /// <summary>The replica that the leader recommended, and when to ask the leader again.</summary>
    public (BrokerId Broker, long Expires)? PreferredReplica { get; set; }

    /// <summary>The earliest next attempt, unless there is a newer leader than in <see cref="TriedEpoch"/>.</summary>
    public long NotBefore { get; set; }

    public Term TriedEpoch { get; set; }
    public Backoff? Backoff { get; set; }

    public FailedFetches? Failures { get; set; }
    public long? MissingSince { get; set; }

    public bool IsReadable => !IsPaused && (!HasPosition || Position < Limit);

    public bool HasUncommitted => Delivered > Checkpoint;

    /// <summary>Includes trailing transaction markers once all records are processed, so that lag reaches 0.</summary>
    public Offset Committable => Stored >= Delivered ? Position : Stored;

    public void Add(FetchedBatches fetched)
    {
        Buffered.Enqueue(fetched);
        (FetchOffset, FetchEpoch) = (fetched.NextOffset, fetched.LastEpoch);
        changes?.Note(this);
    }

    /// <summary>Marks the returned records before an offset as processed, including interrupted ones.</summary>
    public void Store(Offset next) => Stored = Offset.Max(Stored, Offset.Min(next, Delivered));

    /// <summary>Returns the running iteration's records again, except for those that are stored.</summary>
    public void RewindIteration()
    {
        if (FirstUnstored(IterationStart) is { } first)
            Rewind(first);
        IterationStart = null;
    }

    /// <summary>Moves within the same topic, so that the offset is never applied to a recreated one.</summary>
    public void Rewind(Offset offset)
    {
        TopicId? topic = TopicId;
        MoveTo(offset);
        TopicId = topic;
    }

    /// <summary>A seek to an unprocessed record is a retry. Any other refers to the topic that exists now.</summary>
    public void Seek(StartPosition position)
    {
        if (position.Offset is { } offset && offset >= Stored && offset < Delivered && !IsRecreationReported)
            Rewind(offset);
        else
            Restart(position);
    }

    /// <summary>Forgets the offsets of a deleted topic, and reads its successor from the start.</summary>
    public void StartOver()
    {
        Position = Delivered = Stored = Committed = Checkpoint = Unknown;
        Restart(StartPosition.Earliest);
    }

    /// <summary>Seeking forward does not mark unfinished records as processed.</summary>
    public void MoveTo(Offset offset, int epoch = NoEpoch)
    {
        Stored = Stored >= Delivered ? offset : Offset.Min(Stored, offset);
        Checkpoint = HasUncommitted ? Offset.Min(Checkpoint, offset) : offset;
        (Position, Delivered, PositionEpoch, HasPosition) = (offset, offset, epoch, true);
        (TopicId, IsRecreationReported, Completed, InterruptedAt) = (null, false, [], null);
        DropBuffer();
    }

    public void Restart(StartPosition? start)
    {
        (Start, HasPosition) = (start, false);
        if (start?.Offset is { } offset)
            MoveTo(offset);
        else
            DropBuffer();
    }

    /// <summary>Discards everything that was fetched after the position.</summary>
    public void DropBuffer()
    {
        while (Buffered.TryDequeue(out FetchedBatches? fetched))
            fetched.Dispose();
        (FetchOffset, FetchEpoch) = (Position, PositionEpoch);
        (Error, Undecodable, IsBusy) = (null, null, false);
        Version++;
        changes?.Invalidate();
        if (Pending is null)
            return;

        // Asynchronously, so that the serde's callbacks do not run under the lock.
        _ = _decoding?.CancelAsync();
        (Pending, _decoding) = (null, null);
    }

    private Offset? FirstUnstored(Offset? from) =>
        HasPosition && from is { } start && Offset.Max(start, Stored) is var first && first < Delivered ? first : null;
}
