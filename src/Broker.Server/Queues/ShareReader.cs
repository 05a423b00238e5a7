using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.State;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// Reads a share-partition's ready offsets from the log and offers them to its state machine. Fetches take turns, so
/// that they do not read the same records, while acknowledgements proceed. Thread-safe.
/// </summary>
internal sealed class ShareReader(SharePartition share, QueueResources resources)
{
    private const string NeedsQuorum = "The share group needs its current config to start reading this partition, but "
        + "the metadata quorum has no reachable leader. Start the stopped voters; see `broker cluster health`.";

    private const int MaxReadBytes = 2 << 20;
    private const int MaxBytesPerTurn = 32 << 20;
    private const int MaxReadsPerTurn = 256;
    private const int LeftoverMs = 1_000;

    /// <summary>A selector is slow to evaluate, and other fetches wait meanwhile.</summary>
    private const int MaxSearchBytesPerTurn = 1 << 20;

    /// <summary>The records that a fetch picks are scattered, so it reads past a short run of them.</summary>
    private const int ScatteredReadBytes = 64 << 10;

    /// <summary>A consumer decompresses at most so many records for each that it gets, to save bytes.</summary>
    private const int MaxDecompressedPerRecord = 8;

    /// <summary>The records cut from a compressed batch are at most so many times as large as that batch.</summary>
    private const int MaxCutGrowth = 4;

    /// <summary>After waiting so long for older records in remote storage, fetches take local ones.</summary>
    private const int MaxDownloadMs = 2_000;

    /// <summary>After so many corrupt or missing objects, a fetch continues with the local records.</summary>
    private const int MaxLostObjects = 16;

    private static readonly TimeSpan ConfigTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DownloadTimeout = TimeSpan.FromMilliseconds(MaxDownloadMs);
    private static readonly TimeSpan OldestTimeout = TimeSpan.FromSeconds(1);

    private readonly Turns _turns = new(1);
    private volatile Oldest _oldest = new(-1, -1);
    private volatile Task _oldestDownload = Task.CompletedTask;

    private readonly RecentReads _recent = new();

    // Only the fetch that holds _turns uses these.
    private readonly BatchScanner _scanner = new(share, resources);
    private long _bytesPerOffset = 1 << 10;
    private (long Offset, long Since) _downloading = (-1, 0);

    /// <summary>As of the last <see cref="FindOldestAsync"/>.</summary>
    public long OldestAgeMs => _oldest.Timestamp is >= 0 and long time ? Math.Max(0, resources.Now - time) : 0;

    public ValueTask<FetchOutcome> ReadAsync(long offset, long maxBytes, LogSlices into, bool committedOnly = false) =>
        share.Store.ReadAsync(offset, (int)Math.Clamp(maxBytes, 1, MaxReadBytes), committedOnly, into);

    /// <summary>Waits for remote records. The outcome has a pending download only after a timeout.</summary>
    public async ValueTask<FetchOutcome> ReadOrDownloadAsync(long offset, long maxBytes, LogSlices into)
    {
        FetchOutcome outcome;
        while ((outcome = await ReadAsync(offset, maxBytes, into)).Download is { } download && !share.IsClosed)
        {
            if (!await download.WithinAsync(DownloadTimeout, resources.Deadlines.Time, CancellationToken.None))
                break;
        }

        return outcome;
    }

    /// <summary>Acquires records. Returns Busy if it stopped early and should be called again shortly.</summary>
    public async ValueTask<PartitionFault> AcquireAsync(
        ShareDelivery into, int maxRecords, int maxBytes, bool completesBatch)
    {
        if (!await RefreshConfigAsync())
        {
            into.Obstacle = NeedsQuorum;
            return PartitionFault.NotLeader;
        }

        Acquisition fetch = into.Acquisition;
        bool deduplicates = share.Config.Deduplicates;
        bool isIndexCurrent = (share.Config.Reorders || fetch.Selector is not null || share.DropsOldest || deduplicates)
            && await share.Indexer.CatchUpAsync(into);
        BacklogTrimmer.DropOverflow(share);
        if (share is { Config.IsDeclared: true, DropsOldest: true })
            share.Indexer.Schedule();
        await _turns.EnterAsync(CancellationToken.None);
        try
        {
            (into.Download, into.Obstacle) = (null, null);
            DeliveryMachine? machine;
            using (share.Enter(out machine))
            {
                if (machine is not { Ledger.IsProvisional: false })
                    return share.IsClosed ? PartitionFault.NotLeader : PartitionFault.Busy;
                if (machine.TryFindReady(0, long.MaxValue, out OffsetRun<bool> oldest))
                    _recent.DropBefore(oldest.First);
                machine.Begin(fetch, maxRecords, completesBatch, share.FetchingLike(fetch), share.Limit);
            }

            var turn = new Turn(machine, into, maxBytes);
            PartitionFault fault =
                await (fetch.Picker is { } picker ? PickAsync(turn, picker, isIndexCurrent) : FillAsync(turn));

            // Nothing wakes the fetch when the indexer has examined more message ids.
            bool awaitsIds = deduplicates && !isIndexCurrent && fetch.Count == 0;
            return fault == PartitionFault.None && awaitsIds ? PartitionFault.Busy : fault;
        }
        finally
        {
            EndTurn();
        }
    }

    /// <summary>Expires the records below an offset. Locked and backing-off ones are left for a later call.</summary>
    public async Task ExpireAsync(long end)
    {
        var delivery = new ShareDelivery("", new MemoryBudget(MaxBytesPerTurn));
        (delivery.Acquisition.Expires, delivery.Acquisition.Target) = (true, int.MaxValue);
        for (long position = 0; share.Start < end;)
        {
            if (delivery.Download is { } download)
                await download;
            await _turns.EnterAsync(CancellationToken.None);
            try
            {
                DeliveryMachine? machine;
                using (share.Enter(out machine))
                {
                    if (machine is null)
                        return;
                    if (position == 0)
                        machine.ForgetDelays();
                }

                delivery.Download = null;
                var turn = new Turn(machine, delivery, int.MaxValue) { Position = position, End = end };
                bool hasMore = await FillAsync(turn) == PartitionFault.Busy && turn.Position != position;
                if (!hasMore && delivery.Download is null)
                    return;
                position = turn.Position;
            }
            finally
            {
                EndTurn();

                // Waiting fetches must find the remaining delayed records again.
                share.RefreshSoon();
            }
        }
    }

    /// <summary>The size of the log from the first ready offset on, up to <paramref name="enough"/> bytes.</summary>
    public async ValueTask<(long Bytes, long Offsets)> MeasureReadyAsync(ShareDelivery delivery, int enough)
    {
        long limit = share.Limit;
        OffsetRun<bool> ready;
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine is null || machine.UntilDue <= 0)
                return (enough, 0);
            if (!machine.TryFindReady(0, limit, out ready))
                return (0, 0);
        }

        using LogSlices read = delivery.NewRead();
        await ReadAsync(ready.First, enough, read, share.Config.ReadCommitted);
        return (read.NextOffset.Value < limit ? enough : read.Bytes, limit - ready.First);
    }

    /// <summary>Looks up the start offset's timestamp, if that offset has changed.</summary>
    /// <param name="awaitsDownload">Waits briefly for a remote batch. Its lookup continues in the background.</param>
    public async Task FindOldestAsync(bool awaitsDownload = false)
    {
        long start;
        using (share.Enter(out _))
            start = share.Start ?? -1;
        if (start < 0 || start == _oldest.Offset)
            return;

        using var read = new LogSlices();
        FetchOutcome outcome = await ReadAsync(start, 1, read);
        if (outcome.Download is null)
        {
            // After a remote fault the last known age stays. Zero would hide a stuck queue.
            if (outcome.Message is null)
                _oldest = Oldest.Of(start, read);
            return;
        }

        if (_oldestDownload.IsCompleted)
            _oldestDownload = DownloadOldestAsync(start);
        if (awaitsDownload)
            await _oldestDownload.WithinAsync(OldestTimeout, resources.Deadlines.Time, CancellationToken.None);
    }

    /// <summary>False if this broker's config may be older than an earlier leader's, and cannot catch up.</summary>
    public async ValueTask<bool> RefreshConfigAsync()
    {
        if (!share.MayHaveStaleConfig)
            return true;
        if (!await resources.Cluster.BarrierAsync(ConfigTimeout, CancellationToken.None))
            return false;

        // This lowers the index after an offset reset, or a recovery that shortened the metadata log.
        share.Update(machine => machine.Ledger.ConfigIndex = resources.Cluster.Image.Index);
        return true;
    }

    public void DropLeftover() => _recent.DropBefore(long.MaxValue);

    public bool NeedsState()
    {
        using (share.Enter(out DeliveryMachine? machine))
            return machine is not { Ledger.IsProvisional: false } && !share.IsClosed;
    }

    /// <summary>Creates the state from the offset reset config. Returns whether it is committed.</summary>
    /// <param name="register">
    /// Runs after the log end is noted. Returns whether the partition is newer than the group's use of the topic, so
    /// that all its records are new to the group; or null, and then no state is created.
    /// </param>
    public async Task<bool> InitializeAsync(ShareDelivery into, bool defaultsToEarliest, Func<Task<bool?>> register)
    {
        (long stable, long end) = (share.Store.EndOf(readCommitted: true), share.Store.EndOf(readCommitted: false));
        if (await register() is not { } isNew)
            return false;

        // The choice is permanent, and share.auto.offset.reset has often just been set through another broker.
        // A queue always starts at its first job, so without the quorum it uses its last known config.
        if (!await resources.Cluster.BarrierAsync(ConfigTimeout, CancellationToken.None) && !share.Kind.OwnsRecords)
        {
            into.Obstacle = NeedsQuorum;
            return false;
        }

        QueueRules config = share.Config;
        bool isSet = resources.Cluster.Image.ConfigsOfGroup(share.Group).ContainsKey(ShareConfigTable.AutoOffsetReset);
        ShareOffsetReset reset = isNew || share.Kind.OwnsRecords || (defaultsToEarliest && !isSet)
            ? ShareOffsetReset.Earliest
            : config.OffsetReset;
        long start = reset == ShareOffsetReset.Earliest ? 0 : config.ReadCommitted ? stable : end;
        if (reset == ShareOffsetReset.ByDuration)
        {
            long time = Math.Max(0, resources.Now - (long)config.OffsetResetDuration.TotalMilliseconds);
            OffsetOutcome found = await share.Store.Partition!.LookUpAsync(time, share.Term, config.ReadCommitted);
            if (found.Fault != PartitionFault.None)
                return false;
            start = found.Offset.Value < 0 ? start : found.Offset.Value;
        }

        // Records that a new partition has already deleted were meant for the group, so they count as removed.
        start = isNew ? 0 : Math.Max(start, share.Store.LogStart);
        Task<bool> stored = share.Replace(start, onlyIfMissing: true);
        return await stored.WithinAsync(CommitTimeout, resources.Deadlines.Time, default) && await stored;
    }

    private async Task DownloadOldestAsync(long start)
    {
        using var read = new LogSlices();
        while ((await ReadAsync(start, 1, read)).Download is { } download && !share.IsClosed)
            await download;
        if (read.Bytes > 0)
            _oldest = Oldest.Of(start, read);
    }

    private void EndTurn()
    {
        _scanner.Trim();
        _turns.Leave();
        _ = share.Flush();
    }

    private async ValueTask<PartitionFault> PickAsync(Turn turn, RecordPicker picker, bool isIndexCurrent)
    {
        Acquisition fetch = turn.Delivery.Acquisition;
        RecordFilter? filter = fetch.Selector is { } selector ? new(selector, resources.TypedProperties) : null;
        PartitionFault remoteFault = PartitionFault.None;
        while (BeginPass())
        {
            turn.Position = turn.UnreadableEnd;
            turn.Classifier = filter is not null || picker.IsBeyondIndex ? new(share.Config, filter) : null;
            PartitionFault fault = await FillAsync(turn);
            if (fault is PartitionFault.RemoteUnavailable or PartitionFault.RemoteCorrupt)
                remoteFault = fault;
            else if (fetch.Count > 0 || fault != PartitionFault.None || turn.AwaitsDownload)
                return fault;
        }

        return picker.HasRaisedDemand ? PartitionFault.Busy : remoteFault;

        bool BeginPass()
        {
            using (share.Enter(out _))
                return picker.BeginPass(isIndexCurrent);
        }
    }

    private async ValueTask<PartitionFault> FillAsync(Turn turn)
    {
        (Acquisition acquisition, long total) = (turn.Delivery.Acquisition, 0);
        int maxTotal = acquisition.Selector is null ? MaxBytesPerTurn : MaxSearchBytesPerTurn;
        PartitionFault remoteFault = PartitionFault.None;
        for (int reads = 0, lost = 0; TryFindReady(turn, share.Limit, out OffsetRun<bool> ready); reads++)
        {
            if (reads == MaxReadsPerTurn || total >= maxTotal)
                return PartitionFault.Busy;

            // Reads grow while they yield too little, as in a long stretch of delayed records.
            long offsets = (long)(acquisition.Target - acquisition.Count) << Math.Min(reads, 16);
            offsets = Math.Min(offsets, MaxReadBytes);
            long bytes = Math.Min(offsets, ready.Length) * _bytesPerOffset;
            if (acquisition.Picker is not null)
                bytes = Math.Max(bytes, Math.Min(offsets * _bytesPerOffset, ScatteredReadBytes));
            bool committedOnly = share.Config.ReadCommitted;
            SharedRead? read = _recent.Take(ready.First, committedOnly);

            // Groups that are ahead wait for the others, so that the next jobs of all stay within the recent reads.
            if (read is null && acquisition.HasGroups && !turn.Delivery.HasSpareMemory)
                break;
            read ??= new SharedRead(turn.Delivery.NewRead(), ready.First, committedOnly);
            try
            {
                FetchOutcome outcome = read.Outcome ??= await ReadAsync(ready.First, bytes, read.Slices, committedOnly);
                if (outcome.Download is not null || outcome.Message is not null)
                {
                    (turn.Delivery.Download, turn.Delivery.Obstacle) = (outcome.Download, outcome.Message);
                    remoteFault = outcome.Fault;
                    turn.AwaitsDownload =
                        acquisition.Expires || (outcome.Download is not null && !IsOverdue(ready.First));
                    if (turn.AwaitsDownload)
                        break;

                    // The unread records stay ready, and do not block the later ones.
                    turn.Position = turn.UnreadableEnd = ++lost < MaxLostObjects
                        ? outcome.UnreadableEnd.Value
                        : Math.Max(outcome.UnreadableEnd.Value, share.Store.LocalStart);
                    continue;
                }

                if (outcome.Fault is PartitionFault.OffsetOutOfRange or PartitionFault.LeaderNotReady)
                    return PartitionFault.Busy;
                if (outcome.Fault != PartitionFault.None)
                    return outcome.Fault;
                if (!read.Covers(ready.First, committedOnly))
                    return PartitionFault.Busy;

                if (outcome.IsRemote)
                    _downloading = (-1, 0);
                turn.Position = ready.First;
                total += read.Slices.Bytes;
                await OfferAsync(turn, read, outcome.Aborted);
                if (turn.Delivery is { HasSpareMemory: true, Ranges: [.., var last] }
                    && (acquisition.HasGroups || (turn.IsOver && read.Covers(last.Last + 1, committedOnly))))
                {
                    KeepLeftover(read);
                }
            }
            finally
            {
                read.Release();
            }
        }

        return acquisition.Count > 0 ? PartitionFault.None : remoteFault;
    }

    private bool IsOverdue(long offset)
    {
        Deadlines deadlines = resources.Deadlines;
        if (_downloading.Offset != offset)
            _downloading = (offset, deadlines.Now);
        int left = MaxDownloadMs - (int)Math.Min(deadlines.Since(_downloading.Since).TotalMilliseconds, MaxDownloadMs);
        if (left > 0)
            share.RefreshSoon(left);
        return left == 0;
    }

    private void KeepLeftover(SharedRead read)
    {
        _recent.Keep(read);
        share.RefreshSoon(LeftoverMs);
        if (share.IsClosed)
            DropLeftover();
    }

    private async ValueTask OfferAsync(Turn turn, SharedRead read, IReadOnlyList<AbortedTransaction> aborted)
    {
        ShareDelivery delivery = turn.Delivery;
        foreach (ReadOnlyMemory<byte> batch in StoredBatches.In(read.Slices))
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
            if (header.LastOffset.Value < turn.Position || !StoredBatches.IsDeliverable(header, aborted))
                continue;

            SkipTo(turn, header.BaseOffset.Value);
            turn.IsOutOfBytes = delivery.Bytes > 0 && delivery.Bytes + (long)batch.Length > turn.MaxBytes;
            if (turn.IsOver)
                return;

            _bytesPerOffset = (batch.Length / (header.LastOffsetDelta + 1L)) + 1;
            (int before, bool isReadable) = (delivery.Acquisition.Count, true);
            while (TryFindReady(turn, header.NextOffset.Value, out OffsetRun<bool> ready))
            {
                BatchExtent rest = new(ready.First, header.NextOffset.Value, batch.Length)
                {
                    Records = header.RecordCount,
                };
                if (header.RecordCount == header.LastOffsetDelta + 1L && TryOfferUnscanned(turn, rest))
                    break;

                ReadOnlyMemory<byte>? plain = await UncompressedAsync(turn, read, batch, turn.Fetch.Target - before);
                long? end = await _scanner.ScanAsync(plain ?? batch, ready.First, turn.Classifier);
                isReadable = end is not null;
                Offer(turn, rest with { End = end ?? rest.End });
            }

            turn.Position = header.NextOffset.Value;
            int acquired = delivery.Acquisition.Count - before;
            bool canCut = isReadable && acquired < header.RecordCount;
            if (acquired > 0 && !(canCut && await TryAddCutAsync(turn, read, batch, acquired)))
                delivery.Add(batch, read);
        }

        SkipTo(turn, read.Slices.NextOffset.Value);
    }

    /// <summary>Null if the batch stays compressed. It is not decompressed for half of its records or more.</summary>
    private ValueTask<ReadOnlyMemory<byte>?> UncompressedAsync(
        Turn turn, SharedRead read, ReadOnlyMemory<byte> batch, int records)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        return header.Attributes.Compression == CompressionType.None ? new(batch)
            : 2L * records >= header.RecordCount ? new(read.FindDecompressed(header.BaseOffset.Value))
            : read.DecompressAsync(batch, header.BaseOffset.Value, turn.Delivery.SpareBytes, resources);
    }

    /// <summary>Adds only the acquired records of a batch. Returns false if it should be sent whole.</summary>
    private async ValueTask<bool> TryAddCutAsync(Turn turn, SharedRead read, ReadOnlyMemory<byte> batch, int acquired)
    {
        if (await UncompressedAsync(turn, read, batch, acquired) is not { } plain)
            return false;

        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        int maxBytes = (long)acquired * MaxDecompressedPerRecord >= header.RecordCount
            ? batch.Length
            : (int)Math.Clamp(turn.MaxBytes - turn.Delivery.Bytes, batch.Length, (long)MaxCutGrowth * batch.Length);
        return turn.Delivery.TryAddAcquired(plain, read.PositionsIn(plain, header.BaseOffset.Value), maxBytes);
    }

    private bool TryFindReady(Turn turn, long limit, out OffsetRun<bool> ready)
    {
        (ready, limit) = (default, Math.Min(limit, turn.End));
        if (turn.IsOver || turn.Position >= limit)
            return false;
        using (share.Enter(out DeliveryMachine? machine))
            return turn.IsFor(machine) && turn.Machine.TryFindReady(turn.Position, limit, turn.Fetch, out ready);
    }

    private void SkipTo(Turn turn, long end)
    {
        if (turn.Position >= end)
            return;
        using (share.Enter(out DeliveryMachine? machine))
            machine?.SkipFor(turn.Fetch, turn.Position, end);
        turn.Position = end;
    }

    private void Offer(Turn turn, in BatchExtent batch)
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (turn.IsFor(machine))
                turn.Machine.Offer(batch, _scanner.Runs, turn.Fetch);
        }

        turn.Position = batch.End;
    }

    /// <summary>Saves parsing a batch without gaps again, if the index has all that the fetch needs.</summary>
    private bool TryOfferUnscanned(Turn turn, in BatchExtent batch)
    {
        if (turn.Classifier is not null || turn.Machine.Index is null)
            return false;
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (!turn.IsFor(machine) || turn.Machine.Index?.IsUnscheduled(batch.First, batch.End) != true)
                return false;
            turn.Machine.Offer(batch, [new(batch.First, batch.End, DeliveryWindow.Always)], turn.Fetch);
            return true;
        }
    }

    private sealed record Oldest(long Offset, long Timestamp)
    {
        public static Oldest Of(long start, LogSlices read)
        {
            RecordBatchHeader? found = read.Bytes > 0 ? RecordBatchHeader.Read(read.Pieces[0].Span) : null;
            return found is not { } header ? new Oldest(-1, -1)
                : header.Attributes.HasDeleteHorizon ? new Oldest(start, header.MaxTimestamp)
                : new Oldest(start, StoredBatches.TimestampOf(header, 0));
        }
    }

    private sealed record Turn(DeliveryMachine Machine, ShareDelivery Delivery, int MaxBytes)
    {
        /// <summary>Only increases in a pass, because a response lists its batches in offset order.</summary>
        public long Position { get; set; }

        public long End { get; init; } = long.MaxValue;

        /// <summary>Later passes start here, after the remote records that an earlier one could not read.</summary>
        public long UnreadableEnd { get; set; }

        public bool AwaitsDownload { get; set; }

        public RecordClassifier? Classifier { get; set; }

        public Acquisition Fetch => Delivery.Acquisition;

        public bool IsOutOfBytes { get; set; }

        public bool IsOver => IsOutOfBytes || Fetch.IsFull;

        /// <summary>False after an offset reset, or a config change that replaced the index.</summary>
        public bool IsFor(DeliveryMachine? current) =>
            current == Machine && (Fetch.Picker is null || Fetch.Picker.Index == current.Index);
    }
}
