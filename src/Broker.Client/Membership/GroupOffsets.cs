using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Client.Transactions;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Membership;

/// <summary>
/// Fetches and commits a consumer's offsets. Commits are sent one at a time, so that an older one can't overwrite a
/// newer one, over a connection on which no JoinGroup blocks them. Thread-safe.
/// </summary>
internal sealed class GroupOffsets(
    ClientOptions options, ConsumerOptions settings, MetadataCache metadata, ConsumerState state) : IAsyncDisposable
{
    private static readonly TimeSpan FinalCommitTimeout = TimeSpan.FromSeconds(10);
    private static readonly Generation NoMember = new("", -1, null);

    private readonly CoordinatorChannel _coordinator =
        new(options, metadata, settings.GroupId!, CoordinatorChannel.Group);
    private readonly SemaphoreSlim _committing = new(1, 1);
    private readonly ILogger _log = options.CreateLogger();
    private volatile Generation? _generation;
    private volatile bool _omitsMetadata;

    public string GroupId => settings.GroupId!;

    /// <summary>Null while the consumer is not a member.</summary>
    public Generation? Generation { get => _generation; set => _generation = value; }

    /// <summary>Null unless the reset policy needs it.</summary>
    public InitialPartitions? Initial { get; } = settings.OffsetReset == OffsetResetPolicy.Latest ? new() : null;

    public async Task RunAsync(CancellationToken token)
    {
        while (settings.AutoCommit && !token.IsCancellationRequested)
        {
            await AutoCommitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(settings.AutoCommitInterval, options.Clock, token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Logs a failure instead of throwing: it only causes records to be read again.</summary>
    public async Task AutoCommitAsync(CancellationToken token)
    {
        try
        {
            if (settings.AutoCommit)
                await CommitAsync(null, token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            _log.GroupStepFailed(GroupId, "automatic commit", e.Message);
        }
    }

    /// <summary>The automatic commit before partitions are given up, which must not block shutdown.</summary>
    public async Task FinalCommitAsync()
    {
        using CancellationTokenSource timeout = new(FinalCommitTimeout, options.Clock);
        using CancellationTokenRegistration abort = state.CloseDeadline.Token.Register(timeout.Cancel);
        await AutoCommitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (timeout.IsCancellationRequested)
            _log.GroupStepFailed(GroupId, "final commit", "the coordinator is unavailable");
    }

    /// <summary>Commits the given offsets or, for null, the stored offsets that have changed.</summary>
    public async Task CommitAsync(Dictionary<TopicPartition, Offset>? offsets, CancellationToken token)
    {
        await _committing.WaitAsync(token).ConfigureAwait(false);
        long started = options.Clock.GetTimestamp();
        try
        {
            bool byId = _coordinator.VersionOf(ApiKey.OffsetCommit) >= OffsetRequests.CommitById;
            PartitionOffset[] committed = await AsMemberAsync(Select, SendAsync, byId, token).ConfigureAwait(false);
            MarkCommitted(committed);
            if (committed.Length > 0)
                ClientMetrics.Committed(GroupId, options.Clock.GetElapsedTime(started), null);
        }
        catch (RequestException e)
        {
            ClientMetrics.Committed(GroupId, options.Clock.GetElapsedTime(started), e);
            throw;
        }
        finally
        {
            _committing.Release();
        }

        PartitionOffset[] Select() => offsets is null
            ? Changed(cursor => cursor.Committable)
            : [.. offsets.Select(each => Owned(each.Key, each.Value))];

        async Task<ErrorCode> SendAsync(Generation member, PartitionOffset[] selected)
        {
            OffsetCommitRequest request = OffsetRequests.Commit(GroupId, member, selected);
            var response = await _coordinator.CallAsync(request, OffsetRequests.ErrorOf, default, token)
                .ConfigureAwait(false);
            return OffsetRequests.ErrorOf(response);
        }
    }

    /// <summary>Adds the given positions, or else the consumer's, to the open transaction, and returns them.</summary>
    public Task<PartitionOffset[]> AddToTransactionAsync(
        TransactionProtocol transaction, Func<IEnumerable<RecordPosition>>? positions, CancellationToken token)
    {
        // Apache Kafka ignores the topic ids, and the response does not show whether a broker checked them.
        return AsMemberAsync(positions is null ? Select : SelectGiven, SendAsync, byId: false, token);

        // An offset beyond the position is from before a truncation.
        PartitionOffset[] SelectGiven() =>
        [
            .. positions().Select(each => Owned(each.Partition, each.Offset))
                .Where(each => each.Offset <= each.Cursor?.Position),
        ];

        PartitionOffset[] Select()
        {
            if (state.LostUncommitted)
            {
                throw Failure(
                    ErrorCode.RebalanceInProgress, "a partition was revoked before its records were committed");
            }

            return Changed(cursor => state.FirstUnseen(cursor) ?? cursor.Position);
        }

        async Task<ErrorCode> SendAsync(Generation member, PartitionOffset[] selected)
        {
            TxnOffsetCommitRequest request = await transaction.AddGroupAsync(GroupId, token).ConfigureAwait(false);
            OffsetRequests.Fill(request, member, selected);
            CallOptions call = transaction.Versioned;
            var response = await _coordinator.CallAsync(request, OffsetRequests.ErrorOf, call, token)
                .ConfigureAwait(false);
            return OffsetRequests.ErrorOf(response);
        }
    }

    public void MarkCommitted(PartitionOffset[] offsets, bool store = false)
    {
        lock (state.Lock)
        {
            foreach (PartitionOffset each in offsets)
            {
                if (each.Cursor is not { } cursor || IsOfDeletedTopic(each))
                    continue;
                (cursor.Committed, cursor.Checkpoint) = (each.Offset, Offset.Min(each.Offset, cursor.Position));
                cursor.CommittedMetadata = each.Metadata;
                if (store)
                    cursor.Store(each.Offset);
            }
        }
    }

    /// <summary>Returns to the last commit. After a commit in doubt, only the coordinator knows which it is.</summary>
    public void Rewind(bool isInDoubt) => state.Update(() =>
    {
        state.LostUncommitted = false;
        foreach (PartitionCursor cursor in state.Cursors.Values.Where(cursor => cursor.HasUncommitted))
        {
            cursor.Rewind(cursor.Checkpoint);
            if (isInDoubt)
                cursor.Restart(null);
        }
    });

    /// <summary>Fetches newly assigned partitions' offsets and topic ids, and updates <see cref="Initial"/>.</summary>
    public async Task<Dictionary<TopicPartition, PartitionOffset>> FetchStartsAsync(
        TopicPartition[] partitions, CancellationToken token)
    {
        string[] topics = [.. partitions.Select(partition => partition.Topic).Distinct()];
        ClusterSnapshot cluster = await metadata.RefreshAsync(topics, token).ConfigureAwait(false);
        if (Initial is not null)
        {
            IEnumerable<TopicPartition> all =
                from topic in topics.Where(cluster.Topics.ContainsKey)
                from index in Enumerable.Range(0, cluster.Topics[topic].Leaders.Length)
                select new TopicPartition(topic, index);
            Initial.Learn((await FetchAsync(all, requireStable: false, token).ConfigureAwait(false)).Values);
        }

        return (await FetchAsync(partitions, requireStable: true, token).ConfigureAwait(false))
            .ToDictionary(each => each.Key, each => each.Value with { TopicId = cluster.IdOf(each.Key.Topic) });
    }

    public async Task<Dictionary<TopicPartition, PartitionOffset>> FetchAsync(
        IEnumerable<TopicPartition> partitions, bool requireStable, CancellationToken token)
    {
        OffsetFetchRequest request = OffsetRequests.Fetch(GroupId, partitions, requireStable);
        var response = await _coordinator.CallAsync(request, OffsetRequests.ErrorOf, default, token)
            .ConfigureAwait(false);
        AdminClient.ThrowIfFailed(OffsetRequests.ErrorOf(response), $"group '{GroupId}': offset fetch failed", null);
        return OffsetRequests.OffsetsOf(response).ToDictionary(each => each.Partition);
    }

    public ValueTask DisposeAsync() => _coordinator.DisposeAsync();

    /// <summary>
    /// Retries while a rebalance changes the generation. Each attempt selects the offsets and reads the generation
    /// under one lock, so a revoked partition is never committed in a later generation. Offsets of a topic that was
    /// created again are left out. Where the coordinator gets no topic id to check, fresh metadata decides that.
    /// </summary>
    private async Task<PartitionOffset[]> AsMemberAsync(
        Func<PartitionOffset[]> select,
        Func<Generation, PartitionOffset[], Task<ErrorCode>> send,
        bool byId,
        CancellationToken token)
    {
        Backoff backoff = new(options);
        long deadline = Deadlines.After(options, options.OperationTimeout);
        bool isRefreshed = false;
        while (true)
        {
            Generation? member;
            PartitionOffset[] offsets;
            lock (state.Lock)
                (member, offsets) = (state.IsSubscribed ? Generation : NoMember, select());
            offsets = [.. offsets.Where(each => !IsOfDeletedTopic(each))];
            if (offsets.Length == 0)
                return offsets;
            if (!isRefreshed && (!byId || offsets.Any(each => each.Cursor?.TopicId is null)))
            {
                await RefreshTopicsAsync(offsets, token).ConfigureAwait(false);
                isRefreshed = true;
                continue;
            }

            ErrorCode code = member is null ? ErrorCode.UnknownMemberId : await send(member, offsets)
                .ConfigureAwait(false);
            if (code == ErrorCode.None)
                return offsets;
            if (code is ErrorCode.OffsetMetadataTooLarge or ErrorCode.InvalidCommitOffsetSize
                && offsets.Any(each => each.Metadata.Length > 0))
            {
                _log.GroupStepFailed(GroupId, "committing with metadata", ErrorText.MessageFor(code));
                _omitsMetadata = true;
                continue;
            }

            if (code == ErrorCode.UnknownTopicId)
            {
                await RefreshTopicsAsync(offsets, token).ConfigureAwait(false);
                if (offsets.Any(IsOfDeletedTopic))
                    continue;
                code = ErrorCode.UnknownTopicOrPartition;
            }

            if (code == ErrorCode.UnknownMemberId)
            {
                throw Failure(code, member == NoMember
                    ? "the group has members, and this consumer is not one; subscribe, or use another GroupId"
                    : "the consumer was removed from the group; check MaxProcessingTime and SessionTimeout");
            }

            if (code is not (ErrorCode.StaleMemberEpoch or ErrorCode.IllegalGeneration or ErrorCode.RebalanceInProgress)
                || Deadlines.HasPassed(options, deadline))
            {
                throw Failure(code, null);
            }

            options.ReportWait($"the coordinator of group '{GroupId}'", code);
            await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
        }
    }

    private async Task RefreshTopicsAsync(PartitionOffset[] offsets, CancellationToken token)
    {
        try
        {
            await metadata.RefreshAsync(offsets.Select(each => each.Partition.Topic), token).ConfigureAwait(false);
        }
        catch (UnreachableException)
        {
            // The commit retries through the outage, or reports it.
        }
    }

    private bool IsOfDeletedTopic(PartitionOffset offset) =>
        offset.TopicId is { } id && metadata.Current.IdOf(offset.Partition.Topic) is { } current && id != current;

    private PartitionOffset[] Changed(Func<PartitionCursor, Offset> offsetOf) =>
    [
        .. from cursor in state.Cursors.Values
           where cursor.HasPosition || cursor.HasUncommitted
           let next = Owned(cursor.Partition, offsetOf(cursor))
           where next.Offset != cursor.Committed || (next.Metadata != "" && next.Metadata != cursor.CommittedMetadata)
           select next,
    ];

    private PartitionOffset Owned(TopicPartition partition, Offset offset)
    {
        if (!state.Cursors.TryGetValue(partition, out PartitionCursor? cursor) && state.IsSubscribed)
            throw Failure(ErrorCode.RebalanceInProgress, $"{partition} is not assigned to this member");
        int epoch = cursor is not null && cursor.Position == offset ? cursor.PositionEpoch : PartitionCursor.NoEpoch;
        CommitMetadata details = new(Initial?.CountOf(partition.Topic), cursor?.Completed ?? []);
        return new PartitionOffset(partition, offset, epoch, cursor)
        {
            TopicId = cursor?.TopicId ?? metadata.Current.IdOf(partition.Topic),
            Metadata = _omitsMetadata ? "" : details.Format(offset),
        };
    }

    private RequestException Failure(ErrorCode code, string? cause) =>
        new(code, $"group '{GroupId}': offset commit failed", cause);
}

/// <summary>A member's identity with its generation (classic protocol) or member epoch (consumer protocol).</summary>
internal sealed record Generation(string MemberId, int Epoch, string? InstanceId);

/// <summary>An offset to read next, with the leader epoch of the offset before it.</summary>
internal readonly record struct PartitionOffset(
    TopicPartition Partition, Offset Offset, int Epoch, PartitionCursor? Cursor = null)
{
    /// <summary>The topic that the offset belongs to, if known.</summary>
    public TopicId? TopicId { get; init; }

    public string Metadata { get; init; } = "";
}
